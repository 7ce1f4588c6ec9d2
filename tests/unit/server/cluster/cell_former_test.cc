#include "server/cluster/cell_former.h"

#include "tests/unit/server/broker/broker_fixture.h"

namespace trireme {
namespace {

class CellFormerTest : public ::testing::Test {
 protected:
  CellFormerTest() { former_.Start(); }

  // Nodes 4, 5 and so on wait there.
  void Wait(const std::vector<std::string>& zones) {
    std::vector<WaitingNode>& waiting =
        node_.replicas.known[0].report.waiting_nodes;
    waiting.clear();
    for (const std::string& zone : zones) {
      const auto id = static_cast<uint32_t>(4 + waiting.size());
      waiting.push_back(
          {NodeId(id), zone, absl::StrCat("host-", id, ":7425"), 100 + id});
    }
  }
  void Look(int times) {
    for (int i = 0; i < times; ++i) node_.Advance(CellFormer::kPeriod);
  }
  size_t CellCount() {
    return node_.replica.state().catalog().cells().all().size();
  }

  TestNode node_;
  bool is_enabled_ = true;
  CellFormer former_{&node_.broker.group_growth(), &node_.replicas,
                     &node_.timers, &node_.clock,
                     [this] { return is_enabled_; }};
};

TEST_F(CellFormerTest, ItAddsNoCellWhileItIsDisabled) {
  is_enabled_ = false;
  Wait({"a", "b", "c"});
  Look(2 * CellFormer::kLooks);
  EXPECT_EQ(CellCount(), 1U);
  is_enabled_ = true;
  Look(CellFormer::kLooks);
  EXPECT_EQ(CellCount(), 2U);
}

TEST_F(CellFormerTest, ThreeThatHaveWaitedAreTakenIn) {
  Wait({"a", "b"});
  Look(2 * CellFormer::kLooks);
  EXPECT_EQ(CellCount(), 1u);
  Wait({"a", "b", "c"});
  Look(CellFormer::kLooks - 1);
  EXPECT_EQ(CellCount(), 1u);
  Look(1);
  EXPECT_EQ(CellCount(), 2u);
  EXPECT_EQ(node_.replica.state().catalog().group_count(),
            3 + GroupGrowth::kGroupsOfCell);
  // They ask on until they have heard of it.
  Look(2 * CellFormer::kLooks);
  EXPECT_EQ(CellCount(), 2u);
}

TEST_F(CellFormerTest, WhoeverGoesAndComesBeginsToWaitAnew) {
  for (int i = 0; i < 3; ++i) {
    Wait({"a", "b", "c"});
    Look(CellFormer::kLooks - 1);
    Wait({"a", "c"});
    Look(1);
  }
  EXPECT_EQ(CellCount(), 1u);
}

TEST_F(CellFormerTest, OnlyTheMetaGroupsLeaderTakesThemIn) {
  node_.replicas.leader = NodeId(2);
  Wait({"a", "b", "c"});
  Look(2 * CellFormer::kLooks);
  EXPECT_EQ(CellCount(), 1u);
}

}  // namespace
}  // namespace trireme
