#include "storage/consumer_groups/lease_lineage.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "storage/base/errors.h"
#include "storage/consumer_groups/consumer_group_rows.h"
#include "tests/unit/storage/consumer_groups/commands_fixture.h"

namespace trireme {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class ResetLeaseTest : public GroupCommandsTest {
 protected:
  absl::Status Reset(uint32_t shard, const LeasePosition& position,
                     bool include_children = false) {
    v1::GroupCommand command;
    v1::ResetLeaseCommand& reset = *command.mutable_reset_lease();
    *reset.mutable_group() = Ref();
    reset.set_shard(shard);
    EncodePosition(position, reset.mutable_checkpoint());
    reset.set_include_children(include_children);
    const ConsumerGroupsDecision decision = Do(command);
    EXPECT_TRUE(reply_.ParseFromString(decision.reply));
    return decision.status;
  }
  // A worker joins, checkpoints the shard, and leaves.
  void Process(uint32_t shard, const LeasePosition& position) {
    const auto worker = Join("w");
    ASSERT_OK(worker);
    Assign(shard, *worker);
    ASSERT_EQ(Checkpoint(shard, *worker, position), Outcomes::OUTCOME_DONE);
    ASSERT_OK(Remove(*worker));
  }
  void CreateGroup(const LeasePosition& from = {}) {
    ASSERT_OK(Remove(Join("w", from).value()));
  }
  static LeasePosition AtSecond(uint64_t second) {
    return {LeasePositionKind::kAtTimestamp,
            static_cast<int64_t>(second) * 1000};
  }

  v1::ResetLeaseReply reply_;
};

TEST_F(ResetLeaseTest, OnlyTheNamedShardChanges) {
  AddShard();
  AddShard();
  const auto worker = Join("w");
  for (const uint32_t shard : {0u, 1u}) {
    Assign(shard, *worker);
    Checkpoint(shard, *worker, At(5));
    Checkpoint(shard, *worker, At(7), std::nullopt, "state");
  }
  ASSERT_OK(Remove(*worker));
  const Lease other = LeaseOf(1);
  ASSERT_TRUE(other.pending.has_value());
  ASSERT_OK(Reset(0, At(2, 3)));
  EXPECT_EQ(LeaseOf(0).checkpoint, At(2, 3));
  EXPECT_FALSE(LeaseOf(0).pending.has_value());
  EXPECT_EQ(ParsePosition(reply_.previous()), At(5));
  EXPECT_EQ(LeaseOf(1), other);
}

TEST_F(ResetLeaseTest, AGroupWithWorkersIsNotReset) {
  AddShard();
  Process(0, At(5));
  ASSERT_OK(Join("w"));
  EXPECT_EQ(ReasonOf(Reset(0, At(2))), ErrorReason::kResourceInUse);
  EXPECT_EQ(LeaseOf(0).checkpoint, At(5));
}

TEST_F(ResetLeaseTest, ALateCheckpointDoesNotUndoAReset) {
  AddShard();
  const auto old = Join("w");
  Assign(0, *old);
  const uint64_t counter = LeaseOf(0).counter;
  AddShard({0});
  ASSERT_OK(Remove(*old));
  ASSERT_OK(Reset(0, At(2)));
  EXPECT_EQ(Checkpoint(0, *old, At(8), counter), Outcomes::OUTCOME_LEASE_LOST);
  EXPECT_EQ(Checkpoint(0, *old, kEnd, counter), Outcomes::OUTCOME_LEASE_LOST);
  EXPECT_EQ(LeaseOf(0).checkpoint, At(2));
}

TEST_F(ResetLeaseTest, InvalidShardsAndPositionsChangeNothing) {
  AddShard();
  Process(0, At(5));
  const ConsumerGroup before = group();
  EXPECT_EQ(ReasonOf(Reset(1, {})), ErrorReason::kResourceNotFound);
  EXPECT_EQ(ReasonOf(Reset(0, kEnd)), ErrorReason::kInvalidArgument);
  EXPECT_EQ(ReasonOf(Reset(0, kLatest)), ErrorReason::kInvalidArgument);
  EXPECT_EQ(ReasonOf(Reset(0, {static_cast<LeasePositionKind>(9)})),
            ErrorReason::kInvalidArgument);
  stream_.status = StreamStatus::kDeleting;
  Publish();
  EXPECT_EQ(ReasonOf(Reset(0, {})), ErrorReason::kResourceNotFound);
  EXPECT_EQ(group(), before);
}

TEST_F(ResetLeaseTest, AChildCannotBeResetUntilAllItsParentsAreFinished) {
  AddShard();
  AddShard();
  AddShard({0, 1});
  CreateGroup();
  ASSERT_OK(Reset(0, kEnd));
  EXPECT_THAT(std::string(Reset(2, At(1)).message()),
              HasSubstr("has not finished the shard's parents"));
  EXPECT_THAT(ToRead(), ElementsAre(1));
  ASSERT_OK(Reset(1, kEnd));
  EXPECT_THAT(ToRead(), ElementsAre(2));
  EXPECT_EQ(LeaseOf(2).checkpoint, LeasePosition());
  EXPECT_OK(Reset(2, At(1)));
}

TEST_F(ResetLeaseTest, RewindingAFinishedShardReplaysItsDescendants) {
  AddShard();        // 0
  AddShard();        // 1
  AddShard({0});     // 2
  AddShard({0});     // 3
  AddShard({3, 1});  // 4
  AddShard();        // 5
  for (const uint32_t shard : {0u, 1u, 3u}) Process(shard, kEnd);
  for (const uint32_t shard : {2u, 4u, 5u}) Process(shard, At(5));
  const ConsumerGroup before = group();
  EXPECT_THAT(std::string(Reset(0, At(2)).message()),
              HasSubstr("--include-children"));
  EXPECT_EQ(group(), before);

  ASSERT_OK(Reset(0, At(2), /*include_children=*/true));
  EXPECT_THAT(reply_.children(), ElementsAre(2, 3, 4));
  EXPECT_THAT(Leased(), ElementsAre(0, 1, 5));
  EXPECT_EQ(LeaseOf(5).checkpoint, At(5));
  Process(0, kEnd);
  EXPECT_THAT(ToRead(), ElementsAre(2, 3, 5));
  Process(3, kEnd);
  EXPECT_THAT(ToRead(), ElementsAre(2, 4, 5));
  EXPECT_EQ(LeaseOf(4).checkpoint, LeasePosition());
}

TEST_F(ResetLeaseTest, ATimeAfterAShardClosedLeavesItsChildrenAlone) {
  AddShard();
  AddShard({0});
  Process(0, kEnd);
  Process(1, At(5));
  ASSERT_OK(Reset(0, AtSecond(kCreated + 100), /*include_children=*/true));
  EXPECT_EQ(ParsePosition(reply_.checkpoint()), kEnd);
  EXPECT_THAT(reply_.children(), IsEmpty());
  EXPECT_THAT(ToRead(), ElementsAre(1));
  EXPECT_EQ(LeaseOf(1).checkpoint, At(5));
}

TEST_F(ResetLeaseTest, ChildrenOfARewoundShardIgnoreTheGroupsStartTime) {
  AddShard();
  AddShard({0});
  AddShard();
  CreateGroup(AtSecond(kCreated + 100));
  const Lease other = LeaseOf(2);
  ASSERT_EQ(other.checkpoint, AtSecond(kCreated + 100));
  ASSERT_OK(Reset(0, {}, /*include_children=*/true));
  EXPECT_THAT(Leased(), ElementsAre(0, 2));
  EXPECT_EQ(group().name, "g");
  EXPECT_EQ(LeaseOf(2), other);
  Process(0, kEnd);
  EXPECT_THAT(ToRead(), ElementsAre(1, 2));
  EXPECT_EQ(LeaseOf(1).checkpoint, LeasePosition());
}

TEST_F(ResetLeaseTest, TheGroupKeepsAStartTimeThatSkipsNothing) {
  AddShard();
  AddShard();
  now_s_ = kCreated + 200;
  AddShard({0});
  CreateGroup(AtSecond(kCreated + 100));
  ASSERT_OK(Reset(0, {}));
  ASSERT_OK(Reset(1, {}));
  EXPECT_EQ(group().settings.from, AtSecond(kCreated + 100));
}

// A group of release 0.3, whose shard is split and expires after the upgrade.
class ExpiredParentTest : public GroupCommandsTest {
 protected:
  Counter StartOfChildForGroupAt(const LeasePosition& from) {
    AddShard();
    EXPECT_OK(Join("w", from));
    AccountSettings account = catalog_.account();
    account.format_level = kExpectedStartFormatLevel;
    catalog_.PutAccount(account);
    stream_.shards[0].records_end = MakeCounter(8, 0);
    AddShard({0});
    Forget({0});
    return LeaseOf(1).checkpoint.counter;
  }
};

TEST_F(ExpiredParentTest, AGroupAtTheOldestRecordHasMissedItsRecords) {
  EXPECT_EQ(StartOfChildForGroupAt({}), kAfterLostParent);
}

TEST_F(ExpiredParentTest, AGroupAtLatestExpectedNoneOfItsRecords) {
  EXPECT_EQ(StartOfChildForGroupAt(kLatest), kFirstPosition);
}

}  // namespace
}  // namespace trireme
