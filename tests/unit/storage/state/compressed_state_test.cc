// Compression changes the size of the store and nothing else. Each test
// compares a replica that compresses with one that does not.
#include <memory>
#include <numeric>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "proto/common/records/batch_compression.h"
#include "storage/shards/stream_sizes.h"
#include "storage/store/block.h"
#include "tests/unit/storage/sample_bytes.h"
#include "tests/unit/storage/state/digest_fixture.h"
#include "tests/unit/storage/state/state_fixture.h"
#include "tests/unit/storage/state/test_time.h"

namespace trireme {
namespace {

class CompressedStateTest : public ::testing::Test {
 protected:
  static StateMachineOptions Options(bool compresses) {
    StateMachineOptions options = Replica::SmallOptions();
    options.memtable_bytes_max = 64 << 20;
    options.partition_ms = kHour;
    options.compresses = compresses;
    return options;
  }

  CompressedStateTest() { Command(OpenShards(1, {0})); }

  void Command(const v1::Command& command) {
    plain_.Command(1, command, now_);
    compressed_.Command(1, command, now_);
  }

  // Records `first` and following of one producer, each with 1,000 bytes.
  ApplyResult Put(uint64_t first, uint32_t count, bool is_noise = false) {
    auto stamp = std::make_shared<ProducerStamp>(ProducerStamp{"p", 1, 1, {}});
    std::string batch;
    for (uint64_t number = first; number < first + count; ++number) {
      stamp->numbers.push_back(number);
      AppendRecord({"key", (is_noise ? NoiseBytes : TextBytes)(1'000, number)},
                   &batch);
    }
    const std::vector<ShardBatch> pieces = {
        {shard_, count, batch, {{0, stamp}}}};
    plain_.Apply(1, MakePayload(EncodeRecordsPayload(now_, pieces)));
    return compressed_.Apply(
        1, MakePayload(EncodeRecordsPayload(now_, pieces, &compressor_)));
  }

  // Entries that are too small for the leader to compress. Returns the size of
  // their flush in the replica that compresses, as a share of the other's.
  double FlushSmallEntries(bool is_noise) {
    for (int i = 0; i < 1'500; ++i, next_ += 7) Put(next_, 7, is_noise);
    const auto flushed_bytes = [](Replica& replica) {
      const uint64_t before = replica.state().bytes_on_disk();
      EXPECT_OK(replica.state().Flush());
      return static_cast<double>(replica.state().bytes_on_disk() - before);
    };
    return flushed_bytes(compressed_) / flushed_bytes(plain_);
  }

  static uint64_t SizeOfStream(Replica& replica) {
    return replica.state()
        .stream_sizes()
        .Measure({{StreamId(1), {0, 0}}}, {GroupId(1)}, [] { return true; })
        .value()
        .at(StreamId(1))
        .bytes;
  }

  void ExpectSameAsPlain(Replica& replica, size_t records) {
    const std::vector<std::string> expected = plain_.ReadAll(1, shard_);
    ASSERT_EQ(expected.size(), records);
    EXPECT_TRUE(replica.ReadAll(1, shard_) == expected);
    EXPECT_TRUE(replica.ReadAll(1, shard_, 0, 0, 1 << 20) == expected);
    EXPECT_TRUE(DigestOf(replica, 1).value() == DigestOf(plain_, 1).value());
    EXPECT_EQ(SizeOfStream(replica), SizeOfStream(plain_));
  }

  const ShardKey shard_ = ShardOf(1, 0);
  int64_t now_ = kStart;
  uint64_t next_ = 1;
  BatchCompressor compressor_;
  Replica plain_{Options(false)};
  Replica compressed_{Options(true)};
};

TEST_F(CompressedStateTest, RecordsDigestsAndSizesAreTheSame) {
  EXPECT_TRUE(Put(1, 100).batches.at(0).written.is_compressed());
  EXPECT_FALSE(Put(101, 2).batches.at(0).written.is_compressed());
  Put(103, 50);
  ExpectSameAsPlain(compressed_, 152);
  ASSERT_OK(compressed_.state().Flush());
  compressed_.Crash();
  ExpectSameAsPlain(compressed_, 152);
}

TEST_F(CompressedStateTest, TheLimitOfAReadCountsExpandedBytes) {
  for (uint64_t first = 1; first < 500; first += 100) Put(first, 100);
  const auto blocks =
      compressed_.state().shard_log().Read(GroupId(1), shard_, 0, 250'000, 0);
  EXPECT_EQ(blocks.value().size(), 2U);
}

TEST_F(CompressedStateTest, DuplicatesAreRemovedFromACompressedBatch) {
  Put(1, 40);
  EXPECT_EQ(Put(21, 40).batches.at(0).written.record_count, 20U);
  ExpectSameAsPlain(compressed_, 60);
}

// The receiver rejects compressed blocks, as backups and older nodes do.
TEST_F(CompressedStateTest, ASnapshotTransferSendsExpandedBlocks) {
  Put(1, 100);
  Replica target(Options(true));
  PullAll(compressed_, target, 1);
  ExpectSameAsPlain(target, 100);

  const Key key = BlockKey({GroupId(1), shard_, MakeCounter(2, 0)});
  std::string room;
  const std::string frame(Compressor().Compress(std::string(800, '\0'), &room));
  const auto header = MakeBlockHeader(key.view(), 100, now_, frame, true);
  const std::string value = std::string(header.begin(), header.end()) + frame;
  EXPECT_OK(StoredBlock::Verify(key.view(), value));
  EXPECT_TRUE(absl::IsDataLoss(VerifyBlock(key.view(), value).status()));
}

TEST_F(CompressedStateTest, ALongerRetentionKeepsCompressedBlocks) {
  Put(1, 100);
  v1::Command raise;
  raise.mutable_set_retention()->set_stream_id(1);
  raise.mutable_set_retention()->set_retention_hours(168);
  raise.mutable_set_retention()->add_shards(0);
  Command(raise);
  now_ += 48 * kHour;
  Put(101, 100);
  // A record of a stream with the short retention closes the old partition.
  Command(OpenShards(2, {0}));
  for (Replica* replica : {&plain_, &compressed_})
    replica->Apply(1, RecordsPayload(now_, {{ShardOf(2, 0), {"later"}}}));
  ASSERT_OK(compressed_.state().expiry().DropExpired(now_));
  ASSERT_TRUE(compressed_.state().mover().HasRaised(now_));
  ASSERT_OK(compressed_.state().mover().KeepRaised(now_));
  ASSERT_FALSE(compressed_.state().mover().HasRaised(now_));
  ExpectSameAsPlain(compressed_, 200);
}

TEST_F(CompressedStateTest, FlushesCompressAgainAfterDataThatDidNot) {
  EXPECT_LT(FlushSmallEntries(/*is_noise=*/false), 0.33);
  EXPECT_GT(FlushSmallEntries(/*is_noise=*/true), 0.99);
  EXPECT_LT(FlushSmallEntries(/*is_noise=*/false), 0.33);
  compressed_.Crash();
  ExpectSameAsPlain(compressed_, next_ - 1);
}

}  // namespace
}  // namespace trireme
