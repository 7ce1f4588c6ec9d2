// A shard that goes on in another group is one shard to all who use it.
#include <algorithm>

#include "gmock/gmock.h"
#include "server/cluster/balance_operations.h"
#include "server/streams/admin/reshard_operations.h"
#include "server/streams/admin/stream_operations.h"
#include "tests/unit/server/broker/broker_fixture.h"
#include "tests/unit/server/streams/reading/subscription_sink.h"

namespace trireme {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr char kMovedShard[] = "shardId-000000000000";

class MovedShardsTest : public ::testing::Test {
 protected:
  MovedShardsTest() { node_.CreateActive("s", 1); }

  StreamPtr stream() { return node_.replica.state().catalog().Find("s"); }
  const Shard& shard() { return stream()->shards[0]; }

  // To the other of the two groups; driven at once if this node leads.
  absl::Status Move() {
    v1::Command command;
    v1::MoveShardsCommand& moves = *command.mutable_move_shards();
    moves.set_stream_id(stream()->id.value());
    moves.add_moves()->set_group(3 - shard().group.value());
    absl::Status status = absl::InternalError("not answered");
    node_.replicas.Propose(ProposalOfCommand(
        kMetaGroup, command.SerializeAsString(), TestNode::kTimeout,
        [&status](const ProposalOutcome& outcome) {
          status = outcome.status;
        }));
    node_.Settle();
    return status;
  }
  std::string Put(const std::string& data) {
    const auto put = node_.Put("s", "k", data);
    EXPECT_OK(put);
    return put.ok() ? put->sequence_number.ToString() : "";
  }
  // All records from there on, and the calls it took.
  std::vector<std::string> ReadFrom(
      ShardIteratorType type, const std::string& number = "",
      std::optional<absl::Time> time = std::nullopt) {
    std::vector<std::string> data;
    auto iterator = node_.Iterator("s", kMovedShard, type, number, time);
    EXPECT_OK(iterator);
    while (iterator.ok() && !iterator->empty()) {
      const auto read = node_.Get(*iterator);
      EXPECT_OK(read);
      if (!read.ok()) break;
      for (std::string& one : DataOf(read->records))
        data.push_back(std::move(one));
      if (read->millis_behind_latest == 0) break;
      iterator = read->next_shard_iterator;
    }
    return data;
  }

  TestNode node_;
};

TEST_F(MovedShardsTest, RecordsAreReadOnAcrossItsMoves) {
  std::vector<std::string> numbers = {Put("a"), Put("b")};
  ASSERT_OK(Move());
  EXPECT_EQ(stream()->status, StreamStatus::kActive);
  numbers.push_back(Put("c"));
  ASSERT_OK(Move());
  ASSERT_OK(Move());  // Nothing is written where it was for a while.
  numbers.push_back(Put("d"));
  ASSERT_EQ(shard().earlier.size(), 3u);
  EXPECT_TRUE(std::is_sorted(numbers.begin(), numbers.end()));
  EXPECT_EQ(stream()->shards.size(), 1u);

  EXPECT_THAT(ReadFrom(kTrimHorizon), ElementsAre("a", "b", "c", "d"));
  EXPECT_THAT(ReadFrom(ShardIteratorType::kAfterSequenceNumber, numbers[0]),
              ElementsAre("b", "c", "d"));
  EXPECT_THAT(ReadFrom(ShardIteratorType::kAtSequenceNumber, numbers[2]),
              ElementsAre("c", "d"));
  EXPECT_THAT(ReadFrom(ShardIteratorType::kLatest), IsEmpty());
}

TEST_F(MovedShardsTest, AnIteratorOfBeforeGoesOn) {
  const auto iterator =
      node_.Iterator("s", kMovedShard, ShardIteratorType::kLatest);
  ASSERT_OK(iterator);
  ASSERT_OK(Move());
  Put("a");
  const auto read = node_.Get(*iterator);
  ASSERT_OK(read);
  EXPECT_THAT(DataOf(read->records), ElementsAre("a"));
}

TEST_F(MovedShardsTest, ATimeIsFoundWhereverItsRecordsAre) {
  Put("a");
  node_.Advance(absl::Seconds(10));
  const absl::Time later = node_.clock.WallNow();
  Put("b");
  ASSERT_OK(Move());
  node_.Advance(absl::Seconds(10));
  const absl::Time latest = node_.clock.WallNow();
  EXPECT_THAT(ReadFrom(ShardIteratorType::kAtTimestamp, "", latest), IsEmpty());
  Put("c");
  EXPECT_THAT(ReadFrom(ShardIteratorType::kAtTimestamp, "", later),
              ElementsAre("b", "c"));
  EXPECT_THAT(ReadFrom(ShardIteratorType::kAtTimestamp, "", latest),
              ElementsAre("c"));
}

TEST_F(MovedShardsTest, ASubscriptionGoesOnByItself) {
  Sink sink;
  const auto subscription = node_.broker.subscriptions().Subscribe(
      {{"s", ""}, kMovedShard, {ShardIteratorType::kLatest, "", std::nullopt}},
      &sink, node_.Context());
  ASSERT_OK(subscription);
  node_.Settle();
  const auto written = [&] {
    ASSERT_TRUE(sink.writing);
    sink.writing = false;
    (*subscription)->OnWritten(true);
    node_.Settle();
  };
  written();
  Put("a");
  EXPECT_THAT(DataOf(sink.events.back()), ElementsAre("a"));
  written();
  for (const char* data : {"b", "c"}) {
    ASSERT_OK(Move());
    node_.Advance(absl::Milliseconds(10));
    Put(data);
    EXPECT_THAT(DataOf(sink.events.back()), ElementsAre(data));
    written();
  }
  EXPECT_FALSE(sink.finished.has_value());
}

TEST_F(MovedShardsTest, ARecordThatIsSentAgainIsFoundWhereItStands) {
  const auto put = [this](uint64_t number) {
    PutRecordRequest request;
    request.stream.name = "s";
    request.record = {"data", "k", "", number};
    request.producer = PutProducer{"orders", 1, 1};
    return node_.Run(node_.broker.puts().PutRecord(request, node_.Context()));
  };
  std::vector<std::string> numbers;
  for (uint64_t number = 1; number <= 3; ++number) {
    const auto first = put(number);
    ASSERT_OK(first);
    EXPECT_FALSE(first->duplicate);
    numbers.push_back(first->sequence_number.ToString());
    ASSERT_OK(Move());
  }
  for (uint64_t number = 1; number <= 3; ++number) {
    const auto again = put(number);
    ASSERT_OK(again);
    EXPECT_TRUE(again->duplicate);
    EXPECT_EQ(again->sequence_number.ToString(), numbers[number - 1]);
  }
  EXPECT_EQ(ReadFrom(kTrimHorizon).size(), 3u);
}

TEST_F(MovedShardsTest, AnOrderingNumberOfBeforeHolds) {
  const std::string number = Put("a");
  ASSERT_OK(Move());
  EXPECT_OK(node_.Put("s", "k", "b", number));
  const std::string newest = Put("c");
  ASSERT_OK(Move());
  EXPECT_OK(node_.Put("s", "k", "d", newest));
}

TEST_F(MovedShardsTest, ItIsSplitAsAnyOther) {
  Put("a");
  ASSERT_OK(Move());
  const std::string last = Put("b");
  ASSERT_OK(node_.Split("s", kMovedShard, "1000"));
  ASSERT_EQ(stream()->open.size(), 2u);
  EXPECT_GT(EndingSequenceNumber(shard()), last);
  EXPECT_THAT(ReadFrom(kTrimHorizon), ElementsAre("a", "b"));
}

TEST_F(MovedShardsTest, WhatChangesTheStreamWaitsForIt) {
  node_.replicas.leader = NodeId(2);  // Nobody drives it.
  ASSERT_OK(Move());
  const auto split = node_.Begin(node_.broker.reshards().SplitShard(
      {{"s", ""}, kMovedShard, "1000"}, node_.Context()));
  node_.Advance(absl::Milliseconds(20));
  EXPECT_FALSE(split.answered());
  node_.replicas.leader = NodeId(1);
  node_.lifecycle.RunOnce();
  node_.Settle();
  node_.Advance(absl::Milliseconds(20));
  EXPECT_OK(node_.Take(split));
  EXPECT_EQ(stream()->open.size(), 2u);
}

TEST_F(MovedShardsTest, WhatExpiredIsForgottenWhereItWas) {
  Put("a");
  const GroupId group = shard().group;
  ASSERT_OK(Move());
  Put("b");
  const auto is_there = [&] {
    return node_.replica.state()
        .GetShardState(group, {stream()->id, ShardIndex(0)})
        .exists;
  };
  EXPECT_TRUE(is_there());
  node_.Advance(absl::Hours(25));
  Put("c");
  node_.lifecycle.RunOnce();
  node_.Settle();
  node_.lifecycle.RunOnce();
  node_.Settle();
  EXPECT_FALSE(is_there());
  EXPECT_THAT(shard().earlier, IsEmpty());
  EXPECT_THAT(ReadFrom(kTrimHorizon), ElementsAre("c"));
}

TEST_F(MovedShardsTest, OnlyAReaderThatMissesARecordOfAForgottenLogIsTold) {
  node_.FinishUpgrade();
  // So that the counters of the first log are ahead of those of the second.
  for (int i = 0; i < 20; ++i) Put("early");
  const std::string read = Put("read");
  const std::string last = Put("last");
  ASSERT_OK(Move());
  ASSERT_OK(Move());
  node_.Advance(absl::Hours(25));
  const auto skips = [this](ShardIteratorType type, const std::string& number) {
    const auto first =
        node_.Get(*node_.Iterator("s", kMovedShard, type, number));
    EXPECT_FALSE(node_.Get(first.value().next_shard_iterator)->skipped_expired);
    return first->skipped_expired;
  };
  const auto expect_one_skip = [&] {
    EXPECT_TRUE(skips(ShardIteratorType::kAfterSequenceNumber, read));
    EXPECT_FALSE(skips(ShardIteratorType::kAfterSequenceNumber, last));
    EXPECT_FALSE(skips(ShardIteratorType::kLatest, ""));
    EXPECT_FALSE(skips(kTrimHorizon, ""));
  };
  expect_one_skip();
  for (int i = 0; i < 2; ++i) {
    node_.lifecycle.RunOnce();
    node_.Settle();
  }
  ASSERT_THAT(shard().earlier, IsEmpty());
  expect_one_skip();
  Put("new");
  expect_one_skip();
  ASSERT_OK(Move());
  expect_one_skip();
  EXPECT_THAT(ReadFrom(ShardIteratorType::kAfterSequenceNumber, read),
              ElementsAre("new"));
}

TEST_F(MovedShardsTest, ADeletedStreamLeavesNothingAnywhere) {
  Put("a");
  ASSERT_OK(Move());
  const StreamId id = stream()->id;
  const std::vector<Extent> extents = shard().Extents();
  ASSERT_EQ(extents.size(), 2u);
  node_.Advance(absl::Seconds(1));
  EXPECT_OK(
      node_.Run(node_.broker.streams().DeleteStream({{"s"}}, node_.Context())));
  for (const Extent& extent : extents) {
    EXPECT_FALSE(node_.replica.state()
                     .GetShardState(extent.group, {id, extent.log})
                     .exists);
  }
}

TEST_F(MovedShardsTest, BusyShardsOfOneGroupArePartedByTheirLoad) {
  const StreamPtr busy = node_.CreateActive("busy", 3);
  ASSERT_EQ(busy->shards[0].group, busy->shards[2].group);
  for (const char* key : {"0", "340282366920938463463374607431768211455"})
    ASSERT_OK(node_.PutAll("busy", {{std::string(100'000, 'x'), "k", key}}));
  node_.Advance(absl::Seconds(10));
  const auto balance = [this](bool dry_run) {
    const auto answer = node_.Begin(
        node_.broker.balance().Balance({dry_run, {}}, node_.Context()));
    for (int i = 0; i < 3; ++i) node_.Advance(absl::Milliseconds(5));
    return node_.Take(answer);
  };
  const auto planned = balance(true);
  ASSERT_OK(planned);
  const BalancePlan& plan = planned->plan;
  ASSERT_EQ(plan.moves.size(), 1u);
  EXPECT_EQ(planned->stream_names.at(busy->id), "busy");
  EXPECT_NEAR(plan.before[busy->shards[0].group.value()], 20'000, 200);
  EXPECT_NEAR(plan.after[1], plan.after[2], 1);
  EXPECT_EQ(node_.replica.state().catalog().Find("busy"), busy);

  const auto balanced = balance(false);
  ASSERT_OK(balanced);
  const StreamPtr now = node_.replica.state().catalog().Find("busy");
  EXPECT_THAT(now->reshards, IsEmpty());
  EXPECT_NE(now->shards[0].group, now->shards[2].group);
}

}  // namespace
}  // namespace trireme
