#include <gtest/gtest.h>

#include <utility>

#include "client/internal/producer/request_records.h"

namespace trireme::client {
namespace {

// Neighbours in a shard.
constexpr char kFirst[] =
    "49590338271490256608559692538361570989744167328310886402";
constexpr char kSecond[] =
    "49590338271490256608559692538362779915563781957485592578";
constexpr char kThird[] =
    "49590338271490256608559692538363988841383396586660298754";
// Neighbours with many digits to carry.
constexpr char kBeforeCarry[] =
    "49590338271490256608559699791793178243918523389546856450";
constexpr char kAfterCarry[] =
    "49590338271490256608559699791794387169738138018721562626";

class RequestRecordsTest : public ::testing::Test {
 protected:
  void Add(const std::string& key, const ShardMap::Shard* shard,
           const std::string& hash_key = "") {
    containers_.emplace_back(UserPut{.record = {key, key + "-data", hash_key}},
                             shard);
  }
  void Fill() { records_.Fill(containers_, form_, request_); }
  static v1::RecordBatchResult Written(const char* first) {
    v1::RecordBatchResult result;
    result.set_shard_id("shard");
    result.set_first_sequence_number(first);
    return result;
  }
  // What each container is told, by position.
  std::vector<std::string> Told(const v1::PutRecordsResponse& answer) {
    std::vector<std::string> told(containers_.size());
    records_.ForEach(
        answer, [&](uint32_t at, const v1::PutRecordsResult& result) {
          told[at] = result.error_code() + result.sequence_number();
        });
    return told;
  }

  const ShardMap::Shard one_{"stream", "one", {}, 1};
  const ShardMap::Shard two_{"stream", "two", {}, 2};
  BatchForm form_;
  std::vector<Container> containers_;
  RequestRecords records_;
  v1::PutRecordsRequest request_;
};

TEST_F(RequestRecordsTest, RecordsOfAShardShareABatch) {
  Add("a", &one_);
  Add("bb", &two_);
  Add("c", &one_);
  Add("d", &one_, "7");  // Only an entry can say where it is to go.
  Add("e", nullptr);
  Fill();
  ASSERT_EQ(request_.batches_size(), 2);
  EXPECT_EQ(request_.batches(0).shard_id(), "one");
  EXPECT_EQ(request_.batches(0).record_count(), 2u);
  EXPECT_EQ(request_.batches(1).encoded_records(),
            std::string("\2\0\0\0\7\0\0\0bbbb-data", 17));
  EXPECT_EQ(request_.batches_stream_id(), "stream");
  ASSERT_EQ(request_.records_size(), 2);
  EXPECT_EQ(request_.records(0).partition_key(), "d");

  v1::PutRecordsResponse answer;
  answer.add_records()->set_error_code("bad");
  answer.add_records()->set_sequence_number("5");
  *answer.add_batches() = Written(kFirst);
  EXPECT_FALSE(records_.AreAnsweredBy(answer));
  answer.add_batches()->add_records()->set_error_code("worse");
  ASSERT_TRUE(records_.AreAnsweredBy(answer));
  EXPECT_EQ(Told(answer),
            (std::vector<std::string>{kFirst, "worse", kSecond, "bad", "5"}));
}

TEST_F(RequestRecordsTest, TheOlderFormHasColumns) {
  form_.is_encoded = false;
  Add("a", &one_);
  Add("cc", &one_);
  Fill();
  const v1::RecordBatch& batch = request_.batches(0);
  EXPECT_EQ(batch.partition_keys(), "acc");
  EXPECT_EQ(batch.partition_key_bytes(1), 2u);
  EXPECT_EQ(batch.data(), "a-datacc-data");
  EXPECT_EQ(batch.data_bytes(1), 7u);
  EXPECT_EQ(batch.encoded_records(), "");
}

TEST_F(RequestRecordsTest, NumbersOfABatchFollowTheFirst) {
  for (int i = 0; i < 3; ++i) Add("k", &one_);
  Fill();
  v1::PutRecordsResponse answer;
  *answer.add_batches() = Written(kFirst);
  EXPECT_EQ(Told(answer), (std::vector<std::string>{kFirst, kSecond, kThird}));
  *answer.mutable_batches(0) = Written(kBeforeCarry);
  EXPECT_EQ(Told(answer)[1], kAfterCarry);
}

}  // namespace
}  // namespace trireme::client
