// A Producer's encoded batches, their compression, and headers.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "client/error.h"
#include "client/internal/producer/key_cache.h"
#include "client/internal/producer/lane_request.h"
#include "client/producer.h"
#include "tests/unit/client/fake_client_test.h"

namespace trireme::client {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

class ProducerBatchesTest : public FakeClientTest {
 protected:
  static ProducerRecord WithHeaders(const std::string& data,
                                    const std::string& hash_key = "") {
    return {.partition_key = "k",
            .data = data,
            .explicit_hash_key = hash_key,
            .headers = {{"id", data}, {"id", ""}}};
  }
  // Such as "data id=value".
  std::vector<std::string> Stored() {
    std::vector<std::string> stored;
    for (const v1::Record& record : fake_.records("s")) {
      std::string& text = stored.emplace_back(record.data());
      for (const v1::RecordHeader& header : record.headers())
        absl::StrAppend(&text, " ", header.name(), "=", header.value());
    }
    return stored;
  }
  // Puts them while the node withholds the response to an earlier record.
  std::vector<PutFuture> PutTogether(Producer& producer,
                                     std::vector<ProducerRecord> records) {
    const int requests = fake_.calls("PutRecordsStream request");
    fake_.HoldPutStreams(true);
    EXPECT_TRUE(producer.Put({"k", "first"}, nullptr).ok());
    EXPECT_TRUE(fake_.AwaitCall("PutRecordsStream request", requests + 1));
    std::vector<PutFuture> outcomes;
    outcomes.reserve(records.size());
    for (ProducerRecord& record : records)
      outcomes.push_back(producer.Put(std::move(record)));
    fake_.HoldPutStreams(false);
    return outcomes;
  }
  void ExpectOnlyHeadersFail() {
    Producer producer(*client_, {.stream_name = "s"});
    auto outcomes = PutTogether(
        producer,
        {{"k", "a"}, WithHeaders("b"), {"k", "c"}, WithHeaders("d", "7")});
    for (size_t i = 0; i < outcomes.size(); ++i) {
      EXPECT_EQ(Reason(outcomes[i].get().status()),
                i % 2 == 0 ? "" : "ResourceInUseException");
    }
    EXPECT_THAT(Stored(), ElementsAre("first", "a", "c"));
  }
};

TEST_F(ProducerBatchesTest, OnlyLargeBatchesAreCompressedUnlessThatIsOff) {
  const std::string text(9'000, 't');
  Producer producer(*client_, {.stream_name = "s"});
  ASSERT_TRUE(producer.Put({"k", text}).get().ok());
  EXPECT_EQ(fake_.compressed_batches(), 1);
  EXPECT_LT(producer.metrics().container_bytes_sent, 100U);
  ASSERT_TRUE(producer.Put({"k", text.substr(1'000)}).get().ok());
  Producer plain(*client_, {.stream_name = "s", .compression = std::nullopt});
  ASSERT_TRUE(plain.Put({"k", text}).get().ok());
  EXPECT_EQ(fake_.compressed_batches(), 1);
  EXPECT_THAT(Stored(), ElementsAre(text, text.substr(1'000), text));
}

TEST_F(ProducerBatchesTest, ANodeOfRelease04GetsColumns) {
  fake_.ActAsRelease04();
  const std::string text(9'000, 't');
  Producer producer(*client_, {.stream_name = "s"});
  ASSERT_TRUE(producer.Put({"k", text}).get().ok());
  EXPECT_EQ(fake_.batched_records(), 1);
  EXPECT_THAT(Stored(), ElementsAre(text));
}

TEST_F(ProducerBatchesTest, RetriedRecordsKeepTheirHeaders) {
  fake_.FailKey("k", "ProvisionedThroughputExceededException", 1);
  fake_.BreakPutStreamAt(2, /*written=*/false);
  Producer producer(*client_, {.stream_name = "s"});
  ASSERT_TRUE(producer.Put(WithHeaders("a")).get().ok());
  ASSERT_TRUE(producer.Put(WithHeaders("b", "7")).get().ok());
  EXPECT_EQ(producer.metrics().retries, 2U);
  EXPECT_THAT(Stored(), ElementsAre("a id=a id=", "b id=b id="));
}

TEST_F(ProducerBatchesTest, ARecordWithHeadersStaysBetweenTwoAggregates) {
  Producer producer(*client_,
                    {.stream_name = "s",
                     .aggregation = {{.buffered_time_max = absl::Hours(1)}}});
  producer.Put({"k", "first"});
  ASSERT_TRUE(producer.Flush().ok());
  fake_.SplitShard("s", "shardId-000000000000");
  fake_.HoldPutStreams(true);
  for (int i = 0; i < 5; ++i)
    producer.Put(i == 2 ? WithHeaders("h") : ProducerRecord{"k", "x"});
  fake_.HoldPutStreams(false);
  ASSERT_TRUE(producer.Close().ok());
  EXPECT_GT(producer.metrics().retries, 0U);
  EXPECT_THAT(Stored(), ElementsAre("first", Not(HasSubstr("id=")),
                                    "h id=h id=", Not(HasSubstr("id="))));
}

TEST_F(ProducerBatchesTest, ANodeOfRelease04GetsNoRecordWithHeaders) {
  fake_.ActAsRelease04();
  ExpectOnlyHeadersFail();
}

TEST_F(ProducerBatchesTest, AnUnfinishedUpgradeFailsOnlyRecordsWithHeaders) {
  fake_.RejectHeaders();
  ExpectOnlyHeadersFail();
}

TEST_F(ProducerBatchesTest, SinglePutsDoNotLoseHeadersToANodeOfRelease04) {
  fake_.ActAsRelease04();
  v1::PutRecordRequest one;
  one.set_stream_name("s");
  one.add_headers()->set_name("id");
  EXPECT_EQ(Reason(client_->PutRecord(one).status()), "ResourceInUseException");
  v1::PutRecordsRequest many;
  many.set_stream_name("s");
  many.add_records();
  many.add_records()->add_headers()->set_name("id");
  EXPECT_EQ(Reason(client_->PutRecords(many).status()),
            "ResourceInUseException");
  EXPECT_TRUE(Stored().empty());
}

TEST_F(ProducerBatchesTest, PutChecksTheLimitsOfHeaders) {
  Producer producer(*client_, {.stream_name = "s"});
  const auto error = [&](std::vector<Header> headers, size_t data_bytes = 0) {
    ProducerRecord record{"k", std::string(data_bytes, 'd')};
    record.headers = std::move(headers);
    return std::string(producer.Put(record).get().status().message());
  };
  EXPECT_EQ(error(std::vector<Header>(100, {"n", "v"})), "");
  EXPECT_THAT(error(std::vector<Header>(101, {"n", "v"})), HasSubstr("101"));
  EXPECT_THAT(error({{"", "v"}}), HasSubstr("1 to 256"));
  EXPECT_THAT(error({{"\xFF", "v"}}), HasSubstr("UTF-8"));
  EXPECT_EQ(error({{"n", std::string(32'763, 'v')}}), "");
  EXPECT_THAT(error({{"n", std::string(32'764, 'v')}}), HasSubstr("32769"));
  EXPECT_THAT(error({{"n", "v"}}, (10 << 20) - 6), HasSubstr("10485761"));
}

ShardMap EvenShards(int count, uint32_t groups) {
  v1::ListShardsResponse listed;
  const HashKey width = absl::Uint128Max() / count;
  for (int i = 0; i < count; ++i) {
    v1::Shard& shard = *listed.add_shards();
    shard.set_shard_id(absl::StrCat(i));
    shard.set_replication_group(i % groups);
    v1::HashKeyRange& range = *shard.mutable_hash_key_range();
    range.set_starting_hash_key(HashKeyText(width * i));
    range.set_ending_hash_key(HashKeyText(width * (i + 1) - 1));
  }
  return ShardMap(listed);
}

TEST(KeyCacheTest, ItFindsTheShardOfEveryKeyAlsoWhenItIsFull) {
  const ShardMap shards = EvenShards(7, 1);
  for (const size_t padding : {0, 250}) {
    KeyCache cache(shards);
    for (size_t i = 0; i < KeyCache::kKeysMax + 10; ++i) {
      const std::string key = absl::StrCat(std::string(padding, 'k'), i);
      // Short keys repeat, so that the cache starts again without a pause.
      for (int times = padding == 0 ? 2 : 1; times > 0; --times)
        ASSERT_EQ(cache.ShardOf(key), shards.ShardOf(key, "")) << key;
    }
  }
}

// A lane's strands, without its threads.
class LaneRequestTest : public ::testing::Test {
 protected:
  void Add(const ShardMap& shards, int records, size_t data_bytes) {
    for (int i = 0; i < records; ++i) {
      ProducerRecord record{absl::StrCat(i), std::string(data_bytes, 'd')};
      PutCallback done;
      NewRecord added{record, done};
      added.shard = shards.ShardOf(record.partition_key, "");
      strands_.try_emplace(added.shard->group, shared_)
          .first->second.Add(added);
    }
  }
  v1::PutRecordsRequest Send(LaneRequest& sent) {
    v1::PutRecordsRequest request;
    sent = LaneRequest::Gather(strands_, shared_);
    sent.Fill(shared_, {}, request);
    return request;
  }

  int wakes_ = 0;
  ProducerShared shared_{{.identity = {{"id", 1, 1}}},
                         /*named=*/false,
                         [this] { ++wakes_; }};
  Strands strands_;
};

TEST_F(LaneRequestTest, ABatchHasAtMost512KiBAlsoWhenItIsRetried) {
  const ShardMap shards = EvenShards(1, 1);
  Add(shards, 9, 100'000);
  LaneRequest first;
  LaneRequest second;
  EXPECT_EQ(Send(first).batches(0).record_count(), 5U);
  EXPECT_EQ(Send(second).batches(0).record_count(), 4U);
  for (LaneRequest* const sent : {&first, &second}) {
    sent->Unpack(/*attempts=*/1);
    for (Container& one : sent->containers)
      strands_.at(0).Repeat(std::move(one));
    sent->OnAnswered();
  }
  strands_.at(0).Requeue();
  const v1::PutRecordsRequest again = Send(first);
  ASSERT_EQ(again.batches_size(), 1);
  EXPECT_THAT(again.batches(0).numbers(), ElementsAre(1, 2, 3, 4, 5));
}

TEST_F(LaneRequestTest, ABacklogForManyShardsMakesLargeBatches) {
  const ShardMap shards = EvenShards(1'000, 12);
  Add(shards, 128'000, 100);
  LaneRequest sent;
  const v1::PutRecordsRequest request = Send(sent);
  EXPECT_GT(sent.count, 4'500U);
  uint64_t number = 1;
  for (const v1::RecordBatch& batch : request.batches()) {
    EXPECT_GE(batch.encoded_records().size(), 8U << 10);
    for (const uint64_t given : batch.numbers()) ASSERT_EQ(given, number++);
  }
}

TEST_F(LaneRequestTest, RecordsThatWaitForNumbersDoNotExpire) {
  const ShardMap shards = EvenShards(1, 1);
  while (shared_.numbers.TryTakeRun(NumberWindow::kRunMax) != 0) {
  }
  Add(shards, 1, 1);
  LaneRequest sent;
  EXPECT_EQ(Send(sent).batches_size(), 0);
  Outcomes outcomes;
  strands_.at(0).GiveUpExpired(absl::Now() + absl::Hours(1),
                               {absl::InfinitePast()}, absl::OkStatus(),
                               outcomes);
  for (uint64_t i = 1; i <= NumberWindow::kRunMax; ++i)
    shared_.numbers.Settle(i);
  EXPECT_EQ(wakes_, 1);
  EXPECT_THAT(Send(sent).batches(0).numbers(), ElementsAre(60'001));
}

}  // namespace
}  // namespace trireme::client
