// Zones cut off from one another while records are written: what was
// acknowledged stays, what is served is so, and the majority goes on.
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "client/producer.h"
#include "client/shard_reader.h"
#include "tests/cluster/cluster_test.h"

namespace trireme {
namespace {

class PartitionTest : public ClusterTest {
 protected:
  static void SetUpTestSuite() {
    auto made = ZoneNetworks::Create();
    if (made.ok()) {
      networks_ = std::move(*made);
    } else {
      why_not_ = made.status().ToString();
    }
  }
  static void TearDownTestSuite() { networks_.reset(); }

  explicit PartitionTest(int node_count = ClusterProcess::kNodes)
      : ClusterTest(networks_.get(), node_count) {}

  void SetUp() override {
    if (networks_ == nullptr) GTEST_SKIP() << why_not_;
    ClusterTest::SetUp();
  }

  int LeaderOfFirstGroup() {
    const absl::StatusOr<int> leader = cluster_.LeaderOf(1, 0);
    EXPECT_TRUE(leader.ok()) << leader.status().ToString();
    return leader.ok() ? *leader : 0;
  }

  // One record more, through this node alone.
  absl::Status PutThrough(int node, absl::Duration timeout) {
    const uint64_t id = history_.Invoke(kProbe, "probe", options_.data_bytes);
    v1::PutRecordRequest request;
    request.set_stream_name(options_.stream);
    request.set_partition_key(history_.key(id));
    request.set_data(history_.data(id));
    history_.Sent(id);
    const auto response = cluster_.ClientOf(node, timeout)->PutRecord(request);
    if (response.ok()) {
      history_.Acked(id, {response->shard_id(), response->sequence_number()});
    } else {
      history_.Unknown(id);
    }
    return response.status();
  }
  // Of the first shard, from its beginning.
  absl::Status ReadThrough(int node, absl::Duration timeout) {
    const std::unique_ptr<client::Client> client =
        cluster_.ClientOf(node, timeout);
    client::ShardReader reader(*client, options_.stream, "shardId-000000000000",
                               client::FromTrimHorizon());
    return reader.Next().status();
  }

  static constexpr int kProbe = 1000;  // A writer beside those of Load.

  static inline std::unique_ptr<ZoneNetworks> networks_;
  static inline std::string why_not_;
};

TEST_F(PartitionTest, CutOffLeaderAcknowledgesAndServesNothing) {
  Load load(cluster_, options_, &history_);
  ExpectProgress("the start");
  const int leader = LeaderOfFirstGroup();
  networks_->Isolate(leader);
  ExpectProgress("a zone was cut off");
  // The others lead everything by now, so nobody confirms it any more.
  EXPECT_FALSE(PutThrough(leader, absl::Seconds(3)).ok());
  EXPECT_FALSE(ReadThrough(leader, absl::Seconds(3)).ok());
  ExpectProgress("the cut lasted");
  networks_->Heal();
  ASSERT_OK(cluster_.WaitReady());
  ExpectProgress("the network was mended");
  CheckAll(&load);
}

TEST_F(PartitionTest, AProducerLeavesANodeThatIsCutOff) {
  const std::unique_ptr<client::Client> client = cluster_.ClientOfAll(0);
  client::ProducerOptions options;
  options.stream_name = options_.stream;
  client::Producer producer(*client, std::move(options));
  const auto put = [&producer] {
    absl::Status outcome;
    const absl::Status taken =
        producer.Put({.partition_key = "key", .data = "data"},
                     [&](const absl::StatusOr<client::PutOutcome>& result) {
                       outcome = result.status();
                     });
    producer.Flush();
    return taken.ok() ? outcome : taken;
  };
  ASSERT_OK(put());
  networks_->Isolate(0);
  const absl::Status outcome = put();
  networks_->Heal();
  ASSERT_OK(outcome);
}

// The leader is heard but hears nobody: it must give up, not lead in name.
TEST_F(PartitionTest, DeafLeaderStepsDown) {
  Load load(cluster_, options_, &history_);
  ExpectProgress("the start");
  const int leader = LeaderOfFirstGroup();
  for (int other = 0; other < ZoneNetworks::kZones; ++other) {
    if (other != leader) networks_->Cut(other, leader);
  }
  ExpectProgress("the leader went deaf");
  networks_->Heal();
  ASSERT_OK(cluster_.WaitReady());
  CheckAll(&load);
}

TEST_F(PartitionTest, MuteLeaderIsReplaced) {
  Load load(cluster_, options_, &history_);
  ExpectProgress("the start");
  const int leader = LeaderOfFirstGroup();
  for (int other = 0; other < ZoneNetworks::kZones; ++other) {
    if (other != leader) networks_->Cut(leader, other);
  }
  ExpectProgress("the leader went mute");
  networks_->Heal();
  ASSERT_OK(cluster_.WaitReady());
  CheckAll(&load);
}

// Two zones that reach each other only through the third, on and off.
TEST_F(PartitionTest, BridgeKeepsWorking) {
  Load load(cluster_, options_, &history_);
  ExpectProgress("the start");
  for (int round = 0; round < 3; ++round) {
    const int one = round;
    const int other = (round + 1) % ZoneNetworks::kZones;
    networks_->Cut(one, other);
    networks_->Cut(other, one);
    ExpectProgress("two zones lost each other");
    networks_->Heal();
    ExpectProgress("they met again", 10);
  }
  ASSERT_OK(cluster_.WaitReady());
  CheckAll(&load);
}

TEST_F(PartitionTest, NothingIsAcknowledgedWhileAllAreAlone) {
  Load load(cluster_, options_, &history_);
  ExpectProgress("the start");
  for (int zone = 0; zone < ZoneNetworks::kZones; ++zone) {
    networks_->Cut(zone, (zone + 1) % ZoneNetworks::kZones);
    networks_->Cut((zone + 1) % ZoneNetworks::kZones, zone);
  }
  for (int node = 0; node < ClusterProcess::kNodes; ++node) {
    EXPECT_FALSE(PutThrough(node, absl::Seconds(3)).ok());
  }
  networks_->Heal();
  ASSERT_OK(cluster_.WaitReady());
  ExpectProgress("the network was mended");
  CheckAll(&load);
}

// Two cells in the same zones.
class CutCellsTest : public PartitionTest {
 protected:
  static constexpr int kGroupsOfCell = 8;

  CutCellsTest() : PartitionTest(2 * ClusterProcess::kNodes) {}

  // While `change` is under way.
  void CutDuring(int zone, std::vector<std::string> change, const char* what) {
    std::thread changing([&] { (void)Run(change); });
    networks_->Isolate(zone);
    ExpectProgress(what);
    networks_->Heal();
    changing.join();
    // Whatever it was told: it may be asked again, unless it is done.
    EXPECT_TRUE(Await([&] {
      return Run(change) == 0 || absl::StrContains(told_, "already") ||
             absl::StrContains(told_, "has been removed");
    })) << told_;
  }
};

TEST_F(CutCellsTest, AZoneMayBeCutOffWhileCellsComeAndGo) {
  Load load(cluster_, options_, &history_);
  ExpectProgress("the start");
  ASSERT_TRUE(Await([&] {
    return Run({"cluster", "add-cell"}) == 0;
  })) << told_;
  networks_->Isolate(2);
  ExpectProgress("a zone was cut off while nodes were taken in");
  networks_->Heal();
  cluster_.ExpectAllNodes(kGroupsOfCell);
  ASSERT_OK(cluster_.WaitReady());
  std::vector<std::string> moves = {"cluster", "balance"};
  for (int shard = 0; shard < options_.shards; shard += 2) {
    moves.push_back("--move");
    moves.push_back(absl::StrCat(options_.stream, ":", shard, ":",
                                 shard + 1 + kGroupsOfCell));
  }
  CutDuring(0, moves, "a zone was cut off while shards moved");
  ASSERT_OK(cluster_.WaitReady());
  CutDuring(1, {"cluster", "remove-cell", "2", "--move-data"},
            "a zone was cut off while a cell handed over what it had");
  for (int node = ClusterProcess::kNodes; node < 2 * ClusterProcess::kNodes;
       ++node) {
    EXPECT_EQ(*cluster_.Terminate(node), 0);
  }
  cluster_.ExpectFirstNodes();
  ExpectProgress("the cell is gone");
  CheckAll(&load);
}

}  // namespace
}  // namespace trireme
