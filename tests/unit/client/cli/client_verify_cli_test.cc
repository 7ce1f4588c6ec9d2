#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/unit/client/cli/cli_fixture.h"

namespace trireme::cli {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using trireme::testing::TypedError;

v1::VerifyGroupsResponse Group(uint32_t id, v1::VerificationResult result) {
  v1::VerifyGroupsResponse news;
  v1::GroupVerification& group = *news.mutable_group();
  group.set_group_id(id);
  group.set_result(result);
  group.set_index(1'234);
  group.set_record_count(5'000);
  group.set_byte_count(3 << 20);
  return news;
}

v1::VerifyGroupsResponse Differing(uint32_t id, uint32_t node) {
  v1::VerifyGroupsResponse news =
      Group(id, node == 0 ? v1::ALL_DIFFER : v1::ONE_DIFFERS);
  v1::GroupVerification& group = *news.mutable_group();
  group.set_differing_node(node);
  v1::StateDifference& records = *group.add_differences();
  records.set_part("records");
  records.set_stream_id(7);
  records.set_stream_name("orders");
  records.set_shard_id("shardId-000000000004");
  v1::StateDifference& groups = *group.add_differences();
  groups.set_part("consumer groups");
  groups.set_stream_id(8);
  group.set_difference_count(5);
  return news;
}

v1::VerifyGroupsResponse Repair(uint32_t node, const std::string& message) {
  v1::VerifyGroupsResponse news;
  news.mutable_repair()->set_node_id(node);
  news.mutable_repair()->set_message(message);
  return news;
}

class VerifyCliTest : public CliTest {
 protected:
  // `trireme cluster verify` of a cluster that tells this.
  int Verify(std::vector<v1::VerifyGroupsResponse> news,
             const std::vector<std::string>& options = {}) {
    fake_.SetVerification(std::move(news));
    std::vector<std::string> arguments = {"cluster", "verify"};
    arguments.insert(arguments.end(), options.begin(), options.end());
    return Run(arguments);
  }
};

TEST_F(VerifyCliTest, AllIsWellWhenAllGroupsAreTheSame) {
  v1::VerifyGroupsResponse progress;
  progress.mutable_progress()->set_group_id(1);
  EXPECT_EQ(Verify({Group(0, v1::SAME), progress, Group(1, v1::SAME)}),
            kExitOk);
  EXPECT_THAT(
      out_,
      HasSubstr("0 (meta)      1,234    5,000  3.0 MiB  all replicas match\n"));
  EXPECT_EQ(fake_.request(), "");
  EXPECT_EQ(err_, "");
}

TEST_F(VerifyCliTest, WhoDiffersIsNamedWithTheShards) {
  EXPECT_EQ(Verify({Group(0, v1::SAME), Differing(3, 2), Differing(4, 0)}),
            kExitFailed);
  EXPECT_THAT(out_, HasSubstr("node 2 differs\n"));
  EXPECT_THAT(out_, HasSubstr("group 3: node 2 differs from the others\n"
                              "  records of orders, shardId-000000000004\n"
                              "  consumer groups of stream 8\n"
                              "  and 3 more\n"));
  EXPECT_THAT(out_, HasSubstr("group 4: all replicas differ, so there is no "
                              "majority to repair from\n"));
}

TEST_F(VerifyCliTest, WhatIsNotComparedIsNoSuccess) {
  v1::VerifyGroupsResponse down = Group(1, v1::NOT_COMPARED);
  down.mutable_group()->set_reason("node 3 is down");
  EXPECT_EQ(Verify({Group(0, v1::SAME), down}), kExitFailed);
  EXPECT_THAT(out_, HasSubstr("not compared: node 3 is down\n"));
  EXPECT_EQ(Verify({}), kExitFailed) << "nothing was compared";
}

TEST_F(VerifyCliTest, GroupsAndRepairAreAskedFor) {
  EXPECT_EQ(Verify({Group(3, v1::SAME)}, {"--group", "3", "--group", "4"}),
            kExitOk);
  EXPECT_EQ(fake_.request(), "group_ids: 3 group_ids: 4");
  EXPECT_EQ(Verify({Differing(3, 2), Repair(2, "node 2 stops")}, {"--repair"}),
            kExitFailed)
      << "not all agreed";
  EXPECT_EQ(fake_.request(), "repair: true");
  EXPECT_THAT(out_, HasSubstr("\nrepair: node 2 stops\n"));
  EXPECT_EQ(Verify({}, {"--repair", "--group", "3"}), kExitUsage);
  EXPECT_EQ(Verify({}, {"--group", "meta"}), kExitUsage);
}

TEST_F(VerifyCliTest, ProgramsGetJson) {
  EXPECT_EQ(Verify({Group(0, v1::SAME), Differing(3, 2), Repair(2, "it stops")},
                   {"--output", "json"}),
            kExitFailed);
  const Json json = Json::parse(out_);
  EXPECT_EQ(json["Same"], false);
  EXPECT_EQ(json["Groups"][0]["Result"], "SAME");
  EXPECT_EQ(json["Groups"][0]["Index"], 1'234);
  EXPECT_EQ(json["Groups"][1]["DifferingNode"], 2);
  EXPECT_EQ(json["Groups"][1]["DifferenceCount"], 5);
  EXPECT_EQ(json["Groups"][1]["Differences"][0]["ShardId"],
            "shardId-000000000004");
  EXPECT_EQ(json["Repair"]["NodeId"], 2);
}

TEST_F(VerifyCliTest, FailuresSayWhatToDo) {
  fake_.FailNext("VerifyGroups",
                 TypedError(grpc::StatusCode::FAILED_PRECONDITION,
                            "ResourceInUseException", "somebody else"));
  EXPECT_EQ(Verify({Group(0, v1::SAME)}), kExitFailed);
  EXPECT_THAT(err_, HasSubstr("somebody else"));
  EXPECT_THAT(err_, Not(HasSubstr("hint")));
  fake_.FailNext("VerifyGroups",
                 grpc::Status(grpc::StatusCode::UNIMPLEMENTED, ""));
  EXPECT_EQ(Verify({Group(0, v1::SAME)}), kExitFailed);
  EXPECT_THAT(err_, HasSubstr("earlier version"));
}

TEST_F(VerifyCliTest, ItGoesOnThroughAnotherNode) {
  fake_.FailNext("VerifyGroups", TypedError(grpc::StatusCode::UNAVAILABLE,
                                            "NodeStarting", "it is starting"));
  EXPECT_EQ(Verify({Group(0, v1::SAME)}), kExitOk);
  EXPECT_EQ(fake_.calls("VerifyGroups"), 2);
}

}  // namespace
}  // namespace trireme::cli
