#include "server/streams/consuming/record_selector.h"

#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "proto/common/records/aggregated_record.h"
#include "server/streams/consuming/position_text.h"
#include "tests/unit/server/broker/broker_fixture.h"
#include "tests/unit/server/broker/encoded_headers.h"
#include "trireme/v1/aggregated_record.pb.h"

namespace trireme {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class RecordSelectorTest : public ::testing::Test {
 protected:
  RecordSelectorTest() {
    node_.FinishUpgrade();
    node_.CreateActive("s", 1);
  }

  // Each user record has its key as its data.
  LeasePosition PutAggregate(const std::vector<std::string>& keys) {
    v1::AggregatedRecord message;
    for (const std::string& key : keys) {
      auto& record = *message.add_records();
      record.set_partition_key_index(message.partition_key_table_size());
      record.set_data(key);
      message.add_partition_key_table(key);
    }
    const std::string body = message.SerializeAsString();
    const auto sum = Md5Sum(body).value();
    return Put(kAggregatePartitionKey,
               absl::StrCat(kAggregateMagic, body,
                            absl::string_view(sum.data(), sum.size())));
  }
  LeasePosition Put(const std::string& key, const std::string& data) {
    return PositionAfter(
        node_.Put("s", key, data).value().sequence_number.counter,
        absl::ToUnixMillis(node_.clock.WallNow()));
  }
  std::vector<std::string> Select(size_t bytes_max = 1U << 20U) {
    const RecordRun run =
        node_
            .Get(node_.Iterator("s", "shardId-000000000000", kTrimHorizon)
                     .value())
            .value()
            .records;
    last_ = RecordSelector::For(&open_).value().Select(run, shard_, bytes_max);
    std::vector<std::string> data;
    for (const v1::UnpackedRecord& record : last_.batch.user_records())
      data.push_back(record.data());
    return data;
  }

  TestNode node_;
  v1::ConsumeOpen open_;
  SelectedShard shard_;
  Selection last_;
};

TEST_F(RecordSelectorTest, ResumesInsideAnAggregateWithoutGapOrRepeat) {
  Put("k", "first");
  PutAggregate({"x", "y", "z"});
  Put("k", "last");
  std::vector<std::string> all;
  do {
    const std::vector<std::string> batch = Select(/*bytes_max=*/1);
    ASSERT_EQ(batch.size(), 1);
    all.push_back(batch[0]);
    shard_.done = last_.stopped_after.value_or(kShardEndPosition);
  } while (last_.stopped_after.has_value());
  EXPECT_THAT(all, ElementsAre("first", "x", "y", "z", "last"));
}

TEST_F(RecordSelectorTest, FiltersUserRecordsUnlessTheCallIsRaw) {
  PutAggregate({"x", "y", "z"});
  open_.mutable_filter()->add_partition_keys("y");
  EXPECT_THAT(Select(), ElementsAre("y"));
  EXPECT_EQ(last_.batch.user_records(0).sub_sequence_number(), 1);
  EXPECT_EQ(last_.batch.filtered_count(), 2);
  open_.set_raw(true);
  EXPECT_THAT(Select(), IsEmpty());
}

TEST_F(RecordSelectorTest, ARecordMustMeetEveryCondition) {
  const std::string gold = EncodedHeaderList({{"tier", "gold"}});
  const std::string other = EncodedHeaderList({{"tier", "silver"}});
  ASSERT_OK(node_.PutAll(
      "s", {{.data = R"({"n":1})", .partition_key = "k", .headers = gold},
            {.data = R"({"n":2})", .partition_key = "k", .headers = gold},
            {.data = R"({"n":3})", .partition_key = "l", .headers = gold},
            {.data = R"({"n":4})", .partition_key = "k", .headers = other}}));
  v1::RecordFilter& filter = *open_.mutable_filter();
  filter.add_partition_keys("k");
  filter.add_headers()->set_name("tier");
  filter.mutable_headers(0)->set_value("gold");
  filter.add_patterns(R"({"data": {"n": [{"numeric": [">", 1]}]}})");
  EXPECT_THAT(Select(), ElementsAre(R"({"n":2})"));
}

TEST_F(RecordSelectorTest, SkipsOneUserRecordOrAWholeAggregate) {
  shard_.skips = {PutAggregate({"u", "v"}), PutAggregate({"x", "y", "z"})};
  shard_.skips[1].sub_sequence = 1;
  EXPECT_THAT(Select(), ElementsAre("x", "z"));
}

TEST_F(RecordSelectorTest, LeavesOutUserRecordsOfAnotherShard) {
  PutAggregate({"x", "y"});
  shard_.range = HashKeyRange{HashPartitionKey("y"), HashPartitionKey("y")};
  EXPECT_THAT(Select(), ElementsAre("y"));
}

}  // namespace
}  // namespace trireme
