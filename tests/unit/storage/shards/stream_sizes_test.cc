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
#include "trireme/internal/partition_rows.pb.h"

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

  StreamSizes::Size Measure(int64_t horizon_ms) {
    return replica_.state()
        .stream_sizes()
        .Measure({{StreamId(1), {0, horizon_ms}}}, {GroupId(1)},
                 [] { return true; })
        .value()
        .at(StreamId(1));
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
    EXPECT_LE(size, left * Stored(1000) * 33 / 32);
  }
}

TEST_F(StreamSizesTest, TheLowerBoundIsNeverTooHighAndNeverFarTooLow) {
  for (int i = 0; i < 1000; ++i) Put(1, 1, 10, kStart + i);
  ASSERT_TRUE(replica_.state().Flush().ok());
  for (int64_t left = 0; left <= 1000; ++left) {
    const uint64_t bytes = static_cast<uint64_t>(left) * Stored(10);
    const StreamSizes::Size size = Measure(kStart + 1000 - left);
    ASSERT_LE(size.bytes_min, bytes);
    ASSERT_GE(size.bytes, bytes);
    ASSERT_LE(size.bytes - size.bytes_min, bytes / 32);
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
  ASSERT_TRUE(state.expiry().DropExpired(now_ms).ok());
  ASSERT_TRUE(state.mover().HasRaised(now_ms));
  const auto sizes = state.stream_sizes().Measure(
      {{StreamId(1), {}}}, {GroupId(1)},
      [&] { return state.mover().KeepRaised(now_ms).ok(); });
  EXPECT_TRUE(absl::IsAborted(sizes.status())) << sizes.status();
  EXPECT_EQ(SizeOf(1), Stored(10) + Stored(20));
}

TEST(InterruptedCopyTest, BlocksInTwoPartitionsDoNotCountTwice) {
  const TemporaryDirectory directory;
  const auto store = Store::Open(directory.path() + "/store", {}).value();
  const auto partitions = PartitionTable::Open(store.get(), {}).value();
  const TierOptions no_tier;
  const TierIndex index(store.get(), /*memo_bytes=*/0);
  const TierReader tier(&no_tier, &index);
  const StreamSizes sizes(store.get(), partitions.get(), &tier, 0);
  const auto add_block_to = [&](RetentionClass retention) {
    Store::Batch batch;
    const Arrival arrival{GroupId(1), 1, 1, kStart, kStart, 100};
    const auto family = partitions->of(retention).Place(arrival, &batch);
    const Key key = BlockKey({GroupId(1), ShardOf(1, 0), MakeCounter(1, 0)});
    std::string records;
    AppendRecord({"key", "data"}, &records);
    const auto header = MakeBlockHeader(key.view(), 1, kStart, records);
    batch.Put(*family.value(), key.view(),
              std::string(header.data(), header.size()) + records);
    EXPECT_OK(store->Write(&batch));
    return sizes.Measure({{StreamId(1), {}}}, {GroupId(1)}, [] { return true; })
        .value()
        .at(StreamId(1));
  };
  const StreamSizes::Size once = add_block_to(RetentionClass::kDay);
  EXPECT_TRUE(once.is_known);
  EXPECT_GT(once.bytes_min, 0U);
  const StreamSizes::Size twice = add_block_to(RetentionClass::kKeptOfDay);
  EXPECT_FALSE(twice.is_known);
  EXPECT_EQ(twice.bytes_min, once.bytes_min);
}

TEST(BlockSizesTest, AStepWithoutASpanMayReachBackToTheNextOne) {
  v1::BlockSizesRow row;
  v1::BlockSizesRow::Share& share = *row.add_shares();
  share.set_last_ms(1000);
  // The second step is too large to have more than one block.
  for (const uint64_t number : {0, 2000, 100, 50'000, 100, 1500})
    share.add_steps(number);
  const auto since = [&](int64_t horizon_ms) {
    BlockSizes sizes;
    sizes.AddFile({{"trireme.block.shares", row.SerializeAsString()}}, 0,
                  {{StreamId(0), horizon_ms}});
    return sizes.shares.begin()->second.bytes;
  };
  EXPECT_EQ(since(950), (SizeBounds{0, 2000}));
  EXPECT_EQ(since(850), (SizeBounds{52'000, 52'000}));
  EXPECT_EQ(since(700), (SizeBounds{52'000, 53'500}));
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
