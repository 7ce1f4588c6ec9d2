#include "server/delivery/channels/channel_delivery.h"

#include <filesystem>
#include <string>

#include "client/internal/format/aggregation.h"
#include "client/internal/format/compression.h"
#include "gmock/gmock.h"
#include "server/cluster/inspection/inspection.h"
#include "tests/unit/client/marked_frame.h"
#include "tests/unit/server/broker/encoded_headers.h"
#include "tests/unit/server/delivery/channels/delivery_fixture.h"

namespace trireme {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Pair;
using ::testing::SizeIs;
using ::testing::StartsWith;

namespace fs = std::filesystem;

TEST_F(ChannelDeliveryTest, AnIdleChannelsLagFollowsRecordsAndStalenessAtOnce) {
  Start(/*shards=*/2);
  const auto lag_ms = [this] {
    return node_.broker.inspection().MeasureLags({}).at(0).millis_behind;
  };
  // The second measurement in a row reuses the first.
  for (int i = 0; i < 2; ++i) EXPECT_EQ(lag_ms(), 0);
  Put("1");
  for (const int64_t expected : {1'000, 2'000}) {
    node_.Advance(absl::Seconds(1));
    EXPECT_EQ(lag_ms(), expected);
  }
  StepAfter(absl::Seconds(5));
  for (int i = 0; i < 2; ++i) EXPECT_EQ(lag_ms(), 0);
  node_.replicas.staleness = absl::Seconds(4);
  EXPECT_EQ(lag_ms(), std::nullopt);
}

TEST_F(ChannelDeliveryTest, AllShardsShareOneObjectWhenTheOldestIsDue) {
  Start(64);
  Put("0", "first");
  StepAfter(absl::Seconds(4));
  for (int i = 1; i < 500; ++i) Put(std::to_string(i), std::to_string(i));
  StepAfter(absl::Milliseconds(500));
  EXPECT_THAT(ObjectsIn("good"), IsEmpty());
  StepAfter(absl::Milliseconds(500));
  ASSERT_THAT(ObjectsIn("good"), SizeIs(1));
  EXPECT_THAT(Delivered(), StartsWith("0\n"));
  EXPECT_EQ(absl::c_count(Delivered(), '\n'), 500);
  EXPECT_EQ(Progress().delivered, 500U);

  Restart();
  StepAfter(absl::Seconds(10));
  EXPECT_THAT(ObjectsIn("good"), SizeIs(1));
  EXPECT_EQ(delivery_->counts().waiting, absl::ZeroDuration());
}

TEST_F(ChannelDeliveryTest, AHighRateIsDueBySize) {
  Start();
  Put("1");
  node_.Advance(absl::Seconds(1));
  const StreamPtr stream = parts_.catalog->Find("s");
  const ShardKey log{stream->id, stream->shards[0].NewestExtent().log};
  RunBlocking([&] {
    delivery_->Step(channel_, *stream, {{log, 200e6}});
    delivery_->Join();
  });
  EXPECT_EQ(Delivered(), "1\n");
}

TEST_F(ChannelDeliveryTest, AfterAnOutageEachRecordIsInItsOwnHour) {
  Start();
  fs::remove(Bucket("good"));
  for (const char* data : {"22", "23", "0"}) {
    Put(data);
    StepAfter(absl::Hours(1));
  }
  EXPECT_THAT(Progress().problem,
              HasSubstr("does not exist; create or mount it"));
  EXPECT_THAT(Progress().problem, HasSubstr("arrived at 2023-11-14 22:13 UTC"));
  EXPECT_EQ(delivery_->counts().behind, absl::Hours(3) - absl::Seconds(5));

  fs::create_directories(Bucket("good"));
  StepAfter(absl::Seconds(10));
  EXPECT_THAT(ObjectsIn("good"), ElementsAre(Pair(StartsWith("00/"), "0\n"),
                                             Pair(StartsWith("22/"), "22\n"),
                                             Pair(StartsWith("23/"), "23\n")));
  EXPECT_EQ(Progress().problem, "");
}

TEST_F(ChannelDeliveryTest, OneNodesErrorIsShownBeforeAnothersDelay) {
  Start(/*shards=*/3);
  PositionChanges changes;
  for (const char* problem : {"delivery is behind: 1", "the bucket is missing",
                              "delivery is behind: 2"}) {
    changes.emplace_back(ShardIndex(changes.size()),
                         [problem](auto* row) { row->set_problem(problem); });
  }
  RunBlocking([&] {
    EXPECT_OK(ChannelPositions(parts_.tables).Change(channel_, changes));
  });
  EXPECT_EQ(Progress().problem, "the bucket is missing");
}

TEST_F(ChannelDeliveryTest, ExpiredRecordsAreCountedAcrossARestart) {
  Start();
  fs::remove(Bucket("good"));
  for (int i = 0; i < 7; ++i) Put("1");
  node_.Advance(absl::Hours(2));
  Put("2");
  StepAfter(absl::Seconds(5));
  Restart();
  fs::create_directories(Bucket("good"));
  StepAfter(absl::Hours(23));
  EXPECT_EQ(Delivered(), "2\n");
  EXPECT_EQ(Progress().expired, 7U);
  EXPECT_EQ(delivery_->counts().expired, 7U);
  EXPECT_EQ(Progress().problem,
            "at least 7 records expired before they were delivered");
}

TEST_F(ChannelDeliveryTest, AnUncountedBacklogIsNoticedWhenItHasExpired) {
  Start();
  Put("1");
  StepAfter(absl::Hours(25));
  EXPECT_EQ(Progress().expired, 1U);
}

TEST_F(ChannelDeliveryTest, RecordsAreDeliveredBeforeAShortRetentionEnds) {
  channel_.row.set_freshness_s(300);
  Start();
  ASSERT_OK(node_.UpdateRetention({{"s"}, absl::Minutes(1)}));
  Put("1");
  StepAfter(absl::Seconds(14));
  EXPECT_EQ(Delivered(), "");
  StepAfter(absl::Seconds(2));
  EXPECT_EQ(Delivered(), "1\n");
}

TEST_F(ChannelDeliveryTest, ABurstIsDeliveredBeforeASizeLimitDropsIt) {
  channel_.row.set_freshness_s(300);
  Start();
  ASSERT_OK(
      node_.UpdateRetention({.stream = {"s"}, .size_limit_bytes = 1 << 20}));
  const std::string digits(70'000, '1');
  Put(absl::StrCat("\"", digits, "\""));
  StepAfter(absl::Seconds(1));
  EXPECT_EQ(Progress().delivered, 0U);
  Put(absl::StrCat("\"", digits, "\""));
  StepAfter(absl::Seconds(1));
  EXPECT_EQ(Progress().delivered, 2U);
}

TEST_F(ChannelDeliveryTest, RecordsThatWereTrimmedBeforeDeliveryAreReported) {
  node_.FinishUpgrade();
  Start();
  Put("1");
  StepAfter(absl::Seconds(5));
  Put("2");
  node_.Advance(absl::Seconds(1));
  ASSERT_OK(node_.Trim("s", node_.clock.WallNow()));
  Put("3");
  StepAfter(absl::Seconds(5));
  EXPECT_EQ(Progress().delivered, 2U);
  EXPECT_EQ(Progress().expired, 1U);
}

TEST_F(ChannelDeliveryTest, TheLossOfAShardsFirstRecordIsReported) {
  node_.FinishUpgrade();
  Start();
  Put("1");
  node_.Advance(absl::Seconds(1));
  ASSERT_OK(node_.Trim("s", node_.clock.WallNow()));
  Put("2");
  for (int i = 0; i < 2; ++i) StepAfter(absl::Seconds(5));
  EXPECT_EQ(Progress().delivered, 1U);
  EXPECT_EQ(Progress().expired, 1U);
}

TEST_F(ChannelDeliveryTest, ThePositionOfAnExpiredShardGoesButItsTotalStays) {
  Start();
  Put("1");
  ASSERT_OK(node_.Split("s", "0", "1000"));
  Put("2");
  for (int i = 0; i < 2; ++i) StepAfter(absl::Seconds(5));
  const ChannelPositions positions(parts_.tables);
  const auto has_parent = [&] {
    RunBlocking([&] {
      EXPECT_OK(positions.FoldExpired(channel_, *parts_.catalog->Find("s")));
    });
    return positions.All(channel_).contains(ShardIndex(0));
  };
  EXPECT_TRUE(has_parent());
  node_.Advance(absl::Hours(26));
  node_.lifecycle.RunOnce();
  node_.Settle();
  EXPECT_FALSE(has_parent());
  StepAfter(absl::Seconds(5));
  EXPECT_EQ(Progress().delivered, 2U);
  EXPECT_EQ(Progress().expired, 0U);
}

TEST_F(ChannelDeliveryTest, OnlyAProducersFramesAreUnpackedForBytes) {
  channel_.row.set_format(static_cast<uint32_t>(RecordFormat::kByteArray));
  Start();
  client::Aggregate aggregate;
  for (const char c : {'a', 'b'}) aggregate.Add({"k", std::string(100, c)});
  // One raw block with the byte 'c'.
  const std::string own_frame("\x28\xB5\x2F\xFD\x20\x01\x09\0\0c", 10);
  ASSERT_EQ(client::Decompress(own_frame).value_or(""), "c");
  Put(MarkedFrame(aggregate.Encode()));
  Put(own_frame);
  Put(MarkedFrame(std::string(100, 'd')));
  StepAfter(absl::Seconds(5));
  EXPECT_EQ(Delivered(), std::string(100, 'a') + std::string(100, 'b') +
                             own_frame + std::string(100, 'd'));
}

TEST_F(ChannelDeliveryTest, ABatchWaitsForMemoryAndSaysSo) {
  Start();
  Put("1");
  {
    const MemoryBudget::Share others(&memory_, {memory_.capacity()});
    StepAfter(absl::Minutes(1));
    EXPECT_EQ(Delivered(), "");
    EXPECT_THAT(Progress().problem,
                HasSubstr("waiting for the node's `memory`"));
  }
  StepAfter(absl::Seconds(1));
  EXPECT_EQ(Delivered(), "1\n");
  EXPECT_EQ(Progress().problem, "");
  EXPECT_EQ(memory_.usage().bytes, 0U);
}

TEST_F(ChannelDeliveryTest, AnExpandingRecordWaitsForItsMemoryOrIsRejected) {
  channel_.row.set_format(static_cast<uint32_t>(RecordFormat::kString));
  Start();
  // Producers do not compress by more than a factor of 1,000.
  const auto text_of = [](size_t bytes) {
    std::string text;
    while (text.size() < bytes)
      absl::StrAppend(&text, text.size(), std::string(500, 'a'));
    return text;
  };
  const std::string fits = text_of(10U << 20);
  Put("first");
  Put(MarkedFrame(fits));
  Put(MarkedFrame(text_of(17U << 20)));
  Put("last");
  {
    const MemoryBudget::Share others(&memory_, {100U << 20});
    StepAfter(absl::Seconds(5));
    EXPECT_EQ(Delivered(), "");
    EXPECT_EQ(Progress().problem, "");
  }
  StepAfter(absl::Seconds(1));
  EXPECT_TRUE(Delivered() == absl::StrCat("first\n", fits, "\nlast\n"));
  const auto errors = ObjectsIn("bad");
  ASSERT_THAT(errors, SizeIs(1));
  EXPECT_THAT(errors.begin()->second,
              HasSubstr("limit of 16777216 bytes; raise `memory`"));
}

TEST_F(ChannelDeliveryTest, ABrokenTransformerRejectsNothing) {
  SetTransformer("exit 1");
  Start();
  for (const char* data : {"1", "2"}) Put(data);
  for (int i = 0; i < 10; ++i) StepAfter(absl::Seconds(10));
  EXPECT_THAT(Progress().problem,
              HasSubstr("program program: it ended with exit code 1"));
  SetTransformer("sed s/1/3/");
  StepAfter(absl::Seconds(10));
  EXPECT_EQ(Delivered(), "3\n2\n");
  EXPECT_THAT(ObjectsIn("bad"), IsEmpty());
}

TEST_F(ChannelDeliveryTest, RejectedRecordsCanBeRedelivered) {
  SetTransformer("awk '/2/ { exit 3 } { print }'");
  Start();
  for (const char* data : {"1", "2", "{", "3"}) Put(data);
  for (int i = 0; i < 5; ++i) StepAfter(absl::Seconds(10));
  EXPECT_EQ(Delivered(), "1\n3\n");
  EXPECT_EQ(Progress().rejected, 2U);

  SetTransformer("cat");
  const v1::RedeliveryRow last = Redeliver();
  EXPECT_FALSE(last.running());
  EXPECT_EQ(last.problem(), "");
  EXPECT_EQ(last.delivered_records(), 1U);
  EXPECT_EQ(last.rejected_records(), 1U);
  EXPECT_THAT(Delivered(), HasSubstr("2\n"));
  const auto errors = ObjectsIn("bad");
  ASSERT_THAT(errors, SizeIs(1));
  EXPECT_THAT(errors.begin()->second,
              StartsWith(R"({"errorMessage":"the record is not JSON:)"));
  EXPECT_EQ(absl::c_count(errors.begin()->second, '\n'), 1);
}

TEST_F(ChannelDeliveryTest, MembersKeepTheirHeadersThroughARedelivery) {
  channel_.row.set_with_metadata(true);
  SetTransformer("awk '/bad/ { exit 3 } { print }'");
  Start();
  // Their headers are too large to be isolated together.
  constexpr int kMembers = 280;
  client::Aggregate aggregate;
  for (int i = 1; i <= kMembers; ++i)
    aggregate.Add(
        {.partition_key = "k", .data = i < kMembers ? "1" : "\"bad\""});
  const std::string data = aggregate.Encode();
  const std::string headers =
      EncodedHeaderList({{"mark#", std::string(32'000, '\0')}});
  PutEntry entry{data, "k", ""};
  entry.headers = headers;
  ASSERT_OK(node_.PutAll("s", {entry}));
  for (int i = 0; i < 5; ++i) StepAfter(absl::Seconds(10));
  EXPECT_EQ(absl::c_count(Delivered(), '#'), kMembers - 1);
  EXPECT_EQ(Progress().rejected, 1U);

  SetTransformer("cat");
  EXPECT_EQ(Redeliver().delivered_records(), 1U);
  EXPECT_EQ(absl::c_count(Delivered(), '#'), kMembers);
}

TEST_F(ChannelDeliveryTest, AnAggregateThatMultipliesItsHeadersIsRejected) {
  Start();
  client::Aggregate aggregate;
  for (int i = 0; i < 2'100; ++i)
    aggregate.Add({.partition_key = "k", .data = "1"});
  const std::string data = aggregate.Encode();
  const std::string headers =
      EncodedHeaderList({{"name", std::string(32'000, 'v')}});
  PutEntry entry{data, "k", ""};
  entry.headers = headers;
  ASSERT_OK(node_.PutAll("s", {entry}));
  StepAfter(absl::Seconds(5));
  EXPECT_EQ(Progress().delivered, 0U);
  EXPECT_EQ(Progress().rejected, 1U);
  const auto errors = ObjectsIn("bad");
  ASSERT_THAT(errors, SizeIs(1));
  EXPECT_THAT(errors.begin()->second,
              HasSubstr("bytes of headers; the limit is"));
}

}  // namespace
}  // namespace trireme
