#include "proto/common/records/batch_compression.h"

#include <array>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "storage/base/entry_payload.h"
#include "storage/base/record.h"
#include "tests/unit/storage/sample_bytes.h"

namespace trireme {
namespace {

std::string CompressOne(BatchCompressor& compressor, uint32_t stream,
                        absl::string_view batch) {
  return compressor.Compress(stream, std::array{batch});
}

TEST(BatchCompressorTest, PiecesExpandToTheirConcatenation) {
  const std::string first = TextBytes(9'000, 1);
  const std::string second = TextBytes(5'000, 2);
  const std::string frame = BatchCompressor().Compress(
      1, std::array<absl::string_view, 2>{first, second});
  EXPECT_LT(frame.size(), 7'000U);
  EXPECT_EQ(ExpandedBytes(frame), 14'000U);
  std::string out = "header and more";
  ASSERT_TRUE(ExpandBatch(frame, &out, 6).ok());
  EXPECT_EQ(out, "header" + first + second);
}

TEST(BatchCompressorTest, AStreamThatDoesNotCompressIsTriedAgainLater) {
  BatchCompressor compressor;
  const std::string text = TextBytes(9'000);
  EXPECT_EQ(CompressOne(compressor, 1, NoiseBytes(9'000)), "");
  EXPECT_NE(CompressOne(compressor, 2, text), "");
  for (int i = 0; i < BatchCompressor::kSkippedBatches; ++i)
    EXPECT_EQ(CompressOne(compressor, 1, text), "") << i;
  EXPECT_NE(CompressOne(compressor, 1, text), "");
}

TEST(BatchCompressorTest, AFrameDoesNotDependOnEarlierBatches) {
  BatchCompressor used;
  uint32_t stream = 0;
  for (const size_t bytes : {100'000, 9'000, 600'000, 20'000}) {
    EXPECT_EQ(CompressOne(used, ++stream, NoiseBytes(700'000 - bytes)), "");
    const std::string text = TextBytes(bytes);
    const std::string frame = CompressOne(used, 0, text);
    BatchCompressor fresh;
    EXPECT_TRUE(frame == CompressOne(fresh, 0, text)) << bytes;
    std::string out;
    ASSERT_TRUE(ExpandBatch(frame, &out).ok());
    EXPECT_TRUE(out == text) << bytes;
  }
}

TEST(BatchCompressorTest, ACorruptFrameNeverExpandsToOtherBytes) {
  BatchCompressor compressor;
  const std::string text = TextBytes(600);
  const std::string frame = CompressOne(compressor, 1, text);
  ASSERT_NE(frame, "");
  std::string out;
  for (size_t at = 0; at < frame.size(); ++at) {
    EXPECT_TRUE(absl::IsDataLoss(ExpandBatch(frame.substr(0, at), &out))) << at;
    std::string changed = frame;
    changed[at] ^= 0x04;
    EXPECT_TRUE(!ExpandBatch(changed, &out).ok() || out == text) << at;
  }
}

TEST(BatchCompressorTest, AFrameAboveTheLimitIsRejectedByItsHeader) {
  const std::string zeros(kExpandedBatchBytesMax + 1, '\0');
  EXPECT_FALSE(BatchCompressor().Takes(zeros.size()));
  Compressor compressor;
  std::string out;
  std::string room;
  EXPECT_TRUE(
      absl::IsDataLoss(ExpandBatch(compressor.Compress(zeros, &room), &out)));
  EXPECT_EQ(out, "");
}

class CompressedPayloadTest : public ::testing::Test {
 protected:
  CompressedPayloadTest() {
    AppendRecord({"key", TextBytes(5'000)}, &text_);
    AppendRecord({"key", NoiseBytes(20'000)}, &noise_);
  }

  static ShardKey InStream(uint32_t stream) {
    return {StreamId(stream), ShardIndex(0)};
  }

  std::string text_;
  std::string noise_;
  BatchCompressor compressor_;
};

TEST_F(CompressedPayloadTest, OnlyLargeBatchesThatShrinkAreCompressed) {
  const std::vector<ShardBatch> pieces = {{InStream(1), 1, text_},
                                          {InStream(1), 1, text_},
                                          {InStream(2), 1, text_},
                                          {InStream(3), 1, noise_}};
  const std::string payload = EncodeRecordsPayload(7, pieces, &compressor_);
  EXPECT_EQ(payload[1], 2);
  const std::vector<ShardBatch> batches = DecodePayload(payload)->batches;
  ASSERT_EQ(batches.size(), 3U);
  EXPECT_TRUE(batches[0].is_compressed());
  EXPECT_EQ(batches[0].record_count, 2U);
  EXPECT_EQ(batches[0].record_bytes(), 2 * text_.size());
  std::string buffer;
  EXPECT_EQ(batches[0].Records(&buffer).value(), text_ + text_);
  EXPECT_EQ(batches[1].batch, text_);
  EXPECT_EQ(batches[2].batch, noise_);

  std::string as_first_version = payload;
  as_first_version[1] = 1;
  EXPECT_TRUE(absl::IsDataLoss(DecodePayload(as_first_version).status()));
}

TEST_F(CompressedPayloadTest, WithNothingCompressedTheFormatIsTheFirstOne) {
  const std::vector<ShardBatch> pieces = {{InStream(1), 1, text_},
                                          {InStream(2), 1, noise_}};
  const std::string payload = EncodeRecordsPayload(7, pieces, &compressor_);
  EXPECT_EQ(payload[1], 1);
  EXPECT_EQ(payload, EncodeRecordsPayload(7, pieces));
}

}  // namespace
}  // namespace trireme
