#include "server/streams/consumers/consumer_group_operations.h"

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "server/cluster/inspection/inspection.h"
#include "server/streams/leader/lease_assigner.h"
#include "storage/consumer_groups/consumer_group_commands.h"
#include "storage/consumer_groups/consumer_group_rows.h"
#include "tests/unit/server/broker/broker_fixture.h"

namespace trireme {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

constexpr char kShard0[] = "shardId-000000000000";
constexpr char kShard1[] = "shardId-000000000001";
constexpr char kHalf[] = "170141183460469231731687303715884105728";

class ConsumerGroupOperationsTest : public ::testing::Test {
 protected:
  ConsumerGroupOperationsTest()
      : assigner_(&node_.replica.state().leases(), &node_.replicas,
                  &node_.timers, &node_.clock) {
    node_.CreateActive("s", 1);
    assigner_.Start();
  }

  ConsumerGroupOperations& groups() { return node_.broker.consumer_groups(); }
  absl::StatusOr<JoinedGroup> Join(const std::string& worker,
                                   JoinGroupRequest request = {}) {
    if (request.stream.name.empty()) request.stream.name = "s";
    if (request.group_name.empty()) request.group_name = "g";
    request.worker_id = worker;
    return node_.Run(groups().Join(request, node_.Context()));
  }
  // Joins, and waits until leases are assigned.
  WorkerHandle Start(const std::string& worker) {
    const auto joined = Join(worker);
    EXPECT_OK(joined);
    node_.Advance(absl::Milliseconds(250));
    return joined->worker;
  }
  absl::StatusOr<WorkerLeases> Heartbeat(const WorkerHandle& worker,
                                         std::vector<LeaseRef> leases = {},
                                         const std::string& worker_id = "") {
    const auto answer = node_.Begin(
        groups().Heartbeat({worker, worker_id, leases}, node_.Context()));
    node_.Advance(absl::Milliseconds(50));
    return node_.Take(answer);
  }
  uint64_t CounterOf(const WorkerHandle& worker) {
    return Heartbeat(worker)->leases.at(0).lease->counter;
  }
  absl::Status Checkpoint(const WorkerHandle& worker, uint64_t counter,
                          const std::string& number,
                          const std::string& shard = kShard0) {
    ShardCheckpoint checkpoint;
    checkpoint.lease = {shard, counter, {}};
    checkpoint.position = {number.empty(), number, 0};
    const auto results =
        node_.Run(groups().Checkpoint(worker, {checkpoint}, node_.Context()));
    return results.ok() ? results->at(0) : results.status();
  }
  absl::StatusOr<DescribeGroupResponse> Describe(int max_results = 0,
                                                 std::string token = "",
                                                 std::string name = "g") {
    return node_.Run(groups().Describe({{{"s"}, name}, max_results, token},
                                       node_.Context()));
  }
  std::string Put(const std::string& key) {
    const auto put = node_.Put("s", key, "data");
    EXPECT_OK(put);
    return put->sequence_number.ToString();
  }
  absl::Status Leave(const WorkerHandle& worker) {
    return node_.Run(groups().Leave(worker, node_.Context()));
  }
  absl::Status Delete(const std::string& name) {
    return node_.Run(groups().Delete({{"s"}, name}, node_.Context()));
  }

  TestNode node_;
  LeaseAssigner assigner_;
};

TEST_F(ConsumerGroupOperationsTest, AWorkerIsToldItsLeasesOnce) {
  const WorkerHandle worker = Start("w");
  const auto first = Heartbeat(worker);
  ASSERT_OK(first);
  ASSERT_THAT(first->leases, SizeIs(1));
  EXPECT_FALSE(first->named[0]);
  const uint64_t counter = first->leases[0].lease->counter;
  const auto again = Heartbeat(worker, {{kShard0, counter, 4'000}});
  EXPECT_TRUE(again->named[0]);
  EXPECT_TRUE(Heartbeat(worker, {{kShard0, counter - 1, {}}})->leases.size());
  EXPECT_EQ(Describe()->rows[0].found.lease->bytes_per_second, 4'000u);
}

TEST_F(ConsumerGroupOperationsTest, ACheckpointIsWhereTheNextOwnerBegins) {
  const std::string number = Put("k");
  const WorkerHandle a = Start("a");
  const uint64_t counter = CounterOf(a);
  ASSERT_OK(Checkpoint(a, counter, number));
  EXPECT_EQ(ReasonOf(Checkpoint(a, counter + 1, number)),
            ErrorReason::kLeaseLost);
  ASSERT_OK(Leave(a));
  EXPECT_EQ(ReasonOf(Heartbeat(a).status()), ErrorReason::kWorkerExpired);
  EXPECT_EQ(ReasonOf(Checkpoint(a, counter, number)), ErrorReason::kLeaseLost);
  const WorkerHandle b = Start("b");
  const auto leases = Heartbeat(b);
  ASSERT_THAT(leases->leases, SizeIs(1));
  const LeasePosition& from = leases->leases[0].lease->checkpoint;
  EXPECT_EQ(from.kind, LeasePositionKind::kSequenceNumber);
  const auto parsed = SequenceNumber::Parse(number);
  EXPECT_EQ(from.counter, parsed->counter);
  EXPECT_EQ(from.record_s, parsed->record_s);
}

TEST_F(ConsumerGroupOperationsTest, OneThatWasReplacedIsToldSo) {
  const WorkerHandle first = Start("w");
  Start("w");
  EXPECT_EQ(ReasonOf(Heartbeat(first, {}, "w").status()),
            ErrorReason::kWorkerReplaced);
}

TEST_F(ConsumerGroupOperationsTest, OneThatDrainsIsGivenNothing) {
  const WorkerHandle a = Start("a");
  const auto answer = node_.Begin(
      groups().Heartbeat({a, "a", {}, /*draining=*/true}, node_.Context()));
  node_.Advance(absl::Milliseconds(50));
  const uint64_t counter = node_.Take(answer)->leases.at(0).lease->counter;
  // It has what it has until it releases it, or another one comes.
  node_.Advance(absl::Seconds(2));
  const auto released =
      node_.Run(groups().Release(a, {{kShard0, counter, {}}}, node_.Context()));
  ASSERT_OK(released->at(0));
  node_.Advance(absl::Seconds(2));
  EXPECT_EQ(Describe()->rows[0].found.lease->owner, 0u);
  const WorkerHandle b = Start("b");
  EXPECT_EQ(Describe()->rows[0].found.lease->owner, b.worker);
}

TEST_F(ConsumerGroupOperationsTest, AShardsEndMayBeToldTwice) {
  const WorkerHandle worker = Start("w");
  const uint64_t counter = CounterOf(worker);
  ASSERT_OK(node_.Split("s", kShard0, kHalf));
  node_.lifecycle.RunOnce();
  node_.Settle();
  ASSERT_OK(Checkpoint(worker, counter, ""));
  EXPECT_OK(Checkpoint(worker, counter, ""));
}

TEST_F(ConsumerGroupOperationsTest, ALateCheckpointDoesNotReopenAnEndedShard) {
  const WorkerHandle worker = Start("w");
  const uint64_t counter = CounterOf(worker);
  const std::string last_record = Put("k");
  ASSERT_OK(node_.Split("s", kShard0, kHalf));
  node_.lifecycle.RunOnce();
  node_.Settle();
  ASSERT_OK(Checkpoint(worker, counter, ""));
  EXPECT_EQ(ReasonOf(Checkpoint(worker, counter, last_record)),
            ErrorReason::kLeaseLost);
  EXPECT_TRUE(Describe()->rows[0].found.lease->checkpoint.at_end());
}

TEST_F(ConsumerGroupOperationsTest, WhatIsNoCheckpointIsRefusedAsAWhole) {
  const WorkerHandle worker = Start("w");
  const uint64_t counter = CounterOf(worker);
  EXPECT_EQ(ReasonOf(Checkpoint(worker, counter, "17")),
            ErrorReason::kInvalidArgument);
  EXPECT_EQ(ReasonOf(Checkpoint(worker, counter, "")),
            ErrorReason::kInvalidArgument);
  EXPECT_EQ(ReasonOf(Checkpoint(worker, counter, Put("k"), kShard1)),
            ErrorReason::kLeaseLost);
  const std::string first = Put("k"), second = Put("k");
  ASSERT_OK(Checkpoint(worker, counter, second));
  const absl::Status behind = Checkpoint(worker, counter, first);
  EXPECT_EQ(ReasonOf(behind), ErrorReason::kInvalidArgument);
  EXPECT_THAT(std::string(behind.message()),
              HasSubstr("is before the current checkpoint"));
  const auto none = node_.Run(groups().Checkpoint(worker, {}, node_.Context()));
  EXPECT_EQ(ReasonOf(none.status()), ErrorReason::kValidation);
  const std::string big(kPendingStateBytesMax + 1, 'x');
  ShardCheckpoint pending;
  pending.lease = {kShard0, counter, {}};
  pending.position.sequence_number = second;
  pending.pending = true;
  pending.pending_state = big;
  const auto answer =
      node_.Run(groups().Checkpoint(worker, {pending}, node_.Context()));
  EXPECT_THAT(std::string(answer.status().message()),
              HasSubstr("65537 bytes; the limit is 65536"));
}

TEST_F(ConsumerGroupOperationsTest, ADescriptionTellsHowFarBehindShardsAre) {
  ASSERT_OK(Join("w"));
  EXPECT_EQ(Describe()->rows[0].millis_behind, 0);
  const std::string first = Put("k");
  node_.Advance(absl::Seconds(2));
  Put("k");
  node_.Advance(absl::Seconds(3));
  EXPECT_EQ(Describe()->rows[0].millis_behind, 5'000);
  const WorkerHandle worker = Start("w");
  ASSERT_OK(Checkpoint(worker, CounterOf(worker), first));
  const auto described = Describe();
  EXPECT_EQ(described->rows[0].millis_behind, 3'300);
  EXPECT_EQ(described->loads.at(worker.worker).lease_count, 1u);
  EXPECT_TRUE(described->first_page);
  EXPECT_EQ(ReasonOf(Describe(0, "", "other").status()),
            ErrorReason::kResourceNotFound);
}

TEST_F(ConsumerGroupOperationsTest, ADescriptionComesInPagesAndShowsWhoWaits) {
  ASSERT_OK(Join("w"));
  ASSERT_OK(node_.Split("s", kShard0, kHalf));
  node_.lifecycle.RunOnce();
  node_.Settle();
  const auto first = Describe(2);
  ASSERT_OK(first);
  EXPECT_THAT(first->rows, SizeIs(2));
  EXPECT_TRUE(first->rows[0].found.lease.has_value());
  EXPECT_FALSE(first->rows[1].found.lease.has_value());
  const auto second = Describe(2, first->next_token);
  ASSERT_OK(second);
  EXPECT_THAT(second->rows, SizeIs(1));
  EXPECT_FALSE(second->first_page);
  EXPECT_EQ(second->next_token, "");
  EXPECT_EQ(ReasonOf(Describe(2, first->next_token + "x").status()),
            ErrorReason::kInvalidArgument);
}

TEST_F(ConsumerGroupOperationsTest, TheEndOfAShardBringsItsChildren) {
  const WorkerHandle worker = Start("w");
  const uint64_t counter = CounterOf(worker);
  ASSERT_OK(node_.Split("s", kShard0, kHalf));
  node_.lifecycle.RunOnce();
  node_.Settle();
  ASSERT_OK(Checkpoint(worker, counter, ""));
  node_.Advance(absl::Milliseconds(250));
  const auto leases = Heartbeat(worker);
  ASSERT_THAT(leases->leases, SizeIs(2));
  EXPECT_EQ(leases->leases[0].shard->index, ShardIndex(1));
  EXPECT_EQ(leases->leases[1].shard->index, ShardIndex(2));
}

TEST_F(ConsumerGroupOperationsTest, ALeaseIsHandedOffToTheOneThatIsNamed) {
  const WorkerHandle a = Start("a");
  ASSERT_OK(Join("b"));
  const auto assign = [this](const char* shard, const char* worker) {
    return node_.Run(
        groups().Assign({{"s"}, "g"}, {{shard, worker}}, node_.Context()));
  };
  EXPECT_EQ(ReasonOf(assign(kShard0, "c")), ErrorReason::kResourceNotFound);
  EXPECT_EQ(ReasonOf(assign(kShard1, "b")), ErrorReason::kResourceNotFound);
  ASSERT_OK(assign(kShard0, "b"));
  const auto leases = Heartbeat(a);
  const Lease& lease = *leases->leases.at(0).lease;
  EXPECT_NE(lease.next_owner, 0u);
  const auto released = node_.Run(
      groups().Release(a, {{kShard0, lease.counter, {}}}, node_.Context()));
  EXPECT_OK(released->at(0));
  EXPECT_THAT(Heartbeat(a)->leases, IsEmpty());
}

TEST_F(ConsumerGroupOperationsTest, AGroupIsAsFarBehindAsItsLastShard) {
  ASSERT_OK(Join("w"));
  JoinGroupRequest latest;
  latest.group_name = "latest";
  latest.from.type = ShardIteratorType::kLatest;
  ASSERT_OK(Join("w", latest));
  const auto behind = [this] {
    std::vector<std::string> told;
    for (const ReaderLag& lag : node_.broker.inspection().MeasureLags({})) {
      if (const auto highest = lag.millis_behind)
        told.push_back(absl::StrCat(lag.reader.reader, " ", *highest));
    }
    return told;
  };
  EXPECT_THAT(behind(), ElementsAre("g 0", "latest 0"));
  Put("k");
  node_.Advance(absl::Seconds(5));
  EXPECT_THAT(behind(), ElementsAre("g 5000", "latest 5000"));
}

TEST_F(ConsumerGroupOperationsTest, GroupsAreListedResetAndDeleted) {
  const auto worker = Join("w");
  ASSERT_OK(worker);
  JoinGroupRequest other;
  other.group_name = "a";
  ASSERT_OK(Join("w", other));
  const auto all = node_.Run(groups().List({"s"}, node_.Context()));
  ASSERT_THAT(*all, SizeIs(2));
  EXPECT_EQ(all->at(0).name, "a");
  EXPECT_EQ(all->at(1).lease_count, 1u);
  EXPECT_EQ(all->at(1).free_lease_count, 1u);
  const auto reset = [this] {
    return node_.Run(groups().Reset({{"s"}, "g"}, {ShardIteratorType::kLatest},
                                    node_.Context()));
  };
  EXPECT_EQ(ReasonOf(reset()), ErrorReason::kResourceInUse);
  EXPECT_EQ(ReasonOf(Delete("g")), ErrorReason::kResourceInUse);
  ASSERT_OK(Leave(worker->worker));
  ASSERT_OK(reset());
  EXPECT_EQ(Describe()->group.settings.from.kind, LeasePositionKind::kLatest);
  EXPECT_EQ(Describe()->rows[0].millis_behind, 0);
  // Below format level 4, a reset did not fix the position.
  v1::Command old;
  ASSERT_TRUE(old.ParseFromString(node_.replicas.proposals.back()->command));
  auto& unfixed = *old.mutable_consumer_groups()->mutable_reset_group();
  unfixed.clear_starts();
  unfixed.clear_from();
  EncodePosition(LeasePosition{LeasePositionKind::kLatest},
                 unfixed.mutable_from());
  ASSERT_OK(node_.replica.Command(kMetaGroup.value(), old).status);
  EXPECT_EQ(Describe()->rows[0].millis_behind, std::nullopt);
  ASSERT_OK(Delete("g"));
  EXPECT_EQ(ReasonOf(Delete("g")), ErrorReason::kResourceNotFound);
}

TEST_F(ConsumerGroupOperationsTest, JoiningSaysWhatTheGroupIsSetTo) {
  JoinGroupRequest request;
  request.lease_ms = 5'000;
  request.hand_off_ms = 0;
  request.from.type = ShardIteratorType::kLatest;
  const auto made = Join("a", request);
  ASSERT_OK(made);
  EXPECT_EQ(made->settings.lease_ms, 5'000);
  EXPECT_EQ(made->settings.hand_off_ms, 0);
  EXPECT_EQ(Join("b")->settings, made->settings);
  request.group_name = "h";
  request.lease_ms = 999;
  EXPECT_THAT(std::string(Join("a", request).status().message()),
              HasSubstr("leaseDurationMs is 999; it must be 1000 to 3600000"));
  request.lease_ms = 0;
  request.from.type = ShardIteratorType::kAtSequenceNumber;
  EXPECT_THAT(std::string(Join("a", request).status().message()),
              HasSubstr("not AT_SEQUENCE_NUMBER"));
  request.from = {ShardIteratorType::kAtTimestamp, "",
                  node_.clock.WallNow() + absl::Seconds(1)};
  EXPECT_THAT(std::string(Join("a", request).status().message()),
              HasSubstr("cannot be greater than"));
  request.from = {};
  request.group_name = "no spaces";
  EXPECT_EQ(ReasonOf(Join("a", request).status()), ErrorReason::kValidation);
  request.group_name = "h";
  request.stream.name = "none";
  EXPECT_EQ(ReasonOf(Join("a", request).status()),
            ErrorReason::kResourceNotFound);
}

class ResetShardTest : public ConsumerGroupOperationsTest {
 protected:
  static constexpr auto kAt = ShardIteratorType::kAtSequenceNumber;
  static constexpr auto kAfter = ShardIteratorType::kAfterSequenceNumber;
  static constexpr auto kLatest = ShardIteratorType::kLatest;

  void SetUp() override { ASSERT_OK(Leave(Join("w").value().worker)); }

  absl::StatusOr<ResetShardResponse> Reset(
      absl::string_view shard_id, const StartingPosition& from,
      std::optional<uint64_t> sub_sequence = std::nullopt) {
    return node_.Run(groups().ResetShard(
        {{{"s"}, "g"}, shard_id, from, sub_sequence}, node_.Context()));
  }
  std::string ErrorOf(absl::string_view shard_id, const StartingPosition& from,
                      std::optional<uint64_t> sub_sequence = std::nullopt) {
    const absl::Status status = Reset(shard_id, from, sub_sequence).status();
    EXPECT_EQ(ReasonOf(status), ErrorReason::kInvalidArgument) << status;
    return std::string(status.message());
  }
  // Returns the sequence numbers of records with consecutive counters.
  std::vector<std::string> PutThree() {
    EXPECT_OK(
        node_.PutAll("s", {{"a", "k", ""}, {"b", "k", ""}, {"c", "k", ""}}));
    return Stored();
  }
  std::vector<std::string> Stored() {
    const auto read =
        node_.Get(node_.Iterator("s", kShard0, kTrimHorizon).value());
    v1::GetRecordsResponse message;
    EXPECT_TRUE(message.ParseFromString(BytesOf(read.value().records)));
    std::vector<std::string> numbers;
    for (const v1::Record& record : message.records()) {
      numbers.push_back(record.sequence_number());
    }
    return numbers;
  }
  // The user records that a worker would deliver, if each stored record had
  // two: "b1" is the second user record of the second record.
  std::string Unprocessed() {
    const DescribeGroupResponse group = Describe().value();
    const Shard& shard = *group.rows[0].found.shard;
    const LeasePosition& at = group.rows[0].found.lease->checkpoint;
    const std::pair checkpoint(
        SequenceNumber{shard.created_s, shard.index, at.counter, at.record_s}
            .ToString(),
        at.sub_sequence);
    std::string delivered;
    char name = 'a';
    for (const std::string& number : Stored()) {
      for (const uint64_t sub_sequence : {0u, 1u}) {
        if (std::pair(number, sub_sequence) <= checkpoint) continue;
        absl::StrAppend(&delivered, std::string(1, name), sub_sequence);
      }
      ++name;
    }
    return delivered;
  }
  void SplitFirstShard() {
    ASSERT_OK(node_.Split("s", kShard0, kHalf));
    node_.lifecycle.RunOnce();
    node_.Settle();
  }
};

TEST_F(ResetShardTest, ASequenceNumberStandsForAWholeAggregatedRecord) {
  const std::vector<std::string> numbers = PutThree();
  ASSERT_OK(Reset("", {kAt, numbers[1]}));
  EXPECT_EQ(Unprocessed(), "b0b1c0c1");
  ASSERT_OK(Reset(kShard0, {kAfter, numbers[1]}));
  EXPECT_EQ(Unprocessed(), "c0c1");
  ASSERT_OK(Reset("", {kAfter, numbers[2]}));
  EXPECT_EQ(Unprocessed(), "");
  ASSERT_OK(Reset("", {kAt, numbers[0]}));
  EXPECT_EQ(Unprocessed(), "a0a1b0b1c0c1");
}

TEST_F(ResetShardTest, ASubSequenceNumberSelectsOneUserRecord) {
  const std::vector<std::string> numbers = PutThree();
  ASSERT_OK(Reset("", {kAt, numbers[1]}, 0));
  EXPECT_EQ(Unprocessed(), "b0b1c0c1");
  ASSERT_OK(Reset("", {kAt, numbers[1]}, 1));
  EXPECT_EQ(Unprocessed(), "b1c0c1");
  ASSERT_OK(Reset("", {kAfter, numbers[0]}, 0));
  EXPECT_EQ(Unprocessed(), "a1b0b1c0c1");
}

TEST_F(ResetShardTest, LatestSkipsOnlyTheRecordsThatExistAtTheReset) {
  ASSERT_OK(Reset(kShard0, {kLatest}));
  PutThree();
  EXPECT_EQ(Unprocessed(), "a0a1b0b1c0c1");
  ASSERT_OK(Reset(kShard0, {kLatest}));
  Put("k");
  EXPECT_EQ(Unprocessed(), "d0d1");
}

TEST_F(ResetShardTest, AClosedShardIsSkippedOrRewoundByTheEndsOfItsRange) {
  PutThree();
  SplitFirstShard();
  const auto skipped = Reset(kShard0, {kLatest});
  ASSERT_OK(skipped);
  EXPECT_TRUE(skipped->checkpoint.at_end());
  EXPECT_EQ(skipped->previous.kind, LeasePositionKind::kTrimHorizon);
  EXPECT_EQ(skipped->previous.counter, kFirstPosition);
  EXPECT_TRUE(Describe()->rows[1].found.lease.has_value());
  const auto ended = Reset("", {kAfter, EndingSequenceNumber(skipped->shard)});
  ASSERT_OK(ended);
  EXPECT_TRUE(ended->checkpoint.at_end());
  EXPECT_THAT(ErrorOf("", {kAt, StartingSequenceNumber(skipped->shard)}),
              HasSubstr("--include-children"));
}

TEST_F(ResetShardTest, ASequenceNumberMustBeARetainedPositionOfTheShard) {
  const std::string text = Put("k");
  SequenceNumber beyond = SequenceNumber::Parse(text).value();
  ++beyond.counter;
  EXPECT_THAT(ErrorOf("", {kAfter, beyond.ToString()}),
              HasSubstr("after the shard's newest record"));
  beyond.counter = kCounterMax;
  EXPECT_THAT(ErrorOf("", {kAt, beyond.ToString()}),
              HasSubstr("after the shard's newest record"));
  SequenceNumber foreign = SequenceNumber::Parse(text).value();
  --foreign.shard_created_s;
  EXPECT_THAT(ErrorOf("", {kAt, foreign.ToString()}),
              HasSubstr("did not come from this stream"));
  SplitFirstShard();
  EXPECT_THAT(ErrorOf(kShard1, {kAt, text}), HasSubstr(kShard0));
  node_.clock.JumpWall(absl::Hours(23));
  EXPECT_OK(Reset("", {kAt, text}));
  node_.clock.JumpWall(absl::Hours(2));
  EXPECT_THAT(ErrorOf("", {kAt, text}), HasSubstr("has expired"));
}

TEST_F(ResetShardTest, IncompleteRequestsAreRejected) {
  EXPECT_THAT(ErrorOf("", {kLatest}), HasSubstr("shardId is required"));
  EXPECT_THAT(ErrorOf(kShard0, {kLatest}, 1), HasSubstr("subSequenceNumber"));
  EXPECT_THAT(ErrorOf("", {kAt, "17"}), HasSubstr("17"));
  EXPECT_EQ(ReasonOf(Reset(kShard0, {}).status()), ErrorReason::kValidation);
  EXPECT_EQ(ReasonOf(Reset(kShard1, {kLatest}).status()),
            ErrorReason::kResourceNotFound);
}

}  // namespace
}  // namespace trireme
