// Three more nodes come to a cluster that serves: shards go there, and nobody
// who uses them notices, nor when nodes of either cell die.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "tests/cluster/cluster_test.h"
#include "tests/free_ports.h"

namespace trireme {
namespace {

using ::testing::HasSubstr;

constexpr int kGroupsOfCell = 8;

class CellTest : public ClusterTest {
 protected:
  CellTest() : ClusterTest(nullptr, 2 * ClusterProcess::kNodes) {}

  void AddCell() {
    ASSERT_TRUE(Await([&] {
      return Run({"cluster", "add-cell"}) == 0;
    })) << told_;
    cluster_.ExpectAllNodes(kGroupsOfCell);
    ASSERT_OK(cluster_.WaitReady());
  }
  void Reconfigure(int node, const std::string& from, const std::string& to) {
    const std::string path = cluster_.config_path(node);
    const std::string text = ReadFileText(path);
    ASSERT_THAT(text, HasSubstr(from));
    WriteFileText(path, absl::StrReplaceAll(text, {{from, to}}));
  }
  uint32_t ShardsOf(uint32_t cell) {
    const auto status = cluster_.ClientOf(4)->GetClusterStatus();
    EXPECT_TRUE(status.ok()) << status.status();
    if (!status.ok() || status->cells().size() < static_cast<int>(cell))
      return 0;
    return status->cells(static_cast<int>(cell) - 1).open_shard_count();
  }
  // Every `step`th shard, from `first` on, to the second cell or back.
  int Move(int first, int step, bool there) {
    std::vector<std::string> arguments = {"cluster", "balance"};
    for (int shard = first; shard < options_.shards; shard += step) {
      arguments.push_back("--move");
      arguments.push_back(
          absl::StrCat(options_.stream, ":", shard, ":",
                       shard + 1 + (there ? kGroupsOfCell : 0)));
    }
    return Run(std::move(arguments));
  }
};

TEST_F(CellTest, NobodyNoticesThatShardsGoToNewNodes) {
  PushedReader pushed(cluster_.addresses(), options_.stream);
  Load load(cluster_, options_, &history_);
  ExpectProgress("the start");
  AddCell();
  EXPECT_EQ(Run({"cluster", "add-cell"}), 1);
  EXPECT_THAT(told_,
              HasSubstr("no new node in zone zone-1 is waiting to join"));
  ASSERT_EQ(Move(0, 2, /*there=*/true), 0) << told_;
  ExpectProgress("half of the shards went to the new nodes");
  ASSERT_EQ(Move(1, 2, /*there=*/true), 0) << told_;
  ASSERT_EQ(Move(0, 4, /*there=*/false), 0) << told_;
  ExpectProgress("others went, and some came back");
  CheckAll(&load);
  const auto events = pushed.Take(CountOf(stored_), kLiveness);
  ASSERT_OK(events.status());
  EXPECT_EQ(CountOf(*events), CountOf(stored_));
  ASSERT_OK(history_.Check(*events));
  // While nodes wait for records of the other cell.
  ASSERT_OK(cluster_.TerminateAll());
}

TEST_F(CellTest, NodesThatWaitAreTakenInByThemselves) {
  cluster_.ExpectAllNodes(kGroupsOfCell);
  ASSERT_OK(cluster_.WaitReady(absl::Minutes(1)));
}

TEST_F(CellTest, NodesOfEitherCellMayDie) {
  AddCell();
  Load load(cluster_, options_, &history_);
  ExpectProgress("the start");
  for (int node = 0; node < ClusterProcess::kNodes; ++node) {
    std::thread mover([&] { Move(node, 3, /*there=*/true); });
    cluster_.Kill(node);
    cluster_.Kill(ClusterProcess::kNodes + (node + 1) % ClusterProcess::kNodes);
    mover.join();  // Whatever it was told: what has begun is done.
    ExpectProgress("a node of each cell died");
    cluster_.StartAll();
    ASSERT_OK(cluster_.WaitReady());
  }
  // Another machine comes for it, whose disk has promised nothing.
  const std::string address = absl::StrCat("127.0.0.1:", FreePort());
  cluster_.Kill(ClusterProcess::kNodes);
  cluster_.Wipe(ClusterProcess::kNodes);
  Reconfigure(ClusterProcess::kNodes,
              cluster_.peer_address(ClusterProcess::kNodes), address);
  ASSERT_TRUE(Await([&] {
    return Run({"cluster", "replace", "4", "--address", address}) == 0;
  })) << told_;
  cluster_.StartAll();
  ASSERT_OK(cluster_.WaitReady());
  ExpectProgress("a machine of the new cell was replaced");
  CheckAll(&load);
}

TEST_F(CellTest, AnIdIsOfOneMachine) {
  constexpr int kNewcomer = ClusterProcess::kNodes;
  const auto start_as = [this](const std::string& from, const std::string& to) {
    cluster_.Kill(kNewcomer);
    cluster_.Wipe(kNewcomer);
    Reconfigure(kNewcomer, from, to);
    cluster_.Start(kNewcomer);
  };
  start_as("node: 4", "node: 2");
  EXPECT_TRUE(
      AwaitLogged(kNewcomer, "cannot join yet: node 2 is still running at"));
  start_as("node: 2", "node: 5");
  EXPECT_TRUE(AwaitLogged(
      kNewcomer, "another machine is already waiting to join as node 5"));
  start_as("node: 5\nzone: zone-1", "node: 4\nzone: zone-9");
  EXPECT_TRUE(AwaitLogged(kNewcomer, "the cluster has no zone zone-9"));
  EXPECT_EQ(Run({"cluster", "status", "--check"}), 0) << told_;
}

TEST_F(CellTest, ACellIsDrainedAndGoes) {
  AddCell();
  // New shards go to new nodes; so does what keeps a queue over them.
  ASSERT_EQ(Run({"stream", "create", "jobs", "--shards", "1", "--wait"}), 0)
      << told_;
  ASSERT_EQ(Run({"queue", "create", "work", "--stream", "jobs"}), 0) << told_;
  const auto expect_received = [this](const std::string& data) {
    EXPECT_EQ(Run({"put", "jobs", "--key", "k", "--data", data}), 0) << told_;
    EXPECT_EQ(Run({"queue", "receive", "work", "--acknowledge"}), 0) << told_;
    EXPECT_EQ(told_, data + "\n");
  };
  ASSERT_TRUE(Await([&] {
    return Run({"queue", "describe", "work"}) == 0 &&
           told_.find("ACTIVE") != std::string::npos;
  })) << told_;
  expect_received("one");
  Load load(cluster_, options_, &history_);
  ExpectProgress("the start");
  // Shards go where nothing is written yet.
  EXPECT_EQ(ShardsOf(2), 1u);
  ASSERT_EQ(Run({"cluster", "balance"}), 0) << told_;
  EXPECT_GT(ShardsOf(2), 0u) << told_;
  ExpectProgress("some of the shards went to the new nodes");
  EXPECT_EQ(Run({"cluster", "remove-cell", "2"}), 1);
  EXPECT_THAT(told_, HasSubstr("; drain the cell first"));
  ASSERT_EQ(Run({"cluster", "drain", "--cell", "2", "--timeout", "1m"}), 0)
      << told_;
  EXPECT_THAT(told_, HasSubstr("but holds records until"));
  ExpectProgress("the new nodes were drained");
  expect_received("two");
  EXPECT_EQ(Run({"cluster", "remove-cell", "2"}), 1);
  EXPECT_THAT(told_, HasSubstr("has records, which are retained until"));
  CheckAll(&load);

  // Then nothing needs the cell any more.
  ASSERT_EQ(Run({"queue", "delete", "work"}), 0) << told_;
  ASSERT_TRUE(Await([&] {
    return Run({"stream", "delete", "jobs"}) == 0;
  })) << told_;
  ASSERT_OK(cluster_.ClientOf(4)->DeleteStream(options_.stream));
  ASSERT_TRUE(Await([&] {
    return Run({"cluster", "remove-cell", "2"}) == 0;
  })) << told_;
  for (int node = ClusterProcess::kNodes; node < 2 * ClusterProcess::kNodes;
       ++node) {
    EXPECT_EQ(*cluster_.Terminate(node), 0);
  }
  EXPECT_TRUE(Await([&] {
    return Run({"cluster", "status", "--check"}) == 0;
  })) << told_;
  EXPECT_EQ(Run({"stream", "create", "after", "--shards", "8", "--wait"}), 0)
      << told_;
  EXPECT_EQ(Run({"put", "after", "--key", "k", "--data", "d"}), 0) << told_;
  EXPECT_EQ(Run({"backup", "create", cluster_.folder() + "/backup"}), 0)
      << told_;
}

TEST_F(CellTest, TheFirstCellTakesOverWhatAnotherHas) {
  PushedReader pushed(cluster_.addresses(), options_.stream);
  AddCell();
  Load load(cluster_, options_, &history_);
  ExpectProgress("the start");
  ASSERT_EQ(Move(0, 2, /*there=*/true), 0) << told_;
  ExpectProgress("half of the shards went to the new nodes", 3 * kSomeRecords);
  // A cell may be taken away because a machine of it is broken.
  const int broken = 2 * ClusterProcess::kNodes - 1;
  cluster_.Kill(broken);
  std::thread remover([this] {
    EXPECT_EQ(
        Run({"cluster", "remove-cell", "2", "--move-data", "--timeout", "1m"}),
        0)
        << told_;
  });
  ExpectProgress("the new nodes hand over what they have", 3 * kSomeRecords);
  remover.join();
  for (int node = ClusterProcess::kNodes; node < broken; ++node)
    EXPECT_EQ(*cluster_.Terminate(node), 0);
  cluster_.ExpectFirstNodes();
  ExpectProgress("the new nodes are gone");
  // What was taken over outlives a disk, too.
  cluster_.Kill(0);
  cluster_.Wipe(0);
  cluster_.Start(0);
  ASSERT_OK(cluster_.WaitReady());
  ExpectProgress("a disk was lost afterwards");
  CheckAll(&load);
  const auto events = pushed.Take(CountOf(stored_), kLiveness);
  ASSERT_OK(events.status());
  ASSERT_OK(history_.Check(*events));
}

}  // namespace
}  // namespace trireme
