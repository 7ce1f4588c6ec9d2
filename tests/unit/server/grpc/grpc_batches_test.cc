// Records in batches, as producers send them.
#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "client/producer.h"
#include "gmock/gmock.h"
#include "server/base/api/range_digest.h"
#include "tests/unit/server/grpc/grpc_server_fixture.h"

namespace trireme {
namespace {

using ::testing::HasSubstr;

class BatchesTest : public GrpcServerTest {
 protected:
  v1::PutRecordsRequest Batch(const std::vector<std::string>& keys) {
    v1::PutRecordsRequest request;
    request.set_stream_name("s");
    const StreamPtr stream = node_.replica.state().catalog().Find("s");
    request.set_batches_stream_id(StreamIdToString(stream->id));
    v1::RecordBatch& batch = *request.add_batches();
    batch.set_shard_id("shardId-000000000000");
    for (const std::string& key : keys) {
      batch.mutable_partition_keys()->append(key);
      batch.add_partition_key_bytes(static_cast<uint32_t>(key.size()));
      batch.mutable_data()->append("data");
      batch.add_data_bytes(4);
    }
    return request;
  }
  grpc::Status Put(const v1::PutRecordsRequest& request) {
    grpc::ClientContext context;
    response_.Clear();
    return records_->PutRecords(&context, request, &response_);
  }
  std::string ErrorOf(const v1::PutRecordsRequest& request) {
    const grpc::Status status = Put(request);
    EXPECT_EQ(status.error_code(), grpc::StatusCode::INVALID_ARGUMENT);
    return status.error_message();
  }
  // Where each record of the stream stands, by its data.
  std::map<std::string, std::pair<std::string, std::string>> Places(
      int shards) {
    std::map<std::string, std::pair<std::string, std::string>> places;
    for (int shard = 0; shard < shards; ++shard) {
      const std::string id = absl::StrCat("shardId-00000000000", shard);
      v1::GetRecordsRequest request;
      request.set_shard_iterator(
          *node_.Iterator("s", id, ShardIteratorType::kTrimHorizon));
      v1::GetRecordsResponse response;
      do {
        grpc::ClientContext context;
        EXPECT_TRUE(records_->GetRecords(&context, request, &response).ok());
        for (const v1::Record& record : response.records()) {
          places[record.data()] = {id, record.sequence_number()};
        }
        request.set_shard_iterator(response.next_shard_iterator());
      } while (response.records_size() > 0);
    }
    return places;
  }

  v1::PutRecordsResponse response_;
};

TEST_F(BatchesTest, RecordsOfAProducerStandWhereItIsTold) {
  CreateStream("s", 3);
  auto client = client::Client::Create(
      {.endpoints = {absl::StrCat("127.0.0.1:", server_->port())},
       .credentials = nullptr});
  ASSERT_TRUE(client.ok()) << client.status();
  absl::Mutex mu;
  std::map<std::string, std::pair<std::string, std::string>> told;
  client::Producer producer(**client, {.stream_name = "s"});
  for (int i = 0; i < 5'000; ++i) {
    const std::string data = absl::StrCat(i);
    // The first answer says that batches are taken.
    if (i == 1) producer.Flush();
    ASSERT_TRUE(
        producer
            .Put({absl::StrCat("key-", i % 97), data},
                 [&, data](const absl::StatusOr<client::PutOutcome>& outcome) {
                   ASSERT_TRUE(outcome.ok()) << outcome.status();
                   absl::MutexLock lock(&mu);
                   told[data] = {outcome->shard_id, outcome->sequence_number};
                 })
            .ok());
  }
  producer.Close();
  EXPECT_EQ(told.size(), 5'000u);
  EXPECT_EQ(told, Places(3));
  const client::ProducerMetrics metrics = producer.metrics();
  EXPECT_EQ(metrics.user_records_put, 5'000u);
  EXPECT_EQ(metrics.container_records_put, 5'000u);
  EXPECT_EQ(metrics.buffering_time.count, 5'000u);
  EXPECT_EQ(metrics.pending_bytes, 0u);
}

TEST_F(BatchesTest, RecordsOfAClosedShardGoWhereTheirKeysBelong) {
  CreateStream("s", 1);
  const std::vector<std::string> keys = {"a", "b", "c", "d", "e", "f"};
  ASSERT_TRUE(Put(Batch(keys)).ok());
  ASSERT_EQ(response_.batches_size(), 1);
  EXPECT_EQ(response_.batches(0).shard_id(), "shardId-000000000000");
  EXPECT_EQ(response_.batches(0).records_size(), 0);
  grpc::ClientContext context;
  v1::SplitShardRequest split;
  split.set_stream_name("s");
  split.set_shard_to_split("shardId-000000000000");
  split.set_new_starting_hash_key("170141183460469231731687303715884105728");
  v1::SplitShardResponse accepted;
  ASSERT_TRUE(streams_->SplitShard(&context, split, &accepted).ok());
  AwaitActive("s");
  ASSERT_TRUE(Put(Batch(keys)).ok());
  ASSERT_EQ(response_.batches(0).records_size(), 6);
  std::map<std::string, int> shards;
  for (const auto& result : response_.batches(0).records()) {
    ++shards[result.shard_id()];
  }
  EXPECT_EQ(shards.size(), 2u);
  EXPECT_FALSE(shards.contains("shardId-000000000000"));
}

TEST_F(BatchesTest, ShardsOfAnotherStreamMeanNothing) {
  CreateStream("s", 2);
  v1::PutRecordsRequest request = Batch({"a", "b", "c", "d", "e", "f"});
  request.set_batches_stream_id("77");
  ASSERT_TRUE(Put(request).ok());
  EXPECT_EQ(response_.batches(0).records_size(), 6);
}

TEST_F(BatchesTest, AShardWithAnotherRangeCountsAsClosed) {
  CreateStream("s", 2);
  v1::PutRecordsRequest request = Batch({"a", "b"});
  request.mutable_batches(0)->set_range_digest(
      RangeDigest(DivideHashKeySpace(1)[0]));
  ASSERT_TRUE(Put(request).ok());
  ASSERT_EQ(response_.batches(0).records_size(), 2);
  EXPECT_EQ(response_.batches(0).records(0).shard_id(), "shardId-000000000000");
  EXPECT_EQ(response_.batches(0).records(1).shard_id(), "shardId-000000000001");
}

TEST(RangeDigestTest, ItDiffersBetweenRangesAndNotBetweenReleases) {
  std::set<uint64_t> digests;
  for (uint32_t count = 1; count <= 256; ++count) {
    for (const HashKeyRange& range : DivideHashKeySpace(count))
      EXPECT_TRUE(digests.insert(RangeDigest(range)).second) << count;
  }
  EXPECT_EQ(RangeDigest({0, absl::Uint128Max()}), 0x5765787cf9f1832fu);
}

TEST_F(BatchesTest, PartsThatDoNotFitEachOtherAreRefusedByName) {
  CreateStream("s", 1);
  v1::PutRecordsRequest request = Batch({});
  EXPECT_THAT(ErrorOf(request), HasSubstr("it is empty"));
  request = Batch({"k"});
  request.mutable_batches(0)->add_data_bytes(0);
  EXPECT_THAT(ErrorOf(request), HasSubstr("data_bytes has 2 entries"));
  request = Batch({"k"});
  request.mutable_batches(0)->set_data("more than that");
  EXPECT_THAT(ErrorOf(request),
              HasSubstr("data has 14 bytes, but its lengths add up to 4"));
  request = Batch({"k", "l"});
  request.mutable_batches(0)->add_numbers(1);
  EXPECT_THAT(ErrorOf(request), HasSubstr("numbers has 1 entry;"));
  request = Batch({"\u00e9", "l"});
  request.mutable_batches(0)->set_partition_key_bytes(0, 1);
  request.mutable_batches(0)->set_partition_key_bytes(1, 2);
  EXPECT_THAT(ErrorOf(request),
              HasSubstr("the partition key of record 2 is not valid UTF-8"));
  request = Batch({""});
  EXPECT_THAT(ErrorOf(request), HasSubstr("records.1.member.partitionKey"));
  EXPECT_TRUE(Put(Batch(std::vector<std::string>(5'000, "k"))).ok());
  request = Batch(std::vector<std::string>(5'001, "k"));
  EXPECT_THAT(ErrorOf(request), HasSubstr("less than or equal to 5000"));
}

}  // namespace
}  // namespace trireme
