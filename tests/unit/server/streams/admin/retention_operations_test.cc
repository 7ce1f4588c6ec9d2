#include "server/streams/admin/retention_operations.h"

#include "gmock/gmock.h"
#include "server/base/api/shard_lineage.h"
#include "storage/catalog/catalog_tables.h"
#include "tests/unit/server/broker/broker_fixture.h"
#include "tests/unit/server/streams/reading/subscription_sink.h"

namespace trireme {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class RetentionOperationsTest : public ::testing::Test {
 protected:
  RetentionOperationsTest() { node_.CreateActive("s", 2); }

  using Operation = decltype(&RetentionOperations::Increase);
  absl::Status Change(Operation operation, int hours,
                      const std::string& stream = "s") {
    const auto pending = TestNode::Begin((node_.broker.retention().*operation)(
        {{stream}, hours}, node_.Context()));
    // Not the life cycle, which runs by timers.
    while (node_.read_pool.RunOne()) {
    }
    return pending.value->value_or(absl::InternalError("not answered"));
  }
  absl::Status Increase(int hours, const std::string& stream = "s") {
    return Change(&RetentionOperations::Increase, hours, stream);
  }
  absl::Status Decrease(int hours) {
    return Change(&RetentionOperations::Decrease, hours);
  }
  StreamPtr Found() {
    return node_.replica.state().catalog().Find(absl::string_view("s"));
  }
  std::vector<std::string> ReadFromHorizon() {
    const auto iterator = node_.Iterator("s", "shardId-000000000000",
                                         ShardIteratorType::kTrimHorizon);
    EXPECT_OK(iterator);
    const auto got = node_.Get(*iterator);
    EXPECT_OK(got);
    return got.ok() ? DataOf(got->records) : std::vector<std::string>();
  }

  TestNode node_;
};

TEST_F(RetentionOperationsTest, ARaiseIsUpdatingUntilTheShardsKnow) {
  ASSERT_OK(Increase(100));
  EXPECT_EQ(Found()->status, StreamStatus::kUpdating);
  EXPECT_EQ(Found()->retention_hours(), 24u);
  EXPECT_THAT(std::string(Increase(200).message()), HasSubstr("UPDATING"));
  node_.Settle();
  EXPECT_EQ(Found()->status, StreamStatus::kActive);
  EXPECT_EQ(Found()->retention_hours(), 100u);
  // The same again is no change.
  ASSERT_OK(Increase(100));
  EXPECT_EQ(Found()->status, StreamStatus::kActive);
  ASSERT_OK(Decrease(100));
  EXPECT_EQ(Found()->status, StreamStatus::kActive);
}

TEST_F(RetentionOperationsTest, ADecreaseCountsAtOnce) {
  ASSERT_OK(Increase(100));
  node_.Settle();
  ASSERT_OK(node_.Put("s", "a", "old"));
  node_.Advance(absl::Hours(30));
  ASSERT_THAT(ReadFromHorizon(), ElementsAre("old"));
  ASSERT_OK(Decrease(24));
  EXPECT_EQ(Found()->status, StreamStatus::kUpdating);
  EXPECT_THAT(ReadFromHorizon(), IsEmpty());
  node_.Settle();
  EXPECT_EQ(Found()->status, StreamStatus::kActive);
}

TEST_F(RetentionOperationsTest, WhatHadExpiredDoesNotComeBack) {
  ASSERT_OK(node_.Put("s", "a", "expired"));
  node_.Advance(absl::Hours(20));
  ASSERT_OK(node_.Put("s", "a", "young"));
  node_.Advance(absl::Hours(5));
  ASSERT_THAT(ReadFromHorizon(), ElementsAre("young"));
  ASSERT_OK(Increase(8760));
  node_.Settle();
  EXPECT_THAT(ReadFromHorizon(), ElementsAre("young"));
  node_.Advance(absl::Hours(1000));
  EXPECT_THAT(ReadFromHorizon(), ElementsAre("young"));
}

TEST_F(RetentionOperationsTest, ANewMetaLeaderFinishesTheChange) {
  node_.replicas.leader = NodeId(2);
  ASSERT_OK(Increase(48));
  node_.lifecycle.RunOnce();
  node_.Settle();
  EXPECT_EQ(Found()->status, StreamStatus::kUpdating);
  node_.replicas.leader = NodeId(1);
  node_.lifecycle.RunOnce();
  node_.Settle();
  EXPECT_EQ(Found()->status, StreamStatus::kActive);
  EXPECT_EQ(Found()->retention_hours(), 48u);
}

TEST_F(RetentionOperationsTest, WrongPeriodsAreRefused) {
  const auto refused = [](const absl::Status& status, const char* words) {
    EXPECT_EQ(ReasonOf(status), ErrorReason::kInvalidArgument);
    EXPECT_THAT(std::string(status.message()), HasSubstr(words));
  };
  refused(Increase(23),
          "Minimum allowed retention period is 24 hours. Requested retention "
          "period (23 hours) is too short.");
  refused(Decrease(8761),
          "Maximum allowed retention period is 8760 hours. Requested retention "
          "period (8761 hours) is too long.");
  ASSERT_OK(Increase(48));
  node_.Settle();
  refused(Increase(24),
          "Requested retention period (24 hours) for stream s can not be "
          "shorter than existing retention period (48 hours). Use "
          "DecreaseRetentionPeriod API.");
  refused(Decrease(72),
          "Requested retention period (72 hours) for stream s can not be "
          "longer than existing retention period (48 hours). Use "
          "IncreaseRetentionPeriod API.");
  absl::Status unknown = Increase(48, "none");
  EXPECT_EQ(ReasonOf(unknown), ErrorReason::kResourceNotFound);
}

TEST_F(RetentionOperationsTest, APeriodOfSecondsIsExactAndSurvivesARestart) {
  ASSERT_OK(node_.UpdateRetention({{"s"}, absl::Seconds(90)}));
  ASSERT_OK(node_.Put("s", "a", "brief"));
  node_.Advance(absl::Seconds(89));
  EXPECT_THAT(ReadFromHorizon(), ElementsAre("brief"));
  node_.Advance(absl::Seconds(2));
  EXPECT_THAT(ReadFromHorizon(), IsEmpty());
  EXPECT_EQ(Found()->retention_hours(), 1u);
  EXPECT_EQ(DecodeStream(EncodeStream(*Found())).value()->retention,
            absl::Seconds(90));
  ASSERT_OK(Increase(24));
  node_.Settle();
  EXPECT_EQ(Found()->retention, absl::Hours(24));
  EXPECT_THAT(ReadFromHorizon(), IsEmpty());
}

TEST_F(RetentionOperationsTest, WrongSettingsChangeNothing) {
  const auto error_of = [&](UpdateRetentionRequest request) {
    request.stream.name = "s";
    const absl::Status status = node_.UpdateRetention(request);
    EXPECT_EQ(ReasonOf(status), ErrorReason::kInvalidArgument);
    return std::string(status.message());
  };
  EXPECT_THAT(error_of({}), HasSubstr("changes nothing"));
  EXPECT_THAT(error_of({.period = absl::Seconds(59)}),
              HasSubstr("is 59 seconds; it must be from 60"));
  EXPECT_THAT(error_of({.period = absl::Hours(8761)}), HasSubstr("365 days"));
  EXPECT_THAT(error_of({.period = absl::Hours(1), .size_limit_bytes = 1000}),
              HasSubstr("is 1000 bytes; it must be from 1 MiB"));
  EXPECT_EQ(Found()->retention, absl::Hours(24));
}

TEST_F(RetentionOperationsTest,
       ATrimRemovesOnlyEarlierRecordsAndNeverGoesBack) {
  const absl::Time start = node_.clock.WallNow();
  for (const char* data : {"0", "1", "2"}) {
    ASSERT_OK(node_.Put("s", "a", data));
    node_.Advance(absl::Milliseconds(1));
  }
  ASSERT_OK(node_.Trim("s", start + absl::Milliseconds(1)));
  EXPECT_THAT(ReadFromHorizon(), ElementsAre("1", "2"));
  ASSERT_OK(node_.Trim("s", start - absl::Hours(1)));
  ASSERT_OK(Increase(100));
  node_.Settle();
  EXPECT_THAT(ReadFromHorizon(), ElementsAre("1", "2"));
}

TEST_F(RetentionOperationsTest, ATrimNeverHidesARecordThatIsPutAfterIt) {
  const absl::Time now = node_.clock.WallNow();
  EXPECT_EQ(ReasonOf(node_.Trim("s", now + absl::Hours(1)).status()),
            ErrorReason::kInvalidArgument);
  EXPECT_EQ(node_.Trim("s", now + absl::Seconds(20)).value(), now);
  // The groups' leaders have a slower clock than the node that is asked.
  node_.Advance(absl::Seconds(10));
  node_.replicas.when_applied = [&] {
    node_.clock.JumpWall(-absl::Seconds(1));
  };
  const absl::StatusOr<absl::Time> trimmed =
      node_.Trim("s", node_.clock.WallNow());
  EXPECT_EQ(trimmed.value(), now + absl::Seconds(9));
}

TEST_F(RetentionOperationsTest, ATrimFailsIfAGroupCannotBeReached) {
  ASSERT_OK(node_.Put("s", "a", "stays"));
  node_.Advance(absl::Seconds(1));
  node_.replicas.refuse_with = {MakeError(ErrorReason::kNoLeader, "no leader")};
  EXPECT_EQ(ReasonOf(node_.Trim("s", node_.clock.WallNow()).status()),
            ErrorReason::kNoLeader);
  EXPECT_THAT(ReadFromHorizon(), ElementsAre("stays"));
}

// The records "0" to "3" are a second apart, with other entries between them.
class SkippedRecordsTest : public RetentionOperationsTest {
 protected:
  SkippedRecordsTest() {
    node_.FinishUpgrade();
    node_.CreateActive("other", 2);
    for (const char* data : {"0", "1", "2", "3"}) {
      numbers_.push_back(node_.Put("s", "a", data)->sequence_number.ToString());
      for (const char* key : {"a", "b", "c"})
        EXPECT_OK(node_.Put("other", key, "x"));
      node_.Advance(absl::Seconds(1));
    }
  }

  bool Skips(ShardIteratorType type, const std::string& number = "",
             std::optional<absl::Time> time = std::nullopt) {
    const std::string iterator =
        node_.Iterator("s", "0", type, number, time).value();
    return node_.Get(iterator).value().skipped_expired;
  }
  bool SkipsAfter(size_t record) {
    return Skips(ShardIteratorType::kAfterSequenceNumber, numbers_[record]);
  }
  SubscriptionEvent FirstEvent(const StartingPosition& from,
                               absl::string_view stream = "s") {
    Sink sink;
    const auto subscription = node_.broker.subscriptions().Subscribe(
        {{stream, ""}, "0", from}, &sink, node_.Context());
    node_.Settle();
    sink.writing = false;
    subscription.value()->OnWritten(false);
    node_.Settle();
    return std::move(sink.events.at(0));
  }

  const absl::Time start_ = node_.clock.WallNow();
  std::vector<std::string> numbers_;
};

TEST_F(SkippedRecordsTest, OnlyAReaderThatMissesARecordIsTold) {
  EXPECT_FALSE(SkipsAfter(0));
  ASSERT_OK(node_.Trim("s", start_ + absl::Seconds(2)));
  EXPECT_TRUE(SkipsAfter(0));
  EXPECT_TRUE(Skips(ShardIteratorType::kAtSequenceNumber, numbers_[1]));
  EXPECT_FALSE(SkipsAfter(1));
  EXPECT_FALSE(Skips(kTrimHorizon));
  EXPECT_FALSE(Skips(ShardIteratorType::kAfterSequenceNumber,
                     StartingSequenceNumber(Found()->shards[0])));
  EXPECT_FALSE(Skips(ShardIteratorType::kAtTimestamp, "", start_));
  EXPECT_EQ(node_.broker.traffic().Read().streams.at(Found()->id).out.skips,
            2u);
}

TEST_F(SkippedRecordsTest, AReaderIsToldOnceAfterAllHasExpired) {
  node_.Advance(absl::Hours(30));
  ASSERT_OK(node_.replica.state().expiry().DropExpired(
      absl::ToUnixMillis(node_.clock.WallNow())));
  EXPECT_FALSE(SkipsAfter(3));
  const auto first = node_.Get(*node_.Iterator(
      "s", "0", ShardIteratorType::kAfterSequenceNumber, numbers_[2]));
  EXPECT_TRUE(first.value().skipped_expired);
  ASSERT_OK(node_.Put("s", "a", "new"));
  const auto second = node_.Get(first->next_shard_iterator);
  EXPECT_THAT(DataOf(second.value().records), ElementsAre("new"));
  EXPECT_FALSE(second->skipped_expired);
  EXPECT_TRUE(SkipsAfter(2));
}

TEST_F(SkippedRecordsTest, ASubscriberIsToldToo) {
  ASSERT_OK(node_.Trim("s", start_ + absl::Seconds(2)));
  const SubscriptionEvent event =
      FirstEvent({ShardIteratorType::kAfterSequenceNumber, numbers_[0]});
  EXPECT_TRUE(event.skipped_expired);
  EXPECT_THAT(DataOf(event), ElementsAre("2", "3"));
}

TEST_F(SkippedRecordsTest, TheRecordOfACheckpointIsNotMissed) {
  constexpr ShardIteratorType kAt = ShardIteratorType::kAtSequenceNumber;
  ASSERT_OK(node_.Trim("s", start_ + absl::Seconds(2)));
  for (const size_t record : {0U, 1U, 2U}) {
    const auto read = node_.Get(*node_.Iterator(
        "s", "0", kAt, numbers_[record], std::nullopt, /*is_checkpoint=*/true));
    EXPECT_THAT(DataOf(read.value().records), ElementsAre("2", "3"));
    EXPECT_EQ(read->skipped_expired, record == 0);
    const SubscriptionEvent event = FirstEvent(
        {kAt, numbers_[record], std::nullopt, /*is_checkpoint=*/true});
    EXPECT_THAT(DataOf(event), ElementsAre("2", "3"));
    EXPECT_EQ(event.skipped_expired, record == 0);
  }
  EXPECT_EQ(node_.broker.traffic().Read().streams.at(Found()->id).out.skips,
            2U);
}

TEST_F(SkippedRecordsTest, ASubscriberThatLeftAnEmptyShardIsTold) {
  node_.CreateActive("new", 1);
  const std::string left =
      FirstEvent({kTrimHorizon}, "new").continuation_sequence_number;
  ASSERT_OK(node_.Put("new", "a", "trimmed"));
  node_.Advance(absl::Seconds(1));
  ASSERT_OK(node_.Trim("new", node_.clock.WallNow()));
  EXPECT_TRUE(FirstEvent({ShardIteratorType::kAfterSequenceNumber, left}, "new")
                  .skipped_expired);
}

TEST_F(SkippedRecordsTest, AReaderThatBeganInAnEmptyShardIsTold) {
  node_.CreateActive("new", 1);
  const std::string latest =
      *node_.Iterator("new", "0", ShardIteratorType::kLatest);
  const std::string polled =
      node_.Get(*node_.Iterator("new", "0", kTrimHorizon))->next_shard_iterator;
  ASSERT_OK(node_.Put("new", "a", "trimmed"));
  node_.Advance(absl::Seconds(1));
  EXPECT_FALSE(node_.Get(latest)->skipped_expired);
  ASSERT_OK(node_.Trim("new", node_.clock.WallNow()));
  ASSERT_OK(node_.Put("new", "a", "kept"));
  for (const std::string& iterator : {latest, polled}) {
    const auto read = node_.Get(iterator);
    EXPECT_THAT(DataOf(read.value().records), ElementsAre("kept"));
    EXPECT_TRUE(read->skipped_expired);
  }
}

}  // namespace
}  // namespace trireme
