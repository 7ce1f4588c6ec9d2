#include "server/cluster/inspection/record_search.h"

#include <algorithm>
#include <random>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "client/internal/format/aggregation.h"
#include "gmock/gmock.h"
#include "server/cluster/inspection/hot_keys.h"
#include "server/cluster/inspection/inspection.h"
#include "server/schemas/schema_registry.h"
#include "tests/unit/server/broker/broker_fixture.h"
#include "tests/unit/server/broker/encoded_headers.h"

namespace trireme {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using Texts = std::vector<std::string>;

// The tail buffers are small, so that reads come from memory and from the disk.
class RecordSearchTest : public testing::Test {
 protected:
  RecordSearchTest() {
    node_.CreateActive("s", 4);
    request_.set_stream_name("s");
  }

  std::string Put(const std::string& key, const std::string& data) {
    node_.Advance(absl::Milliseconds(1));
    const auto put = node_.Put("s", key, data);
    EXPECT_OK(put);
    return put->sequence_number.ToString();
  }
  void PutWithHeaders(const std::string& data, const std::string& headers) {
    node_.Advance(absl::Milliseconds(1));
    PutEntry entry{data, "a", ""};
    entry.headers = headers;
    EXPECT_OK(node_.PutAll("s", {entry}));
  }
  std::string PutAggregate(const Texts& members) {
    client::Aggregate aggregate;
    for (const std::string& data : members)
      aggregate.Add({.partition_key = "member", .data = data});
    return Put("a", aggregate.Encode());
  }
  // Single records, batches, aggregates and large records, around a split.
  Texts PutMixture(uint64_t seed) {
    std::mt19937_64 random(seed);
    Texts all;
    for (int step = 0; step < 120; ++step) {
      if (step == 60) Split();
      const uint64_t kind = random() % 16;
      const size_t count = kind == 0 ? 500 : (kind < 3 ? 7 : 1);
      Texts batch;
      for (size_t i = 0; i < count; ++i) {
        batch.push_back(absl::StrCat(
            all.size() + i, std::string(kind == 3 ? 200'000 : 0, ' ')));
      }
      all.insert(all.end(), batch.begin(), batch.end());
      if (kind == 1) {
        PutAggregate(batch);
        continue;
      }
      const std::string key = absl::StrCat(random() % 9);
      std::vector<PutEntry> entries;
      for (const std::string& data : batch) entries.push_back({data, key, ""});
      node_.Advance(absl::Milliseconds(1));
      EXPECT_OK(node_.PutAll("s", entries));
    }
    return all;
  }
  void Split() {
    ASSERT_OK(node_.Split("s", "0", HashKeyToString(HashKey(1) << 125)));
    for (int step = 0; step < 5; ++step) {
      node_.lifecycle.RunOnce();
      node_.Settle();
    }
    ASSERT_EQ(node_.broker.catalog().Find("s")->open.size(), 5U);
  }

  absl::StatusOr<v1::SearchRecordsResponse> Search() {
    RecordDecoder decoder(SchemaRegistry(&node_.broker.tables()).Known(),
                          [](const SchemaId&) { return true; });
    const StreamPtr stream = node_.broker.catalog().Find("s");
    return RecordSearch({&node_.broker.reader(), &signer_, &decoder, Account()},
                        stream.get(), &request_)
        .Run(node_.clock.WallNow(), [this] { return is_late_; });
  }
  // Follows the cursor to the end, and leaves it in the request.
  Texts SearchAll() {
    Texts found;
    for (int calls = 0; calls < 100'000; ++calls) {
      const auto page = Search();
      EXPECT_OK(page);
      if (!page.ok()) return found;
      for (const auto& record : page->records()) found.push_back(record.data());
      request_.set_cursor(page->cursor());
      if (page->complete()) return found;
    }
    ADD_FAILURE() << "the search makes no progress";
    return found;
  }
  Texts SearchAgain(bool newest_first) {
    request_.clear_cursor();
    request_.set_newest_first(newest_first);
    return SearchAll();
  }

  TestNode node_{0, 64 << 10};
  const TokenSigner signer_{"test", "secret"};
  v1::SearchRecordsRequest request_;
  bool is_late_ = false;
};

TEST_F(RecordSearchTest, EveryPageSizeReturnsEachRecordOnceAndInOrder) {
  const Texts put = PutMixture(1);
  for (const uint32_t limit : {13U, 50U, 1000U}) {
    request_.set_limit(limit);
    EXPECT_TRUE(SearchAgain(false) == put) << limit;
    EXPECT_TRUE(SearchAgain(true) == Texts(put.rbegin(), put.rend())) << limit;
  }
}

TEST_F(RecordSearchTest, ASearchThatIsAlwaysLateStillFinishes) {
  const Texts put = PutMixture(2);
  is_late_ = true;
  EXPECT_TRUE(SearchAgain(false) == put);
  EXPECT_TRUE(SearchAgain(true) == Texts(put.rbegin(), put.rend()));
}

TEST_F(RecordSearchTest, ATailReturnsOnlyNewRecordsAlsoAfterASplit) {
  Put("k", "before");
  node_.Advance(absl::Milliseconds(1));
  request_.set_now(true);
  EXPECT_THAT(SearchAll(), IsEmpty());
  const Texts put = PutMixture(3);
  EXPECT_TRUE(SearchAll() == put);
  EXPECT_THAT(SearchAll(), IsEmpty());
  Put("k", "last");
  EXPECT_THAT(SearchAll(), ElementsAre("last"));
}

TEST_F(RecordSearchTest, LaterPagesDoNotGetRecordsThatArrivedSince) {
  for (const char* const key : {"1", "2", "3", "4"}) Put(key, key);
  request_.set_newest_first(true);
  request_.set_limit(1);
  request_.set_cursor(Search()->cursor());
  for (const char* const key : {"1", "2", "3", "4"}) Put(key, "new");
  EXPECT_THAT(SearchAll(), ElementsAre("3", "2", "1"));
}

TEST_F(RecordSearchTest, ATimeIsIncludedInBothDirections) {
  Put("1", "a");
  Put("2", "b");
  const int64_t time_ms = absl::ToUnixMillis(node_.clock.WallNow());
  Put("3", "c");
  request_.mutable_timestamp()->set_seconds(time_ms / 1000);
  request_.mutable_timestamp()->set_nanos(
      static_cast<int32_t>(time_ms % 1000 * 1'000'000));
  EXPECT_THAT(SearchAgain(false), ElementsAre("b", "c"));
  EXPECT_THAT(SearchAgain(true), ElementsAre("b", "a"));
}

TEST_F(RecordSearchTest, ASequenceNumberSelectsOneMemberOfAnAggregate) {
  Put("a", "first");
  request_.set_sequence_number(PutAggregate({"x", "y", "z"}));
  Put("a", "last");
  request_.set_sub_sequence_number(1);
  request_.set_limit(1);
  EXPECT_THAT(SearchAgain(false), ElementsAre("y", "z", "last"));
  EXPECT_THAT(SearchAgain(true), ElementsAre("y", "x", "first"));
}

TEST_F(RecordSearchTest, ExpiredRecordsEndABackwardSearch) {
  Put("k", "expired");
  node_.Advance(absl::Hours(25));
  Put("k", "kept");
  EXPECT_THAT(SearchAgain(true), ElementsAre("kept"));
  EXPECT_THAT(SearchAgain(false), ElementsAre("kept"));
}

TEST_F(RecordSearchTest, AShardWhoseLogIsNotHereYetIsNotTakenForEmpty) {
  Stream stream = *node_.broker.catalog().Find("s");
  Shard missing = stream.shards.back();
  missing.index = ShardIndex(4);
  stream.shards.push_back(missing);
  for (const bool newest_first : {false, true}) {
    v1::SearchCursor start;
    start.set_newest_first(newest_first);
    RecordMerge merge(&node_.broker.reader(), &stream, {&stream.shards.back()},
                      start);
    ASSERT_FALSE(merge.done());
    EXPECT_EQ(ReasonOf(merge.Step().status()), ErrorReason::kNoLeader);
  }
}

TEST_F(RecordSearchTest, AKeyIsSearchedInItsShardsOnly) {
  for (int i = 0; i < 40; ++i) Put(absl::StrCat(i % 20), absl::StrCat(i));
  request_.set_partition_key("7");
  EXPECT_EQ(Search()->scanned_records(), 40U);
  request_.set_key_shards_only(true);
  EXPECT_LT(Search()->scanned_records(), 20U);
  EXPECT_THAT(SearchAll(), ElementsAre("7", "27"));
}

TEST_F(RecordSearchTest, RecordsThatAFilterCannotReadAreCounted) {
  Put("k", "\x1F\x8B");
  Put("k", R"({"n":1)");
  Put("k", "plain text");
  Put("k", R"({"n":1})");
  EXPECT_EQ(Search()->unreadable_records(), 0U);
  request_.set_text("absent");
  EXPECT_EQ(Search()->unreadable_records(), 1U);
  request_.clear_text();
  request_.set_json_field("n");
  const auto page = Search();
  EXPECT_EQ(page->records_size(), 1);
  EXPECT_EQ(page->unreadable_records(), 2U);
  EXPECT_EQ(page->unreadable_reason(), "the gzip data is truncated");
}

TEST_F(RecordSearchTest, APreviewSaysHowLargeTheRecordIs) {
  Put("k", "0123456789");
  request_.set_preview_bytes(4);
  const auto page = Search();
  EXPECT_EQ(page->records(0).data(), "0123");
  EXPECT_EQ(page->records(0).data_bytes(), 10U);
}

TEST_F(RecordSearchTest, ForeignCursorsAndSequenceNumbersAreRejected) {
  request_.set_cursor(Search()->cursor());
  request_.set_newest_first(true);
  EXPECT_THAT(Search().status().message(), HasSubstr("cursor does not belong"));
  request_.clear_cursor();
  request_.set_sequence_number(
      SequenceNumber{1'600'000'000, {}, 1, 1}.ToString());
  EXPECT_THAT(Search().status().message(), HasSubstr("does not belong to any"));
  request_.set_limit(1001);
  EXPECT_THAT(CheckSearch(request_).message(), HasSubstr("1000"));
}

TEST_F(RecordSearchTest, AKeyWithMostOfALightLoadIsTheHottest) {
  Put("old", std::string(1000, 'x'));
  node_.Advance(absl::Minutes(6));
  Put("cold", "x");
  PutAggregate({"xx", "xx", "xx"});
  v1::SampleHotKeysRequest request;
  request.set_stream_name("s");
  const auto hot = node_.Run(
      node_.broker.inspection().SampleHotKeys(request, node_.Context()));
  ASSERT_OK(hot);
  ASSERT_EQ(hot->keys_size(), 2);
  EXPECT_EQ(hot->keys(0).partition_key(), "member");
  EXPECT_EQ(hot->keys(0).records(), 3U);
  EXPECT_EQ(hot->keys(0).bytes(), 24U);
  EXPECT_EQ(hot->sampled_bytes(), 29U);
}

TEST_F(RecordSearchTest, AHotKeySampleSaysThatItRanOutOfTime) {
  Put("k", "x");
  for (const bool is_late : {false, true}) {
    const auto hot =
        CountHotKeys(node_.broker.reader(), *node_.broker.catalog().Find("s"),
                     {}, node_.clock.WallNow(), [is_late] { return is_late; });
    EXPECT_EQ(hot->timed_out(), is_late);
    EXPECT_EQ(hot->keys().empty(), is_late);
  }
}

TEST_F(RecordSearchTest, AfterASplitTheLoadAndTheHotKeyAreThoseOfTheChild) {
  const auto shard_loads = [this] {
    v1::GetStreamMetricsRequest request;
    request.set_stream_name("s");
    request.set_include_load(true);
    return node_
        .Run(node_.broker.inspection().GetStreamMetrics(request,
                                                        node_.Context()))
        ->shards();
  };
  shard_loads();  // It starts the measurement.
  node_.Advance(absl::Minutes(1));
  // The hash of this key is in the first shard.
  ASSERT_OK(node_.Put("s", "a", "in the parent"));
  Split();
  for (int i = 0; i < 20; ++i) ASSERT_OK(node_.Put("s", "a", "in the child"));
  node_.Advance(absl::Seconds(10));
  const auto loads = shard_loads();
  ASSERT_EQ(loads.size(), 1);
  EXPECT_FLOAT_EQ(loads[0].records_per_second(), 2);
  v1::SampleHotKeysRequest request;
  request.set_stream_name("s");
  const auto hot = node_.Run(
      node_.broker.inspection().SampleHotKeys(request, node_.Context()));
  ASSERT_EQ(hot->keys_size(), 1);
  EXPECT_EQ(hot->keys(0).shard_id(), loads[0].shard_id());
}

TEST_F(RecordSearchTest, AHeaderSelectsRecordsAndTheMembersOfAggregates) {
  Put("a", "none");
  PutWithHeaders("twice", EncodedHeaderList({{"h", ""}, {"h", "\xFF"}}));
  PutWithHeaders("other", EncodedHeaderList({{"H", "\xFF"}}));
  client::Aggregate aggregate;
  for (const char* data : {"x", "y"})
    aggregate.Add({.partition_key = "member", .data = data});
  const std::string shared = EncodedHeaderList({{"h", "\xFF"}});
  PutWithHeaders(aggregate.Encode(), shared);
  request_.set_limit(1);
  request_.set_header_value("\xFF");
  EXPECT_THAT(std::string(CheckSearch(request_).message()),
              HasSubstr("needs a header_name"));
  request_.set_header_name("h");
  EXPECT_THAT(SearchAgain(false), ElementsAre("twice", "x", "y"));
  request_.set_header_value("");
  EXPECT_THAT(SearchAgain(false), ElementsAre("twice"));
  request_.clear_header_value();
  EXPECT_THAT(SearchAgain(true), ElementsAre("y", "x", "twice"));
  request_.clear_cursor();
  EXPECT_EQ(*EncodeHeaders(Search()->records(0).headers()), shared);
}

TEST_F(RecordSearchTest, HeadersCountTowardTheSizeOfAPage) {
  const std::string large =
      EncodedHeaderList({{"h", std::string(32'000, 'v')}});
  for (int i = 0; i < 80; ++i) PutWithHeaders("", large);
  request_.set_limit(100);
  EXPECT_LT(Search()->records_size(), 70);
  EXPECT_EQ(SearchAll().size(), 80U);
}

}  // namespace
}  // namespace trireme
