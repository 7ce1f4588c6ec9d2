// Puts of numbered producers, through the Broker.
#include "gmock/gmock.h"
#include "server/base/api/range_digest.h"
#include "server/base/limits/limits.h"
#include "server/streams/writing/producer_releases.h"
#include "server/streams/writing/producer_sweeper.h"
#include "server/streams/writing/put_operations.h"
#include "tests/unit/server/broker/broker_fixture.h"

namespace trireme {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class ExactlyOnceTest : public ::testing::Test {
 protected:
  void SetUp() override { node_.CreateActive("s", 2); }

  absl::StatusOr<PutRecordsResponse> Put(const std::vector<PutEntry>& records,
                                         const PutProducer& producer,
                                         const std::string& stream = "s") {
    PutRecordsRequest request;
    request.stream.name = stream;
    request.records = records;
    request.producer = producer;
    return node_.Run(node_.broker.puts().PutRecords(request, node_.Context()));
  }
  absl::StatusOr<PutResult> PutOne(const PutEntry& record,
                                   const PutProducer& producer) {
    PutRecordRequest request;
    request.stream.name = "s";
    request.record = record;
    request.producer = producer;
    return node_.Run(node_.broker.puts().PutRecord(request, node_.Context()));
  }
  std::string RefusalOf(const std::vector<PutEntry>& records,
                        const PutProducer& producer) {
    const absl::Status status = Put(records, producer).status();
    EXPECT_EQ(ReasonOf(status), ErrorReason::kInvalidArgument) << status;
    return std::string(status.message());
  }

  const PutProducer producer_{"orders-1", 1, 1};
  TestNode node_;
};

TEST_F(ExactlyOnceTest, ARepeatedCallFindsItsRecords) {
  const std::vector<PutEntry> records = {
      {"one", "a", "", 1}, {"two", "b", "", 2}, {"three", "c", "", 3}};
  const auto first = Put(records, producer_);
  ASSERT_OK(first);
  node_.Advance(absl::Seconds(30));
  std::vector<PutEntry> more = records;
  more.push_back({"four", "b", "", 4});
  const auto again = Put(more, producer_);
  ASSERT_OK(again);
  for (size_t i = 0; i < records.size(); ++i) {
    EXPECT_OK(again->records[i].status);
    EXPECT_TRUE(again->records[i].duplicate);
    EXPECT_EQ(again->records[i].sequence_number,
              first->records[i].sequence_number);
  }
  EXPECT_FALSE(again->records[3].duplicate);
  const auto single = PutOne({"two", "b", "", 2}, producer_);
  ASSERT_OK(single);
  EXPECT_TRUE(single->duplicate);
  EXPECT_EQ(single->sequence_number, first->records[1].sequence_number);
}

TEST_F(ExactlyOnceTest, SubscribersAndReadersSeeARecordOnce) {
  ASSERT_OK(Put({{"one", "a", "0", 1}}, producer_));
  ASSERT_OK(Put({{"one", "a", "0", 1}, {"two", "a", "0", 2}}, producer_));
  const auto iterator =
      node_.Iterator("s", "0", ShardIteratorType::kTrimHorizon);
  ASSERT_OK(iterator);
  const auto read = node_.Get(*iterator);
  ASSERT_OK(read);
  v1::GetRecordsResponse message;
  ASSERT_TRUE(message.ParseFromString(BytesOf(read->records)));
  ASSERT_EQ(message.records_size(), 2);
  EXPECT_EQ(message.records(0).data(), "one");
  EXPECT_EQ(message.records(1).data(), "two");
}

TEST_F(ExactlyOnceTest, AReshardForgetsNothing) {
  // All in shard 0, the lower half of the hash keys.
  const std::vector<PutEntry> records = {{"low", "a", "0", 1},
                                         {"high", "b", "9", 2}};
  const auto first = Put(records, producer_);
  ASSERT_OK(first);
  ASSERT_OK(node_.Split("s", "0", "5"));
  node_.lifecycle.RunOnce();
  node_.Settle();
  const StreamPtr stream = node_.replica.state().catalog().Find("s");
  ASSERT_EQ(stream->shards.size(), 4u);
  ASSERT_EQ(stream->status, StreamStatus::kActive);

  const auto again =
      Put({{"low", "a", "0", 1}, {"high", "b", "9", 2}, {"new", "a", "0", 3}},
          producer_);
  ASSERT_OK(again);
  EXPECT_EQ(again->records[0].sequence_number,
            first->records[0].sequence_number);
  EXPECT_EQ(again->records[1].sequence_number,
            first->records[1].sequence_number);
  EXPECT_TRUE(again->records[1].duplicate);
  EXPECT_EQ(again->records[2].sequence_number.shard, ShardIndex(2));
  // A child that the producer has not put to fences its older epochs too.
  ASSERT_OK(Put({{"x", "a", "0", 4}}, {"orders-1", 2, 1}));
  const auto fenced = PutOne({"y", "a", "0", 5}, producer_);
  EXPECT_EQ(ReasonOf(fenced.status()), ErrorReason::kProducerFenced);
}

class OrderedPutsTest : public ExactlyOnceTest {
 protected:
  using PendingResponse = TestNode::Pending<absl::StatusOr<PutRecordsResponse>>;

  OrderedPutsTest() { node_.FinishUpgrade(); }

  // The reason of each record's error, or "written" or "duplicate".
  std::vector<std::string> Fates(const std::vector<PutEntry>& records,
                                 uint64_t oldest_number = 1) {
    return FatesOf(Send(records, oldest_number));
  }
  PendingResponse Send(const std::vector<PutEntry>& records,
                       uint64_t oldest_number = 1) {
    stream_id_ =
        StreamIdToString(node_.replica.state().catalog().Find("s")->id);
    PutRecordsRequest request;
    request.stream.name = "s";
    request.records = records;
    request.shards_stream_id = stream_id_;
    if (records[0].number != 0) request.producer = {"p", 1, oldest_number};
    return node_.Begin(
        node_.broker.puts().PutRecords(request, node_.Context()));
  }
  std::vector<std::string> FatesOf(const PendingResponse& answer) {
    const PutRecordsResponse response = node_.Take(answer).value();
    std::vector<std::string> fates;
    for (const PutResult& result : response.records) {
      fates.push_back(!result.status.ok() ? ErrorNameOf(result.status)
                      : result.duplicate  ? "duplicate"
                                          : "written");
    }
    return fates;
  }
  // In the first shard.
  static PutEntry After(uint64_t after, uint64_t number) {
    return {"data", "key", "0", number, {}, after};
  }
  void SplitFirstShard() {
    ASSERT_OK(node_.Split("s", "0", "5"));
    node_.lifecycle.RunOnce();
    node_.Settle();
  }

  static constexpr char kEarly[] = "OutOfOrderProducerNumberException";
  std::string stream_id_;  // A request refers to it until its response.
};

TEST_F(OrderedPutsTest, NothingOvertakesAMissingRecord) {
  EXPECT_THAT(Fates({After(0, 1), After(2, 3), After(0, 4)}),
              ElementsAre("written", kEarly, kEarly));
  EXPECT_THAT(Fates({After(2, 3), After(0, 1)}),
              ElementsAre(kEarly, "duplicate"));
  EXPECT_THAT(Fates({After(1, 2), After(2, 3)}),
              ElementsAre("written", "written"));
}

TEST_F(OrderedPutsTest, ARecordThatWasGivenUpHoldsNothingBack) {
  EXPECT_THAT(Fates({After(1, 2)}, /*oldest_number=*/2),
              ElementsAre("written"));
  EXPECT_THAT(Fates({After(0, 1)}),
              ElementsAre("StaleProducerNumberException"));
}

TEST_F(OrderedPutsTest, ABatchForAClosedShardCannotFollowAnother) {
  EXPECT_THAT(Fates({After(0, 1)}), ElementsAre("written"));
  SplitFirstShard();
  PutEntry batched = After(1, 2);
  batched.shard = ShardIndex(0);
  EXPECT_THAT(Fates({batched}), ElementsAre(kEarly));
  EXPECT_THAT(Fates({After(1, 2)}), ElementsAre("written"));
  EXPECT_THAT(Fates({batched}), ElementsAre("duplicate"));
}

TEST_F(OrderedPutsTest, RecordsForAnotherRangeOfAShardAreRejected) {
  EXPECT_THAT(Fates({After(0, 1)}), ElementsAre("written"));
  PutEntry batched = After(1, 2);
  batched.shard = ShardIndex(0);
  PutEntry aggregated = After(0, 3);
  aggregated.only_shard = ShardIndex(0);
  batched.range_digest = aggregated.range_digest =
      RangeDigest(DivideHashKeySpace(1)[0]);
  EXPECT_THAT(Fates({batched}), ElementsAre(kEarly));
  EXPECT_THAT(Fates({aggregated}), ElementsAre("WrongShardException"));
  batched.range_digest = aggregated.range_digest =
      RangeDigest(DivideHashKeySpace(2)[0]);
  EXPECT_THAT(Fates({batched, aggregated}), ElementsAre("written", "written"));
}

TEST_F(OrderedPutsTest, NothingOvertakesARecordThatFailsAtAParentOfAMerge) {
  // The node does not know their shard yet, so each goes to another parent.
  std::vector<PutEntry> records = {After(0, 1), After(0, 2), After(2, 3)};
  records[1].explicit_hash_key = "200000000000000000000000000000000000000";
  for (PutEntry& record : records) record.shard = ShardIndex(2);
  const std::vector<PutEntry> batch = {records[0], records[1]};
  node_.replicas.holding = true;
  const auto answer = Send(batch);
  node_.replicas.holding = false;
  ASSERT_EQ(node_.replicas.held.size(), 2u);
  const auto merge = node_.Begin(node_.broker.reshards().MergeShards(
      {{"s", ""}, "0", "1"}, node_.Context()));
  node_.lifecycle.RunOnce();
  EXPECT_OK(node_.Take(merge));
  ASSERT_NE(node_.replica.state().catalog().Find("s")->FindShard(ShardIndex(2)),
            nullptr);
  node_.replicas.refuse_with = {MakeError(ErrorReason::kOverloaded, "busy")};
  node_.replicas.CommitHeld();

  EXPECT_THAT(FatesOf(answer), ElementsAre("Overloaded", "NoLeader"));
  EXPECT_THAT(Fates({records[2]}), ElementsAre(kEarly));
  EXPECT_THAT(Fates(records), ElementsAre("written", "written", "written"));
}

TEST_F(OrderedPutsTest, ARecordForAClosedShardIsRejectedUnlessItIsThere) {
  std::vector<PutEntry> records = {After(0, 1), After(0, 2), After(0, 0)};
  for (PutEntry& record : records) record.only_shard = ShardIndex(0);
  EXPECT_THAT(Fates({records[0]}), ElementsAre("written"));
  SplitFirstShard();
  EXPECT_THAT(Fates({records[0], records[1]}),
              ElementsAre("duplicate", "WrongShardException"));
  EXPECT_THAT(Fates({records[2]}), ElementsAre("WrongShardException"));
}

TEST_F(OrderedPutsTest, AnotherClustersAggregateIsRejected) {
  const auto put = [&](uint32_t shard, absl::string_view hash_key,
                       uint32_t shard_count) {
    PutEntry aggregated = {"data", "a", hash_key, 1};
    aggregated.only_shard = ShardIndex(shard);
    aggregated.range_digest = RangeDigest(DivideHashKeySpace(shard_count)[0]);
    return Fates({aggregated}).front();
  };
  EXPECT_EQ(put(0, "0", 1), "WrongShardException");
  EXPECT_EQ(put(0, "200000000000000000000000000000000000000", 1),
            "WrongShardException");
  EXPECT_EQ(put(2, "0", 2), "WrongShardException");
  EXPECT_EQ(put(0, "0", 2), "written");
}

TEST_F(ExactlyOnceTest, AReusedNumberIsAnErrorUnlessTheFirstCopyIsKept) {
  ASSERT_OK(PutOne({"one", "a", "", 1}, producer_));
  EXPECT_EQ(ReasonOf(PutOne({"other", "a", "", 1}, producer_).status()),
            ErrorReason::kReusedProducerNumber);
  PutProducer next = {"orders-1", 2, 1};
  EXPECT_EQ(ReasonOf(PutOne({"other", "a", "", 1}, next).status()),
            ErrorReason::kReusedProducerNumber);
  EXPECT_TRUE(PutOne({"one", "a", "", 1}, next).value().duplicate);
  next.keeps_first_copy = true;
  EXPECT_TRUE(PutOne({"other", "a", "", 1}, next).value().content_differs);
}

TEST_F(ExactlyOnceTest, ATrimmedRecordHasDuplicatesOnlyInItsOwnEpoch) {
  node_.FinishUpgrade();
  ASSERT_OK(PutOne({"one", "a", "", 1}, producer_));
  node_.Advance(absl::Seconds(5));
  ASSERT_OK(node_.Trim("s", node_.clock.WallNow()));
  const auto retry = PutOne({"one", "a", "", 1}, producer_);
  ASSERT_OK(retry);
  EXPECT_TRUE(retry->duplicate);
  EXPECT_FALSE(retry->content_differs);
  EXPECT_EQ(ReasonOf(PutOne({"one", "a", "", 1}, {"orders-1", 2, 1}).status()),
            ErrorReason::kReusedProducerNumber);
}

class ShortLivedProducersTest : public ExactlyOnceTest {
 protected:
  absl::Status Release(absl::string_view producer) {
    return node_.Run(node_.broker.producer_releases().Release(
        {{"s"}, producer, 1}, node_.Context()));
  }
  void Sweep(uint64_t bytes_max) {
    ProducerSweeper(bytes_max).Sweep(node_.replica.state(), node_.replicas,
                                     absl::ToUnixMillis(node_.clock.WallNow()));
    node_.Settle();
  }
  void FinishReshard() {
    node_.Advance(absl::Seconds(1));
    node_.lifecycle.RunOnce();
    node_.Settle();
    ASSERT_EQ(stream()->status, StreamStatus::kActive);
  }
  void Merge(absl::string_view shard, absl::string_view adjacent) {
    EXPECT_OK(node_.Run(node_.broker.reshards().MergeShards(
        {{"s", ""}, shard, adjacent}, node_.Context())));
    FinishReshard();
  }
  StreamPtr stream() { return node_.replica.state().catalog().Find("s"); }
  std::vector<ProducerRow> RowsOf(uint32_t index) {
    const Shard& shard = *stream()->FindShard(ShardIndex(index));
    return node_.replica.state()
        .ProducersOf(shard.group, {stream()->id, shard.index})
        .value();
  }
  size_t ArchivedRowsOf(uint32_t index) {
    size_t count = 0;
    for (const ProducerRow& row : RowsOf(index))
      count += ReadArchive(row).value().size();
    return count;
  }

  static constexpr char kInSecondShard[] =
      "200000000000000000000000000000000000000";
};

TEST_F(ShortLivedProducersTest, AReleaseOutlastsAReshard) {
  node_.FinishUpgrade();
  ASSERT_OK(PutOne({"one", "a", "0", 1}, producer_));
  EXPECT_EQ(ReasonOf(Release("no spaces")), ErrorReason::kInvalidArgument);
  ASSERT_OK(Release("orders-1"));
  ASSERT_OK(node_.Split("s", "0", "5"));
  FinishReshard();
  EXPECT_EQ(ReasonOf(PutOne({"one", "a", "0", 1}, producer_).status()),
            ErrorReason::kStaleProducerNumber);
}

TEST_F(ShortLivedProducersTest, NothingIsArchivedWhileANodeRunsRelease04) {
  node_.replicas.known[2].report.format_level = 4;
  ASSERT_OK(PutOne({"one", "a", "0", 1}, producer_));
  EXPECT_EQ(ReasonOf(Release("orders-1")), ErrorReason::kResourceInUse);
  Sweep(/*bytes_max=*/1);
  ASSERT_OK(node_.Split("s", "0", "5"));
  FinishReshard();
  for (const uint32_t shard : {0, 2, 3}) {
    ASSERT_EQ(RowsOf(shard).size(), 1U);
    EXPECT_FALSE(RowsOf(shard)[0].is_archive());
    EXPECT_FALSE(RowsOf(shard)[0].is_of_one_epoch);
  }
}

TEST_F(ShortLivedProducersTest, AMergeUnitesArchivedAndActiveRows) {
  node_.FinishUpgrade();
  const PutEntry low = {"low", "a", "0", 1};
  const PutEntry high = {"high", "b", kInSecondShard, 2};
  const PutResult first = PutOne(low, producer_).value();
  Sweep(/*bytes_max=*/1 << 20);
  EXPECT_EQ(ArchivedRowsOf(0), 0U);
  Sweep(/*bytes_max=*/1);
  EXPECT_EQ(ArchivedRowsOf(0), 1U);
  const PutResult second = PutOne(high, producer_).value();
  Merge("0", "1");
  Sweep(/*bytes_max=*/1 << 20);
  // The restore of a backup that began before the merge needs them.
  EXPECT_FALSE(RowsOf(0).empty() || RowsOf(1).empty());
  EXPECT_EQ(PutOne(low, producer_).value().sequence_number,
            first.sequence_number);
  EXPECT_EQ(PutOne(high, producer_).value().sequence_number,
            second.sequence_number);
}

TEST_F(ShortLivedProducersTest, ASplitAndAMergeDoNotDoubleTheArchives) {
  node_.FinishUpgrade();
  ASSERT_OK(PutOne({"one", "a", "0", 1}, producer_));
  ASSERT_OK(node_.Split("s", "0", "5"));
  FinishReshard();
  Merge("2", "3");
  EXPECT_EQ(ArchivedRowsOf(4), 1U);
}

TEST_F(ExactlyOnceTest, WhatIsRefusedIsTheRecordsOwn) {
  ASSERT_OK(Put({{"one", "a", "", 1}}, producer_));
  ASSERT_OK(Put({{"seven", "a", "", 7}}, {"orders-1", 1, 6}));
  const auto late = Put({{"two", "a", "", 2}}, producer_);
  ASSERT_OK(late);
  EXPECT_EQ(ReasonOf(late->records[0].status),
            ErrorReason::kStaleProducerNumber);
  EXPECT_EQ(ReasonOf(PutOne({"two", "a", "", 2}, producer_).status()),
            ErrorReason::kStaleProducerNumber);
}

TEST_F(ExactlyOnceTest, ARequestsNumbersAreChecked) {
  EXPECT_THAT(RefusalOf({{"d", "a", "", 0}}, producer_),
              HasSubstr("number 0 of producer 'orders-1' is out of range: it "
                        "must be at least 1"));
  EXPECT_THAT(RefusalOf({{"d", "a", "", 4}}, {"p", 1, 5}),
              HasSubstr("number 4 of producer 'p' is out of range: it must be "
                        "at least 1, at least oldest_number (5)"));
  EXPECT_THAT(RefusalOf({{"d", "a", "", 5 + 65'536}}, {"p", 1, 5}),
              HasSubstr("less than oldest_number + 65536"));
  EXPECT_THAT(RefusalOf({{"d", "a", "", 5}, {"d", "b", "", 5}}, producer_),
              HasSubstr("two records of producer 'orders-1' have number 5"));
  EXPECT_THAT(RefusalOf({{"d", "a", "", 1}}, {"", 1, 1}),
              HasSubstr("producer_id '' (0 bytes)"));
  EXPECT_THAT(RefusalOf({{"d", "a", "", 1}}, {"no spaces", 1, 1}),
              HasSubstr("[a-zA-Z0-9_.:-]"));
  const std::string longest(128, 'p');
  EXPECT_OK(Put({{"d", "a", "", 1}}, {longest, 1, 1}));
  EXPECT_THAT(RefusalOf({{"d", "a", "", 1}}, {longest + "p", 1, 1}),
              HasSubstr("(129 bytes)"));
  const auto nobodys = node_.PutAll("s", {{"d", "a", "", 9}});
  EXPECT_THAT(std::string(nobodys.status().message()),
              HasSubstr("number 9, but the request has no producer"));
  // The highest numbers there are.
  const uint64_t highest = ~uint64_t{0};
  EXPECT_OK(Put({{"d", "a", "", highest}}, {"high", 1, highest}));
}

}  // namespace
}  // namespace trireme
