#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <functional>
#include <random>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "client/error.h"
#include "client/record_views.h"
#include "proto/common/records/batch_compression.h"
#include "proto/common/records/plain_record.h"
#include "proto/common/records/record_headers.h"
#include "proto/common/records/sequence_step.h"

namespace trireme::client {
namespace {

std::string NumberEndingIn(const std::string& digits) {
  return "49" + std::string(54 - digits.size(), '0') + digits;
}

v1::RecordBlock BlockOf(const std::vector<PlainRecord>& records,
                        v1::Compression compression) {
  v1::RecordBlock block;
  block.set_first_sequence_number(NumberEndingIn("7"));
  block.set_arrival_ms(3'005);
  block.set_record_count(static_cast<uint32_t>(records.size()));
  block.set_compression(compression);
  std::string batch;
  for (const PlainRecord& record : records) AppendPlainRecord(record, &batch);
  std::string frame;
  if (compression == v1::COMPRESSION_ZSTD)
    batch = std::string(trireme::Compressor().Compress(batch, &frame));
  block.set_encoded_records(batch);
  return block;
}

class RecordViewsTest : public ::testing::Test {
 protected:
  // The message of the error, which must leave no records.
  std::string Rejection() {
    const absl::Status status = views_.Assign(response_);
    EXPECT_TRUE(absl::IsDataLoss(status)) << status;
    EXPECT_EQ(Reason(status), kCorruptBlock);
    EXPECT_TRUE(views_.empty());
    return std::string(status.message());
  }

  const std::string x_ = std::string(1000, 'x');
  const std::string y_ = std::string(2000, 'y');
  v1::GetRecordsResponse response_;
  RecordViews views_;
};

TEST_F(RecordViewsTest, BlocksGiveTheirRecordsInOrder) {
  std::string headers;
  ASSERT_TRUE(AddHeader({"a", "\xFF"}, &headers).ok());
  ASSERT_TRUE(AddHeader({"a", ""}, &headers).ok());
  *response_.add_blocks() =
      BlockOf({{"k", x_}, {"l", "", headers}, {"", "z"}}, v1::COMPRESSION_ZSTD);
  *response_.add_blocks() =
      BlockOf({{"m", "plain"}}, v1::COMPRESSION_UNSPECIFIED);
  *response_.add_blocks() = BlockOf({{"n", y_}}, v1::COMPRESSION_ZSTD);
  ASSERT_TRUE(views_.Assign(response_).ok());
  std::vector<std::string> got;
  for (const RecordView& view : views_)
    got.push_back(absl::StrCat(view.partition_key(), ":", view.data()));
  EXPECT_THAT(
      got, ::testing::ElementsAre("k:" + x_, "l:", ":z", "m:plain", "n:" + y_));
  EXPECT_EQ(views_[2].sequence_number(),
            NumberEndingIn("2417851639229258349412359"));
  EXPECT_EQ(views_[3].sequence_number(), NumberEndingIn("7"));

  UserRecord copy;
  views_[1].CopyTo(&copy);
  EXPECT_EQ(copy.headers, (std::vector<Header>{{"a", "\xFF"}, {"a", ""}}));
  EXPECT_EQ(copy.approximate_arrival_timestamp, absl::FromUnixMillis(3'005));
  EXPECT_EQ(copy.bytes(), 1 + headers.size());
  views_[2].CopyTo(&copy);
  EXPECT_TRUE(copy.headers.empty());
  EXPECT_EQ(copy.data, "z");
}

TEST_F(RecordViewsTest, ARecordMessageIsCopiedBackUnchanged) {
  v1::Record& record = *response_.add_records();
  record.set_sequence_number(NumberEndingIn("1"));
  record.mutable_approximate_arrival_timestamp()->set_seconds(3);
  record.mutable_approximate_arrival_timestamp()->set_nanos(5'000'000);
  record.set_partition_key("k");
  record.set_data("data");
  record.add_headers()->set_name("empty");
  *record.add_headers() = record.headers(0);
  record.mutable_headers(1)->set_value("\xFF");
  ASSERT_TRUE(views_.Assign(response_).ok());
  ASSERT_EQ(views_.size(), 1u);
  v1::Record copy;
  copy.add_headers()->set_name("stale");
  views_[0].CopyTo(&copy);
  EXPECT_EQ(copy.DebugString(), record.DebugString());
}

TEST_F(RecordViewsTest, ABadBlockFailsTheWholeResponse) {
  using Block = v1::RecordBlock;
  const std::vector<std::pair<std::string, std::function<void(Block&)>>> cases =
      {{"exactly 1 ", [](Block& b) { b.set_record_count(1); }},
       {"exactly 3 ", [](Block& b) { b.set_record_count(3); }},
       {"exactly 4294967295", [](Block& b) { b.set_record_count(~0U); }},
       {"no records", [](Block& b) { b.set_record_count(0); }},
       {"invalid sequence", [](Block& b) { b.set_first_sequence_number("7"); }},
       {"exceed 56 digits",
        [](Block& b) { b.set_first_sequence_number(std::string(56, '9')); }},
       {"compression is unknown",
        [](Block& b) { b.set_compression(static_cast<v1::Compression>(9)); }},
       {"declare a size", [](Block& b) { b.set_encoded_records("plain"); }},
       {"cannot decompress",
        [](Block& b) { b.mutable_encoded_records()->back() ^= 1; }}};
  const Block good = BlockOf({{"k", x_}, {"k", y_}}, v1::COMPRESSION_ZSTD);
  for (const auto& [message, change] : cases) {
    response_.Clear();
    *response_.add_blocks() = good;
    change(*response_.add_blocks() = good);
    EXPECT_THAT(Rejection(), ::testing::HasSubstr(message));
  }
  *response_.mutable_blocks(1) = good;
  response_.add_records();
  EXPECT_THAT(Rejection(), ::testing::HasSubstr("both blocks and records"));
}

TEST_F(RecordViewsTest, DecompressionIsBounded) {
  const std::string largest((11 << 20) - sizeof(RecordPrefix), 'x');
  *response_.add_blocks() = BlockOf({{"k", largest}}, v1::COMPRESSION_ZSTD);
  EXPECT_THAT(Rejection(), ::testing::HasSubstr("up to 11 MiB"));
  *response_.mutable_blocks(0) = BlockOf({{"", largest}}, v1::COMPRESSION_ZSTD);
  ASSERT_TRUE(views_.Assign(response_).ok());
  EXPECT_TRUE(views_[0].data() == largest);
  for (int i = 0; i < 2; ++i) *response_.add_blocks() = response_.blocks(0);
  EXPECT_THAT(Rejection(), ::testing::HasSubstr("exceed 32 MiB"));
}

TEST(SequenceStepTest, ItAgreesWithLongMultiplication) {
  const std::string step = std::string(31, '0') + "1208925819614629174706176";
  std::mt19937 random(7);
  for (int round = 0; round < 2000; ++round) {
    const auto records = static_cast<uint32_t>(random() >> round % 32);
    // Nines make the carry go far.
    std::string number(56, '9');
    for (char& digit : number) {
      if (random() % (1 + round % 40) == 0) digit = "0123456789"[random() % 10];
    }
    std::string expected = number;
    uint64_t carry = 0;
    for (size_t i = expected.size(); i-- > 0; carry /= 10) {
      carry += (expected[i] - '0') + uint64_t{records} * (step[i] - '0');
      expected[i] = static_cast<char>('0' + carry % 10);
    }
    ASSERT_EQ(AdvanceSequenceNumber(records, &number), carry == 0);
    ASSERT_EQ(number, expected);
  }
}

}  // namespace
}  // namespace trireme::client
