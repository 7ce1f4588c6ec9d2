// Shards that go on in other groups, as the catalogue has them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "storage/base/errors.h"
#include "storage/catalog/catalog_tables.h"
#include "tests/unit/storage/state/state_fixture.h"
#include "tests/unit/storage/state/test_time.h"

namespace trireme {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class MoveCommandsTest : public ::testing::Test {
 protected:
  MoveCommandsTest() {
    replica_.Command(0, CreateStream("s", 2), kStart);
    v1::Command activate;
    activate.mutable_activate_stream()->set_stream_id(1);
    replica_.Command(0, activate, kStart);
  }

  std::shared_ptr<const Stream> stream() {
    return replica_.state().catalog().Find("s");
  }
  absl::Status Do(const v1::Command& command, int64_t later_ms = 5'000) {
    return replica_.Command(0, command, kStart + later_ms).status;
  }
  static v1::Command Move(uint32_t shard, uint32_t group) {
    v1::Command command;
    v1::MoveShardsCommand& moves = *command.mutable_move_shards();
    moves.set_stream_id(1);
    v1::ShardMove& move = *moves.add_moves();
    move.set_shard(shard);
    move.set_group(group);
    return command;
  }
  // The shard's newest log was sealed there; its next one opened by that entry.
  v1::Command Complete(uint32_t shard, Counter end, LogIndex opened) {
    v1::Command command;
    v1::CompleteReshardsCommand& complete =
        *command.mutable_complete_reshards();
    complete.set_stream_id(1);
    v1::ShardEnd& ended = *complete.add_ends();
    ended.set_shard(shard);
    ended.set_end_counter(end);
    ended.set_log(stream()->shards[shard].moved_log.value());
    ended.set_opened_index(opened);
    return command;
  }

  Replica replica_;
};

TEST_F(MoveCommandsTest, AMovedShardCountsOn) {
  ASSERT_EQ(stream()->shards[0].group, GroupId(1));
  ASSERT_OK(Do(Move(0, 2)));
  EXPECT_EQ(stream()->status, StreamStatus::kActive);
  EXPECT_EQ(stream()->shards[0].group, GroupId(1));
  replica_.state().Flush().IgnoreError();
  replica_.Crash();  // What is under way is in the row.

  const Counter end = MakeCounter(70, 0);
  ASSERT_OK(Do(Complete(0, end, 20)));
  const Shard& moved = stream()->shards[0];
  EXPECT_THAT(stream()->reshards, IsEmpty());
  EXPECT_EQ(moved.group, GroupId(2));
  EXPECT_FALSE(moved.end.has_value());
  const Extent newest = moved.NewestExtent();
  EXPECT_EQ(newest.InShard(MakeCounter(21, 3)), MakeCounter(71, 3));
  EXPECT_EQ(newest.InLog(MakeCounter(71, 3)), MakeCounter(21, 3));
  EXPECT_EQ(newest.InLog(MakeCounter(2, 0)), 0u);
  EXPECT_THAT(moved.earlier, ElementsAre(Extent{GroupId(1), ShardIndex(0), 0,
                                                end, kStart / 1000u + 5}));
  EXPECT_EQ(moved.ExtentAt(end - 1).group, GroupId(1));
  EXPECT_EQ(moved.ExtentAt(end).group, GroupId(2));
  EXPECT_EQ(stream()->open.size(), 2u);

  // A log that is ahead already needs no shift.
  ASSERT_OK(Do(Move(0, 1)));
  ASSERT_OK(Do(Complete(0, MakeCounter(90, 0), 5000)));
  EXPECT_EQ(stream()->shards[0].shift, 0u);
  EXPECT_EQ(stream()->shards[0].Extents().size(), 3u);
}

TEST_F(MoveCommandsTest, TheRowHasAllExtents) {
  ASSERT_OK(Do(Move(0, 2)));
  ASSERT_OK(Do(Complete(0, MakeCounter(70, 0), 20)));
  ASSERT_OK(Do(Move(0, 1)));
  ASSERT_OK(Do(Complete(0, MakeCounter(90, 0), 7)));
  const auto decoded = DecodeStream(EncodeStream(*stream()));
  ASSERT_OK(decoded);
  EXPECT_EQ((*decoded)->shards[0].Extents(), stream()->shards[0].Extents());
  EXPECT_EQ((*decoded)->moves_begun, stream()->moves_begun);
  for (const Shard& shard : stream()->shards) {
    for (const Extent& extent : shard.Extents())
      EXPECT_EQ(stream()->FindLog(extent.log)->index, shard.index);
  }
  EXPECT_EQ(stream()->FindLog(LogOfMove(9)), nullptr);
}

TEST_F(MoveCommandsTest, ALateEndOfAnEarlierMoveDoesNotEndTheNext) {
  ASSERT_OK(Do(Move(0, 2)));
  const v1::Command first = Complete(0, MakeCounter(70, 0), 20);
  ASSERT_OK(Do(first));
  ASSERT_OK(Do(Move(0, 1)));
  ASSERT_OK(Do(first));
  EXPECT_EQ(stream()->reshards.size(), 1u);
  EXPECT_EQ(stream()->shards[0].earlier.size(), 1u);
}

TEST_F(MoveCommandsTest, OnlyWhatCanMoveDoes) {
  const auto refusal = [this](const v1::Command& command) {
    return std::string(Do(command).message());
  };
  EXPECT_THAT(refusal(Move(0, 1)),
              HasSubstr("is already in replication group 1"));
  EXPECT_THAT(refusal(Move(7, 1)), HasSubstr("does not exist"));
  EXPECT_THAT(refusal(Move(0, 0)),
              HasSubstr("to replication group 0; use a group from 1 to 2"));
  EXPECT_THAT(refusal(Move(0, 9)),
              HasSubstr("to replication group 9; use a group"));
  v1::Command twice = Move(0, 2);
  *twice.mutable_move_shards()->add_moves() = twice.move_shards().moves(0);
  EXPECT_THAT(refusal(twice), HasSubstr("shard 0 appears twice"));
  EXPECT_THAT(stream()->reshards, IsEmpty());
}

TEST_F(MoveCommandsTest, WhatSealsOrOpensShardsWaitsForMoves) {
  ASSERT_OK(Do(Move(0, 2)));
  v1::Command count;
  count.mutable_update_shard_count()->set_stream_id(1);
  count.mutable_update_shard_count()->set_target(4);
  v1::Command retention;
  retention.mutable_update_retention()->set_stream_id(1);
  retention.mutable_update_retention()->set_retention_hours(48);
  for (const v1::Command& command : {count, retention, Move(1, 1)})
    EXPECT_EQ(ReasonOf(Do(command)), ErrorReason::kResourceInUse);
  v1::Command tag;
  tag.mutable_tag_stream()->set_stream_id(1);
  tag.mutable_tag_stream()->add_add()->set_key("team");
  EXPECT_OK(Do(tag));
  EXPECT_EQ(stream()->reshards.size(), 1u);
}

TEST_F(MoveCommandsTest, ExpiredExtentsAreForgottenFirst) {
  ASSERT_OK(Do(Move(0, 2)));
  ASSERT_OK(Do(Complete(0, MakeCounter(70, 0), 20)));
  v1::Command forget;
  forget.mutable_forget_shards()->set_stream_id(1);
  forget.mutable_forget_shards()->add_shards(0);
  ASSERT_OK(Do(forget));
  EXPECT_THAT(stream()->forgotten, IsEmpty());
  ASSERT_OK(Do(forget, 25 * kHour));
  ASSERT_EQ(stream()->forgotten.size(), 1u);
  EXPECT_EQ(stream()->forgotten[0].group, GroupId(1));
  EXPECT_THAT(stream()->shards[0].earlier, IsEmpty());
  EXPECT_EQ(stream()->shards[0].group, GroupId(2));

  v1::Command done;
  done.mutable_complete_forget()->set_stream_id(1);
  done.mutable_complete_forget()->add_shards(0);
  ASSERT_OK(Do(done, 25 * kHour));
  EXPECT_THAT(stream()->forgotten, IsEmpty());
  EXPECT_EQ(stream()->shards.size(), 2u);
}

TEST_F(MoveCommandsTest, AnExtentWithoutRecordsIsForgottenAtOnce) {
  ASSERT_OK(Do(Move(0, 2)));
  v1::Command complete = Complete(0, MakeCounter(70, 0), 20);
  complete.mutable_complete_reshards()->mutable_ends(0)->set_without_records(
      true);
  ASSERT_OK(Do(complete));
  v1::Command forget;
  forget.mutable_forget_shards()->set_stream_id(1);
  forget.mutable_forget_shards()->add_shards(0);
  ASSERT_OK(Do(forget));
  ASSERT_EQ(stream()->forgotten.size(), 1u);
  EXPECT_THAT(stream()->shards[0].earlier, IsEmpty());
}

// Replicas of version 0.1 decide the same.
TEST_F(MoveCommandsTest, AShardThatNeverMovedIsForgottenWhole) {
  v1::Command merge;
  merge.mutable_merge_shards()->set_stream_id(1);
  merge.mutable_merge_shards()->set_adjacent_shard(1);
  ASSERT_OK(Do(merge));
  v1::Command complete = Complete(0, MakeCounter(70, 0), 0);
  *complete.mutable_complete_reshards()->add_ends() =
      Complete(1, MakeCounter(80, 0), 0).complete_reshards().ends(0);
  ASSERT_OK(Do(complete));
  const Shard closed = stream()->shards[0];
  v1::Command forget;
  forget.mutable_forget_shards()->set_stream_id(1);
  forget.mutable_forget_shards()->add_shards(0);
  ASSERT_OK(Do(forget, 25 * kHour));
  ASSERT_EQ(stream()->forgotten.size(), 1u);
  EXPECT_EQ(stream()->forgotten[0].range, closed.range);
  EXPECT_EQ(stream()->forgotten[0].end, closed.end);
}

}  // namespace
}  // namespace trireme
