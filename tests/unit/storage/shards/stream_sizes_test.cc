#include "storage/shards/stream_sizes.h"

#include <cstdint>
#include <set>
#include <string>

#include "gtest/gtest.h"
#include "storage/store/block.h"
#include "storage/store/block_sizes.h"
#include "tests/unit/storage/sample_bytes.h"
#include "tests/unit/storage/state/state_fixture.h"
#include "tests/unit/storage/state/test_time.h"

namespace trireme {
namespace {

class StreamSizesTest : public ::testing::Test {
 protected:
  // A block of one record, whose key is "key".
  static uint64_t Stored(size_t data_bytes) {
    return kBlockHeaderBytes + 8 + 3 + data_bytes;
  }

  void SetUp() override {
    for (const uint32_t group : {1, 2}) {
      for (const uint32_t stream : {1, 2, 3})
        replica_.Command(group, OpenShards(stream, {group}));
    }
  }

  // Each group has the shard of its own number.
  void Put(uint32_t group, uint32_t stream, size_t bytes,
           int64_t stamp_ms = kStart) {
    replica_.Apply(group,
                   RecordsPayload(stamp_ms, {{ShardOf(stream, group),
                                              {std::string(bytes, 'x')}}}));
  }

  uint64_t SizeOf(uint32_t stream, int64_t horizon_ms = 0,
                  const std::set<GroupId>& groups = {GroupId(1), GroupId(2)}) {
    return replica_.state()
        .stream_sizes()
        .Measure({{StreamId(stream), {0, horizon_ms}}}, groups,
                 [] { return true; })
        .value()
        .at(StreamId(stream))
        .bytes;
  }

  Replica replica_;
};

TEST_F(StreamSizesTest, ASizeIsExactBeforeAndAfterAFlushAndARestart) {
  Put(1, 1, 5);
  Put(1, 2, 100);
  Put(2, 2, 70'000);
  Put(2, 3, 7);
  const uint64_t flushed = Stored(100) + Stored(70'000);
  EXPECT_EQ(SizeOf(2), flushed);
  ASSERT_TRUE(replica_.state().Flush().ok());
  EXPECT_EQ(SizeOf(2), flushed);
  Put(1, 2, 1);
  EXPECT_EQ(SizeOf(2), flushed + Stored(1));
  EXPECT_EQ(SizeOf(1), Stored(5));
  EXPECT_EQ(SizeOf(4), 0u);
  replica_.Crash();
  EXPECT_EQ(SizeOf(2), flushed);
}

TEST_F(StreamSizesTest, OnlyTheGivenGroupsCount) {
  Put(1, 1, 10);
  Put(2, 1, 20);
  EXPECT_EQ(SizeOf(1, 0, {GroupId(2)}), Stored(20));
  ASSERT_TRUE(replica_.state().Flush().ok());
  EXPECT_EQ(SizeOf(1, 0, {GroupId(1)}), Stored(10));
}

TEST_F(StreamSizesTest, PartitionsBeforeTheHorizonDoNotCount) {
  Put(1, 1, 10, kStart);
  Put(1, 1, 20, kStart + 2 * kHour);
  EXPECT_EQ(SizeOf(1, kStart), Stored(10) + Stored(20));
  EXPECT_EQ(SizeOf(1, kStart + kHour), Stored(20));
}

TEST_F(StreamSizesTest, AHorizonInsideAFileOverstatesTheSizeOnlySlightly) {
  for (int i = 0; i < 1000; ++i) Put(1, 1, 1000, kStart + i);
  EXPECT_EQ(SizeOf(1, kStart + 400), 600 * Stored(1000));
  ASSERT_TRUE(replica_.state().Flush().ok());
  for (const uint64_t left : {1, 10, 600, 999}) {
    const uint64_t size = SizeOf(1, kStart + 1000 - static_cast<int64_t>(left));
    EXPECT_GE(size, left * Stored(1000));
    EXPECT_LE(size, left * Stored(1000) * 33 / 32 + 2048);
  }
}

TEST_F(StreamSizesTest, BytesOnDiskAreCompressedAndIncludeExpiredRecords) {
  Put(1, 1, 1 << 20);
  replica_.Apply(
      1, RecordsPayload(kStart, {{ShardOf(2, 1), {NoiseBytes(1 << 20)}}}));
  ASSERT_TRUE(replica_.state().Flush().ok());
  const StreamSizes::Bytes sizes =
      replica_.state()
          .stream_sizes()
          .Measure({{StreamId(1), {}}, {StreamId(2), {0, kStart + 1}}},
                   {GroupId(1)}, [] { return true; })
          .value();
  EXPECT_LT(sizes.at(StreamId(1)).disk_bytes, 10'000u);
  EXPECT_NEAR(static_cast<double>(sizes.at(StreamId(2)).disk_bytes), 1 << 20,
              10'000);
  EXPECT_EQ(sizes.at(StreamId(2)).bytes, 0u);
}

TEST_F(StreamSizesTest, NoPartialSumIsReportedWhenTimeRunsOut) {
  Put(1, 1, 10);
  const auto sizes = replica_.state().stream_sizes().Measure(
      {{StreamId(1), {}}}, {GroupId(1)}, [] { return false; });
  EXPECT_TRUE(absl::IsDeadlineExceeded(sizes.status()));
}

TEST_F(StreamSizesTest, BlocksThatAreCopiedMeanwhileAreNotCountedTwice) {
  Put(1, 1, 10);
  v1::Command raise;
  raise.mutable_set_retention()->set_stream_id(1);
  raise.mutable_set_retention()->set_retention_hours(168);
  raise.mutable_set_retention()->add_shards(1);
  replica_.Command(1, raise);
  const int64_t now_ms = kStart + 48 * kHour;
  Put(1, 1, 20, now_ms);
  Put(1, 2, 1, now_ms);
  StateMachine& state = replica_.state();
  ASSERT_TRUE(state.DropExpired(now_ms).ok());
  ASSERT_TRUE(state.HasRaised(now_ms));
  const auto sizes = state.stream_sizes().Measure(
      {{StreamId(1), {}}}, {GroupId(1)},
      [&] { return state.KeepRaised(now_ms).ok(); });
  EXPECT_TRUE(absl::IsAborted(sizes.status())) << sizes.status();
  EXPECT_EQ(SizeOf(1), Stored(10) + Stored(20));
}

TEST(BlockSizesTest, AFileWithoutValidCountsMakesTheSumIncomplete) {
  BlockSizes sizes;
  sizes.AddFile({{"trireme.block.sizes", ""}}, 0);
  EXPECT_TRUE(sizes.complete);
  sizes.AddFile({}, 0);
  EXPECT_FALSE(sizes.complete);
  BlockSizes truncated;
  truncated.AddFile({{"trireme.block.sizes", "12345"}}, 0);
  EXPECT_FALSE(truncated.complete);
}

}  // namespace
}  // namespace trireme
