#include "server/cluster/probes.h"

#include <string>
#include <vector>

#include "gtest/gtest.h"

namespace trireme {
namespace {

// Two cells. Each node has the meta group, and the one group of its cell.
class ProbesTest : public testing::Test {
 protected:
  ProbesTest() {
    for (uint32_t id = 1; id <= 6; ++id) {
      NodeStatus& node = status_.nodes.emplace_back();
      node.report.node = NodeId(id);
      node.cell = (id + 2) / 3;
      node.health = NodeHealth::kHealthy;
      for (const GroupId group : {kMetaGroup, GroupId(node.cell)})
        node.report.groups.push_back(
            {.group = group, .staleness = absl::ZeroDuration()});
    }
  }

  NodeStatus& Node(uint32_t id) { return status_.nodes[id - 1]; }
  void SetStale(const std::vector<uint32_t>& ids, size_t replica,
                absl::Duration staleness = absl::Seconds(4)) {
    for (const uint32_t id : ids)
      Node(id).report.groups[replica].staleness = staleness;
  }
  // The IDs of the running nodes that pass.
  std::string Passing(Probe probe) {
    std::string ids;
    for (const NodeStatus& node : status_.nodes) {
      status_.answered_by = node.report.node;
      if (node.health != NodeHealth::kUnreachable &&
          CheckProbe(status_, probe).ok())
        ids += node.report.node.ToString();
    }
    return ids;
  }

  ClusterStatus status_;
};

TEST_F(ProbesTest, AStaleNodeFailsUnlessItsWholeCellIsStale) {
  SetStale({2, 3}, 1);
  EXPECT_EQ(Passing(Probe::kServing), "1456");
  EXPECT_EQ(Passing(Probe::kReady), "1456");
  SetStale({1}, 0);
  EXPECT_EQ(Passing(Probe::kReady), "123456");
}

TEST_F(ProbesTest, AReportFromJustBeforeASharedProblemFailsNobody) {
  SetStale({1}, 1, absl::Milliseconds(3100));
  SetStale({2, 3}, 1, absl::Milliseconds(2200));
  Node(2).age = Node(3).age = absl::Milliseconds(900);
  EXPECT_EQ(Passing(Probe::kServing), "123456");
}

TEST_F(ProbesTest, LateReportsDoNotExcuseANodeThatIsFarBehind) {
  SetStale({1}, 1, absl::Seconds(20));
  SetStale({2, 3}, 1, absl::Milliseconds(400));
  Node(2).age = Node(3).age = absl::Milliseconds(2900);
  EXPECT_EQ(Passing(Probe::kServing), "23456");
}

TEST_F(ProbesTest, ACellPassesWhileTheMetaGroupsCellHasNoQuorum) {
  Node(1).health = Node(2).health = NodeHealth::kUnreachable;
  SetStale({3, 4, 5, 6}, 0);
  EXPECT_EQ(Passing(Probe::kServing), "456");
  EXPECT_EQ(Passing(Probe::kReady), "456");
}

TEST_F(ProbesTest, ARestartedNodeIsNotReadyUntilEveryReplicaHasCaughtUp) {
  SetStale({1, 2}, 1);
  SetStale({3}, 1, absl::InfiniteDuration());
  EXPECT_EQ(Passing(Probe::kReady), "12456");
}

TEST_F(ProbesTest, ANodeThatIsLowOnSpaceIsNotReadyUnlessAllAre) {
  Node(1).has_room = false;
  EXPECT_EQ(Passing(Probe::kServing), "123456");
  EXPECT_EQ(Passing(Probe::kReady), "23456");
  Node(2).has_room = Node(3).has_room = false;
  EXPECT_EQ(Passing(Probe::kReady), "123456");
}

}  // namespace
}  // namespace trireme
