#include "storage/store/flush_compression.h"

#include <string>

#include "gtest/gtest.h"
#include "tests/unit/storage/sample_bytes.h"

namespace trireme {
namespace {

class FlushCompressionTest : public ::testing::Test {
 protected:
  void AddPeriods(const std::string& block, size_t periods) {
    for (size_t bytes = 0;
         bytes < periods * FlushCompression::kSamplePeriodBytes;
         bytes += block.size())
      compression_.Add(block);
  }

  const std::string noise_ = NoiseBytes(100'003);
  const std::string text_ = TextBytes(100'003);
  FlushCompression compression_;
};

TEST_F(FlushCompressionTest, EachEstimateCoversOnlyItsOwnData) {
  AddPeriods(noise_, 8);
  EXPECT_FALSE(compression_.TakeEstimate().is_worthwhile);
  AddPeriods(text_, 8);
  const FlushCompression::Estimate estimate = compression_.TakeEstimate();
  EXPECT_TRUE(estimate.is_worthwhile);
  EXPECT_GT(estimate.ratio, 3);
}

TEST_F(FlushCompressionTest, ASmallShareOfTextIsWorthCompressing) {
  AddPeriods(noise_, 16);
  AddPeriods(text_, 4);
  const FlushCompression::Estimate estimate = compression_.TakeEstimate();
  EXPECT_TRUE(estimate.is_worthwhile);
  EXPECT_LT(estimate.ratio, 1.5);
}

TEST_F(FlushCompressionTest, EncryptedBlocksAreNotCompressedForTheirHeaders) {
  for (int i = 0; i < 200; ++i) compression_.Add(text_, text_.size());
  EXPECT_FALSE(compression_.TakeEstimate().is_worthwhile);
  for (int i = 0; i < 200; ++i) compression_.Add(text_, text_.size() / 2);
  EXPECT_TRUE(compression_.TakeEstimate().is_worthwhile);
}

TEST_F(FlushCompressionTest, ASmallFlushIsAlwaysCompressed) {
  compression_.Add(noise_);
  EXPECT_TRUE(compression_.TakeEstimate().is_worthwhile);
}

}  // namespace
}  // namespace trireme
