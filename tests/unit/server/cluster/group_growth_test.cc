#include "server/cluster/group_growth.h"

#include "gmock/gmock.h"
#include "tests/unit/server/broker/broker_fixture.h"

namespace trireme {
namespace {

using ::testing::HasSubstr;

class GroupGrowthTest : public ::testing::Test {
 protected:
  GroupGrowthTest() {
    for (KnownNode& known : node_.replicas.known)
      known.report.incarnation = 100 + known.report.node.value();
  }
  absl::StatusOr<uint32_t> Add(uint32_t count) {
    return node_.Run(node_.broker.group_growth().Add(count, node_.Context()));
  }
  absl::Status AddCellOf(const std::vector<uint32_t>& ids) {
    std::vector<WaitingNode>& waiting =
        node_.replicas.known[0].report.waiting_nodes;
    waiting.clear();
    for (const uint32_t id : ids) {
      const char* const zones[] = {"a", "b", "c"};
      waiting.push_back({NodeId(id), zones[(id - 1) % 3],
                         absl::StrCat("host-", id, ":7425"), 100 + id});
    }
    return node_.Run(node_.broker.group_growth().AddCell(1, node_.Context()))
        .status();
  }
  // The nodes of another cell are known by what they say of themselves.
  void HearOf(const std::vector<uint32_t>& ids) {
    for (const uint32_t id : ids) {
      KnownNode& node = node_.replicas.known.emplace_back();
      node.report.node = NodeId(id);
    }
  }
  absl::Status Remove(uint32_t cell) {
    return node_.Run(node_.broker.group_growth().SetCellState(
        cell, CellState::kRemoved, node_.Context()));
  }
  const Catalog& catalog() { return node_.replica.state().catalog(); }

  TestNode node_;
};

TEST_F(GroupGrowthTest, NewShardsArePlacedInAddedGroups) {
  node_.CreateActive("old", 2);
  const auto groups = Add(2);
  ASSERT_OK(groups);
  EXPECT_EQ(*groups, 4u);
  EXPECT_EQ(catalog().group_count(), 5u);
  const StreamPtr stream = node_.CreateActive("new", 2);
  EXPECT_EQ(stream->shards[0].group, GroupId(3));
  EXPECT_EQ(stream->shards[1].group, GroupId(4));
  ASSERT_OK(node_.Put("new", "k", "data"));

  // The store knows them, and who founded them.
  ASSERT_OK(node_.replica.state().Flush());
  node_.replica.Crash();
  const std::vector<AddedGroups> added =
      node_.replica.state().catalog().account().added_groups;
  ASSERT_EQ(added.size(), 1u);
  EXPECT_EQ(added[0].until, 5u);
  EXPECT_EQ(added[0].founders.at(NodeId(2)), 102u);
}

TEST_F(GroupGrowthTest, AllNodesMustBeThere) {
  node_.replicas.known[2].age = absl::Seconds(10);
  EXPECT_THAT(Add(1).status().message(), HasSubstr("node 3 is unreachable"));
  EXPECT_EQ(catalog().group_count(), 3u);
}

TEST_F(GroupGrowthTest, IdsOfRemovedNodesAreNotUsedAgain) {
  ASSERT_OK(AddCellOf({4, 5, 6}));
  HearOf({4, 5, 6});
  ASSERT_OK(Remove(2));
  const absl::Status refused = AddCellOf({4, 8, 9});
  EXPECT_EQ(ReasonOf(refused), ErrorReason::kResourceInUse);
  EXPECT_THAT(refused.message(), HasSubstr("no new node in zone a is waiting"));
  EXPECT_THAT(refused.message(), HasSubstr("node 4 was removed with its cell"));
  // They are not in the way of others.
  ASSERT_OK(AddCellOf({4, 7, 8, 9}));
  EXPECT_EQ(catalog().cells().all().size(), 3u);
}

TEST_F(GroupGrowthTest, ThereIsAnEnd) {
  EXPECT_EQ(ReasonOf(Add(0).status()), ErrorReason::kInvalidArgument);
  EXPECT_EQ(ReasonOf(Add(1'000).status()), ErrorReason::kInvalidArgument);
  ASSERT_OK(Add(250));
  const absl::Status refused = Add(10).status();
  EXPECT_EQ(ReasonOf(refused), ErrorReason::kLimitExceeded);
  EXPECT_THAT(refused.message(),
              HasSubstr("the current 252 and the limit of 256"));
}

}  // namespace
}  // namespace trireme
