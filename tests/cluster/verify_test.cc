// Replicas are compared while writers write; one that holds something else
// than its peers is found, and repaired.
#include <map>
#include <string>

#include "tests/cluster/cluster_test.h"
#include "tests/unit/storage/state/changed_store.h"

namespace trireme {
namespace {

constexpr int kChangedNode = 1;
constexpr uint32_t kChangedGroup = 4;

class VerifyTest : public ClusterTest {
 protected:
  // What another node than the changed one finds, by group.
  std::map<uint32_t, v1::GroupVerification> Verify(bool repair = false) {
    v1::VerifyGroupsRequest request;
    request.set_repair(repair);
    std::map<uint32_t, v1::GroupVerification> groups;
    const absl::Status status = cluster_.ClientOf(0)->VerifyGroups(
        request, [&](const v1::VerifyGroupsResponse& news) {
          if (news.has_group()) groups[news.group().group_id()] = news.group();
          if (news.has_repair()) repair_ = news.repair();
        });
    EXPECT_TRUE(status.ok()) << status.ToString();
    return groups;
  }
  void ExpectAllTheSame() {
    const auto groups = Verify();
    EXPECT_EQ(groups.size(), 9u);
    for (const auto& [id, group] : groups) {
      EXPECT_EQ(group.result(), v1::SAME) << group.ShortDebugString();
    }
  }

  v1::RepairOutcome repair_;
};

TEST_F(VerifyTest, OneChangedBlockIsFoundAndRepairedWhileWritersWrite) {
  Load load(cluster_, options_, &history_);
  ExpectProgress("the start");
  ExpectAllTheSame();
  ExpectProgress("comparing");

  const absl::StatusOr<int> code = cluster_.Terminate(kChangedNode);
  ASSERT_TRUE(code.ok()) << code.status().ToString();
  const absl::StatusOr<BlockId> changed =
      ChangeStore(cluster_.data_dir(kChangedNode) + "/store",
                  GroupId(kChangedGroup), StoreChange::kOtherByte);
  ASSERT_TRUE(changed.ok()) << changed.status().ToString();
  cluster_.Start(kChangedNode);
  ASSERT_OK(cluster_.WaitReady());
  // The comparing node skips a peer until it has a recent report of it.
  ASSERT_TRUE(Await([&] {
    const auto status = cluster_.ClientOf(0)->GetClusterStatus();
    return status.ok() && status->nodes(kChangedNode).health() == v1::HEALTHY;
  }));

  for (const auto& [id, group] : Verify(/*repair=*/true)) {
    if (id != kChangedGroup) {
      EXPECT_EQ(group.result(), v1::SAME) << group.ShortDebugString();
      continue;
    }
    EXPECT_EQ(group.result(), v1::ONE_DIFFERS) << group.ShortDebugString();
    EXPECT_EQ(group.differing_node(), kChangedNode + 1u);
    ASSERT_EQ(group.differences_size(), 1) << group.ShortDebugString();
    EXPECT_EQ(group.differences(0).part(), "records");
    EXPECT_EQ(group.differences(0).stream_name(), options_.stream);
    EXPECT_TRUE(absl::EndsWith(group.differences(0).shard_id(),
                               absl::StrCat(changed->shard.shard.value())));
  }
  EXPECT_EQ(repair_.node_id(), kChangedNode + 1u) << repair_.message();
  ASSERT_TRUE(Await([&] { return !cluster_.Ended().empty(); }));
  ASSERT_FALSE(cluster_.running(kChangedNode));
  cluster_.Start(kChangedNode);
  ASSERT_OK(cluster_.WaitReady());
  // Ends with a comparison too.
  CheckAll(&load);
}

}  // namespace
}  // namespace trireme
