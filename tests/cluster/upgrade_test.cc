// A cluster of release 0.1 becomes one of this build: node by node, under load,
// with both at work together. tests/cluster/upgrade builds the release and
// names its daemon in TRIREMED_RELEASED.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <string>

#include "absl/strings/str_cat.h"
#include "client/error.h"
#include "tests/cluster/cluster_test.h"

namespace trireme {
namespace {

class UpgradeTest : public ClusterTest {
 protected:
  // Those behind the first three come when the release is gone.
  UpgradeTest() : ClusterTest(nullptr, 2 * ClusterProcess::kNodes) {}

  void SetUp() override {
    const char* const released = std::getenv("TRIREMED_RELEASED");
    ASSERT_NE(released, nullptr) << "run tests/cluster/upgrade";
    cluster_.PlaceShardsAsByDefault();
    WriteFileText(key_path_, std::string(43, 'A') + "=\n");
    for (int node = 0; node < ClusterProcess::kNodes; ++node)
      GiveMasterKey(ClusterProcess::kNodes + node);
    for (int node = 0; node < ClusterProcess::kNodes; ++node) {
      cluster_.RunProgram(node, released);
      cluster_.Start(node);
    }
    ASSERT_OK(cluster_.WaitReady());
    ASSERT_OK(MakeStream(cluster_, options_));
  }
  // The stream's first shard.
  v1::BalanceGroupsRequest MoveToGroup(uint32_t group) const {
    v1::BalanceGroupsRequest request;
    v1::ShardPlacement& placement = *request.add_placements();
    placement.set_stream_name(options_.stream);
    placement.set_shard_id("0");
    placement.set_group_id(group);
    return request;
  }
  void Upgrade(int node) {
    const absl::StatusOr<int> code = cluster_.Terminate(node);
    ASSERT_OK(code.status());
    EXPECT_EQ(*code, 0);
    cluster_.RunProgram(node, TRIREMED_PATH);
    GiveMasterKey(node);
    cluster_.Start(node);
    ASSERT_OK(cluster_.WaitReady());
  }
  // The release does not know this setting.
  void GiveMasterKey(int node) {
    cluster_.Configure(node, absl::StrCat("master_keys: ", key_path_, "\n"));
  }

  const std::string key_path_ = cluster_.folder() + "/master-keys";
};

TEST_F(UpgradeTest, NothingIsLostAndWhatIsNewWaitsForTheLastNode) {
  const auto client = cluster_.ClientOfAll();
  // What the release only noted.
  ASSERT_OK(client->CreateStream("noted", 1));
  ASSERT_OK(client->WaitUntilActive("noted", absl::Seconds(20)));
  ASSERT_OK(client->StartStreamEncryption("noted", "any"));
  ASSERT_OK(client->WaitUntilActive("noted", absl::Seconds(20)));
  v1::PutRecordRequest put;
  put.set_stream_name("noted");
  put.set_partition_key("k");
  put.set_data("of-the-release");

  Load load(cluster_, options_, &history_);
  ExpectProgress("the start");
  for (int node = 0; node < ClusterProcess::kNodes; ++node) {
    ASSERT_OK(client->PutRecord(put).status());
    Upgrade(node);
    ExpectProgress("a node was upgraded");
    if (HasFailure()) return;
    if (node + 1 == ClusterProcess::kNodes) break;
    // By a node that could: the others could not read such records.
    const absl::Status refused =
        cluster_.ClientOf(node)->StartStreamEncryption(options_.stream, "any");
    EXPECT_EQ(client::Reason(refused), "ResourceInUseException") << refused;
    // Nor would they know where its shards have gone.
    const absl::Status moved =
        cluster_.ClientOf(node)->BalanceGroups(MoveToGroup(3)).status();
    EXPECT_EQ(client::Reason(moved), "ResourceInUseException") << moved;
    const absl::Status added = cluster_.ClientOf(node)->AddGroups(1).status();
    EXPECT_EQ(client::Reason(added), "ResourceInUseException") << added;
    const absl::Status over = cluster_.ClientOf(node)->FinalizeUpgrade();
    EXPECT_EQ(client::Reason(over), "ResourceInUseException") << over;
    // All place its shards alike, or the replicas differ at the end.
    const std::string stream = absl::StrCat("during-", node);
    ASSERT_OK(cluster_.ClientOf(node)->CreateStream(stream, 4));
    ASSERT_OK(client->WaitUntilActive(stream, absl::Seconds(20)));
    // Users may be made already, and last.
    ASSERT_OK(cluster_.ClientOf(node)
                  ->PutUser(absl::StrCat("user-", node), R"({"Statement": []})")
                  .status());
  }
  ASSERT_OK(client->FinalizeUpgrade());
  ASSERT_OK(client->StartStreamEncryption(options_.stream, "any"));
  ExpectProgress("records are encrypted");
  ASSERT_OK(client->WaitUntilActive(options_.stream, absl::Seconds(20)));
  ASSERT_OK(client->AddGroups(1).status());
  cluster_.ExpectMoreGroups(1);
  ASSERT_OK(cluster_.WaitReady());
  ASSERT_OK(client->BalanceGroups(MoveToGroup(9)).status());
  ExpectProgress("a shard went to a group that was added");
  cluster_.StartAll();
  ASSERT_TRUE(Await([&] { return client->AddCell(8).ok(); }));
  cluster_.ExpectAllNodes(8);
  ASSERT_OK(cluster_.WaitReady());
  ASSERT_OK(client->BalanceGroups(MoveToGroup(12)).status());
  ExpectProgress("a shard went to nodes that came later");
  put.set_data("of-this");
  ASSERT_OK(client->PutRecord(put).status());
  EXPECT_EQ(client->ListUsers()->users_size(), ClusterProcess::kNodes - 1);
  CheckAll(&load);
  ASSERT_OK(cluster_.CheckReplicas());
  const auto iterator = client->GetShardIterator(
      "noted", "shardId-000000000000", client::FromTrimHorizon());
  ASSERT_OK(iterator.status());
  EXPECT_EQ(client->GetRecords(*iterator, 10)->records_size(),
            ClusterProcess::kNodes + 1);
}

}  // namespace
}  // namespace trireme
