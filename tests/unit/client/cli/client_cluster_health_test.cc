// What "trireme cluster status" makes of an answer.
#include "absl/time/clock.h"
#include "client/cli/cluster/cluster_health.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace trireme::cli {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// Three nodes that are well, the first was asked; one group, led by it.
v1::GetClusterStatusResponse Well() {
  v1::GetClusterStatusResponse status;
  status.set_answered_by(1);
  v1::GroupStatus& group = *status.add_groups();
  group.set_leader(1);
  group.set_commit_index(200'000);
  for (uint32_t id = 1; id <= 3; ++id) {
    v1::NodeStatus& node = *status.add_nodes();
    node.set_node_id(id);
    node.set_zone(std::string("zone-") + "?abc"[id]);
    node.set_health(v1::HEALTHY);
    v1::ReplicaStatus& replica = *group.add_replicas();
    replica.set_node_id(id);
    replica.set_match_index(200'000);
  }
  return status;
}

void Lose(uint32_t peer, const char* why, v1::NodeStatus* node) {
  v1::UnreachablePeer& lost = *node->add_unreachable_peers();
  lost.set_node_id(peer);
  lost.set_why(why);
}

// With the problems that the node adds.
v1::GetClusterStatusResponse Reported(v1::GetClusterStatusResponse status) {
  *status.mutable_problems() = FindProblems(status, absl::Now());
  return status;
}

TEST(ClusterHealthTest, ALostNodeIsToldWithTheReason) {
  v1::GetClusterStatusResponse status = Well();
  EXPECT_THAT(ClusterTroubles(Reported(status)), IsEmpty());
  status.mutable_nodes(2)->set_health(v1::UNREACHABLE);
  Lose(3, "Connection refused", status.mutable_nodes(0));
  Lose(3, "Connection refused", status.mutable_nodes(1));
  EXPECT_THAT(
      ClusterTroubles(Reported(status)),
      ElementsAre(HasSubstr("node 3 in zone-c is UNREACHABLE (last report")));
  EXPECT_THAT(ClusterTroubles(Reported(status))[0],
              HasSubstr(": Connection refused"));
}

TEST(ClusterHealthTest, TheAgeOfARecentReportIsInWholeMilliseconds) {
  v1::GetClusterStatusResponse status = Well();
  status.mutable_nodes(2)->set_health(v1::UNREACHABLE);
  status.mutable_nodes(2)->set_last_report_age_ms(528);
  EXPECT_THAT(ClusterTroubles(Reported(status)),
              ElementsAre(HasSubstr("(last report 528 ms ago)")));
}

TEST(ClusterHealthTest, WhatOneNodeAloneCannotReachIsATrouble) {
  v1::GetClusterStatusResponse status = Well();
  Lose(3, "DNS resolution failed", status.mutable_nodes(1));
  EXPECT_THAT(
      ClusterTroubles(Reported(status)),
      ElementsAre(
          "node 2 in zone-b cannot reach node 3: DNS resolution failed"));
}

TEST(ClusterHealthTest, AFullDiskAndALaggardAreTroubles) {
  v1::GetClusterStatusResponse status = Well();
  status.mutable_nodes(1)->set_disk_full(true);
  status.mutable_nodes(1)->set_disk_free_bytes(1 << 20);
  status.mutable_groups(0)->mutable_replicas(2)->set_match_index(99'999);
  EXPECT_THAT(ClusterTroubles(Reported(status)),
              ElementsAre(HasSubstr("node 2 in zone-b is low on disk space"),
                          "the replica of group 0 on node 3 is 100001 entries "
                          "behind the leader; the limit is 100000"));
  EXPECT_EQ(ClusterTroubles(Reported(status), {.lag_max = 100'001}).size(), 1u);
}

TEST(ClusterHealthTest, AClockOffsetAbove30SecondsIsATrouble) {
  v1::GetClusterStatusResponse status = Well();
  status.mutable_nodes(0)->set_clock_offset_ms(30'000);
  status.mutable_nodes(1)->set_clock_offset_ms(45'000);
  status.mutable_nodes(2)->set_clock_offset_ms(-600'000);
  EXPECT_THAT(ClusterTroubles(Reported(status)),
              ElementsAre(HasSubstr("45.0 s ahead of the cluster's time"),
                          HasSubstr("10 min behind the cluster's time")));
}

TEST(ClusterHealthTest, WarningsLeaveTheClusterHealthy) {
  v1::GetClusterStatusResponse status = Well();
  v1::NodeStatus& node = *status.mutable_nodes(1);
  node.set_reclaim_blocked_ms(absl::ToInt64Milliseconds(absl::Hours(7)));
  node.set_locked_data_key_count(1);
  node.add_certificates()->set_expires_ms(
      absl::ToUnixMillis(absl::Now() + absl::Hours(13 * 24)));
  status.set_lets_strangers_in(true);
  status.mutable_last_backup()->set_finished_ms(1);
  std::vector<std::string> kinds;
  for (const v1::Problem& problem : ProblemsOf(Reported(status), {}))
    kinds.push_back(problem.kind());
  EXPECT_THAT(kinds, ElementsAre("reclaim_blocked", "master_key_missing",
                                 "certificate_expiring",
                                 "authentication_disabled", "backup_old"));
  EXPECT_THAT(ClusterTroubles(Reported(status)), IsEmpty());
}

TEST(ClusterHealthTest, RejectedProducersFailACheckButHoldUpNoUpgrade) {
  v1::GetClusterStatusResponse status = Well();
  status.set_answered_by(1);
  for (v1::NodeStatus& node : *status.mutable_nodes())
    node.set_rejects_producers_of("orders");
  EXPECT_THAT(ClusterTroubles(Reported(status)),
              ElementsAre(::testing::HasSubstr("'orders' rejects")));
  EXPECT_THAT(ClusterTroubles(Reported(status), {.only_answering = true}),
              IsEmpty());
  EXPECT_EQ(FindUnhealthy(Reported(status), absl::InfiniteDuration()), "");
}

TEST(ClusterHealthTest, TheServersListCountsExceptForTheLagLimit) {
  v1::GetClusterStatusResponse status = Well();
  status.mutable_groups(0)->mutable_replicas(2)->set_match_index(0);
  *status.mutable_problems() = FindProblems(status, absl::Now());
  status.mutable_problems()->add_items()->set_message("of a later release");
  EXPECT_THAT(ClusterTroubles(status),
              ElementsAre("of a later release", HasSubstr("entries behind")));
  EXPECT_THAT(ClusterTroubles(status, {.lag_max = 200'000}),
              ElementsAre("of a later release"));
}

TEST(ClusterHealthTest, OneNodeMayBeAskedForItselfAlone) {
  v1::GetClusterStatusResponse status = Well();
  status.mutable_nodes(2)->set_health(v1::UNREACHABLE);
  Lose(3, "Connection refused", status.mutable_nodes(0));
  EXPECT_THAT(ClusterTroubles(Reported(status), {.only_answering = true}),
              IsEmpty());
  status.mutable_groups(0)->mutable_replicas(0)->set_recovering(true);
  EXPECT_THAT(ClusterTroubles(Reported(status), {.only_answering = true}),
              ElementsAre("the replica of group 0 on node 1 is recovering from "
                          "the other nodes"));
}

TEST(ClusterHealthTest, ANodeThatReportsNoProblemsIsTooOldToBeHealthy) {
  EXPECT_THAT(ClusterTroubles(Well()), ElementsAre(HasSubstr("upgrade it")));
}

}  // namespace
}  // namespace trireme::cli
