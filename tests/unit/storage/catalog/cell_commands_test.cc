// Cells that come, are drained and go, as the catalogue has them.
#include "storage/catalog/cell_commands.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "storage/base/errors.h"
#include "storage/catalog/cell_use.h"
#include "tests/unit/storage/state/state_fixture.h"
#include "tests/unit/storage/state/test_time.h"

namespace trireme {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// The groups 1 and 2 are of the first cell, 3 and 4 of the second.
class CellCommandsTest : public ::testing::Test {
 protected:
  CellCommandsTest() {
    v1::Command command;
    v1::AddGroupsCommand& add = *command.mutable_add_groups();
    add.set_before(3);
    add.set_after(5);
    for (uint32_t node = 4; node <= 6; ++node) {
      v1::GroupFounder& founder = *add.add_founders();
      founder.set_node(node);
      founder.set_incarnation(100 + node);
      founder.set_zone("zone-" + std::to_string(node - 3));
      founder.set_peer_address("10.0.0." + std::to_string(node) + ":7421");
    }
    EXPECT_OK(Do(command));
  }

  const Catalog& catalog() { return replica_.state().catalog(); }
  std::shared_ptr<const Stream> stream() { return catalog().Find("s"); }
  absl::Status Do(const v1::Command& command, int64_t later_ms = 5'000) {
    return replica_.Command(0, command, kStart + later_ms).status;
  }
  absl::Status SetState(uint32_t cell, CellState state) {
    v1::Command command;
    command.mutable_set_cell_state()->set_cell(cell);
    command.mutable_set_cell_state()->set_state(static_cast<uint32_t>(state));
    return Do(command);
  }
  absl::Status Move(uint32_t shard, uint32_t group) {
    v1::Command command;
    command.mutable_move_shards()->set_stream_id(1);
    v1::ShardMove& move = *command.mutable_move_shards()->add_moves();
    move.set_shard(shard);
    move.set_group(group);
    return Do(command);
  }
  absl::Status CompleteMove(uint32_t shard) {
    v1::Command command;
    command.mutable_complete_reshards()->set_stream_id(1);
    v1::ShardEnd& end = *command.mutable_complete_reshards()->add_ends();
    end.set_shard(shard);
    end.set_end_counter(MakeCounter(70, 0));
    end.set_log(stream()->shards[shard].moved_log.value());
    end.set_opened_index(20);
    return Do(command);
  }
  void MakeActiveStream(uint32_t shards) {
    EXPECT_OK(Do(CreateStream("s", shards)));
    v1::Command activate;
    activate.mutable_activate_stream()->set_stream_id(1);
    EXPECT_OK(Do(activate));
  }

  Replica replica_;
};

TEST_F(CellCommandsTest, GroupsBelongToTheNodesThatCameWithThem) {
  const Cells cells = catalog().cells();
  EXPECT_THAT(cells.all(),
              ElementsAre(ElementsAre(NodeId(1), NodeId(2), NodeId(3)),
                          ElementsAre(NodeId(4), NodeId(5), NodeId(6))));
  EXPECT_EQ(cells.CellOf(GroupId(2)), 0u);
  EXPECT_EQ(cells.CellOf(GroupId(3)), 1u);
  EXPECT_EQ(cells.CellOf(NodeId(5)), 1u);
  EXPECT_EQ(cells.CellOf(NodeId(7)), std::nullopt);
  EXPECT_EQ(cells.AnyGroupOf(0), GroupId(2));
  EXPECT_EQ(cells.AnyGroupOf(1), GroupId(4));
  EXPECT_THAT(cells.NodesOf(GroupId(5)), IsEmpty());
}

TEST_F(CellCommandsTest, ADrainedCellGetsNoShards) {
  ASSERT_OK(SetState(2, CellState::kDrained));
  MakeActiveStream(4);
  for (const Shard& shard : stream()->shards)
    EXPECT_LE(shard.group.value(), 2u);
  const absl::Status refused = Move(0, 3);
  EXPECT_EQ(ReasonOf(refused), ErrorReason::kResourceInUse);
  EXPECT_THAT(refused.message(), HasSubstr("drained"));
  ASSERT_OK(replica_.state().Flush());
  replica_.Crash();  // It is in the row.
  EXPECT_TRUE(catalog().cells().IsDrained(GroupId(3)));

  ASSERT_OK(SetState(2, CellState::kServes));
  EXPECT_OK(Move(0, 3));
}

TEST_F(CellCommandsTest, ACellGoesWhenNothingNeedsIt) {
  MakeActiveStream(4);
  EXPECT_THAT(
      SetState(2, CellState::kRemoved).message(),
      HasSubstr("cell 2 still has 2 open shards; drain the cell first"));
  ASSERT_OK(SetState(2, CellState::kDrained));
  for (const uint32_t shard : {2, 3}) {
    ASSERT_EQ(stream()->shards[shard].group, GroupId(shard + 1));
    ASSERT_OK(Move(shard, 1));
    ASSERT_OK(CompleteMove(shard));
  }
  const CellUse use = UseOfCells(catalog())[1];
  EXPECT_EQ(use.open_shards, 0u);
  EXPECT_EQ(use.closed_logs, 2u);
  EXPECT_EQ(use.closed_until,
            absl::FromUnixMillis(kStart) + absl::Seconds(5) + absl::Hours(24));
  EXPECT_THAT(
      SetState(2, CellState::kRemoved).message(),
      HasSubstr("cell 2 still has records, which are retained until 20"));

  v1::Command forget;
  forget.mutable_forget_shards()->set_stream_id(1);
  forget.mutable_forget_shards()->add_shards(2);
  forget.mutable_forget_shards()->add_shards(3);
  ASSERT_OK(Do(forget, 25 * kHour));
  EXPECT_THAT(SetState(2, CellState::kRemoved).message(),
              HasSubstr("cell 2 is still deleting the data of expired shards"));
  v1::Command done;
  done.mutable_complete_forget()->set_stream_id(1);
  done.mutable_complete_forget()->add_shards(2);
  done.mutable_complete_forget()->add_shards(3);
  ASSERT_OK(Do(done, 25 * kHour));
  ASSERT_OK(SetState(2, CellState::kRemoved));
  EXPECT_OK(SetState(2, CellState::kRemoved));  // Come again.
  EXPECT_THAT(catalog().cells().Joined(), IsEmpty());
  EXPECT_THAT(catalog().cells().NodesOf(GroupId(3)), IsEmpty());
  EXPECT_EQ(catalog().group_count(), 5u);
  EXPECT_THAT(SetState(2, CellState::kServes).message(),
              HasSubstr("cell 2 has been removed"));
}

TEST_F(CellCommandsTest, TheFirstCellMayTakeItsGroupsOver) {
  MakeActiveStream(4);
  EXPECT_THAT(
      SetState(2, CellState::kGone).message(),
      HasSubstr("cell 2 has not started to hand over its replication groups"));
  ASSERT_OK(SetState(2, CellState::kLeaves));
  EXPECT_TRUE(catalog().cells().IsLeaving(GroupId(3)));
  EXPECT_FALSE(catalog().cells().IsDrained(GroupId(3)));
  EXPECT_EQ(catalog().cells().NodesOf(GroupId(3)).size(), 6u);
  EXPECT_EQ(catalog().cells().NodesOf(GroupId(2)).size(), 3u);
  for (const CellState state :
       {CellState::kServes, CellState::kDrained, CellState::kRemoved}) {
    EXPECT_THAT(SetState(2, state).message(),
                HasSubstr("cell 2 is handing over its replication groups"));
  }
  ASSERT_OK(SetState(2, CellState::kGone));
  const Cells cells = catalog().cells();
  EXPECT_EQ(cells.NodesOf(GroupId(3)), cells.all()[0]);
  EXPECT_EQ(cells.CellOf(GroupId(3)), 0u);
  EXPECT_THAT(cells.Joined(), IsEmpty());
  EXPECT_THAT(SetState(2, CellState::kLeaves).message(),
              HasSubstr("cell 2 has been removed"));
}

TEST_F(CellCommandsTest, TheFirstStaysAndOthersMustBeThere) {
  EXPECT_THAT(SetState(1, CellState::kDrained).message(),
              HasSubstr("cell 1 cannot be drained or removed, because it hosts "
                        "the meta group"));
  for (const uint32_t cell : {0, 3}) {
    const absl::Status refused = SetState(cell, CellState::kDrained);
    EXPECT_EQ(ReasonOf(refused), ErrorReason::kResourceNotFound);
    EXPECT_THAT(refused.message(), HasSubstr("the highest cell number is 2"));
  }
}

}  // namespace
}  // namespace trireme
