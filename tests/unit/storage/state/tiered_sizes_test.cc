// The size of a stream whose records are in the tier, and the work of finding
// them there.
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <limits>
#include <memory>
#include <numeric>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "storage/tier/tier_object_memo.h"
#include "storage/tier/tier_object_writer.h"
#include "tests/unit/storage/state/state_fixture.h"

namespace trireme {
namespace {

// One stream in one group, with a directory as its tier. Times count from
// kOriginMs.
class TieredStream {
 public:
  static constexpr int64_t kOriginMs = 1'700'000'000'000;
  static constexpr GroupId kGroup{1};

  explicit TieredStream(uint32_t log_count) : log_count_(log_count) {
    std::vector<uint32_t> logs(log_count);
    std::iota(logs.begin(), logs.end(), 0U);
    replica_.Command(1, OpenShards(1, logs), kOriginMs);
  }

  StateMachine& state() { return replica_.state(); }
  Replica& replica() { return replica_; }

  void Put(uint32_t log, size_t bytes, int64_t time_ms) {
    replica_.Apply(
        1, RecordsPayload(kOriginMs + time_ms,
                          {{ShardOf(1, log), {std::string(bytes, 'x')}}}));
    // The key is "key".
    blocks_.emplace_back(time_ms, kBlockHeaderBytes + 8 + 3 + bytes);
  }

  // Moves the blocks before `end_ms` to one object, of all logs from
  // `first_log` on. Returns the object's file.
  std::filesystem::path Upload(int64_t end_ms, bool has_steps,
                               uint32_t first_log = 0) {
    const TierObjectId id{{kGroup, StreamId(1)}, kOriginMs + end_ms, ++nonce_};
    TierObjectWriter writer(/*store=*/nullptr, id, /*bytes_max=*/1U << 30);
    std::string stored;
    TierFrameBuilder frame;
    for (uint32_t log = first_log; log < log_count_; ++log) {
      frame.Reset(state().shard_log().LocalFrom(kGroup, ShardOf(1, log)));
      EXPECT_OK(state().shard_log().TryRead(
          kGroup, ShardOf(1, log), frame.frame().from, 1U << 30, 0,
          [&](const StoredBlock& stored) {
            const BlockView& block = stored.stored;
            if (block.arrival_ms < id.end_ms) frame.Add(block);
            return block.arrival_ms < id.end_ms;
          }));
      if (frame.empty()) continue;
      stored += std::string(frame.Finish(0));
      EXPECT_OK(writer.Add(ShardIndex(log), &frame));
    }
    EXPECT_OK(writer.Finish());
    TierObject& object = writer.object();
    object.ends_slice = true;
    if (!has_steps) object.steps.clear();
    std::filesystem::path path =
        tier_.path() + "/cluster/" + object.name().ToString();
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << stored;
    v1::Command command;
    command.set_register_tier_object(object.Encode());
    EXPECT_OK(replica_.Command(1, command).status);
    return path;
  }

  StreamSizes::Size SizeSince(int64_t time_ms,
                              int checks = std::numeric_limits<int>::max()) {
    return state()
        .stream_sizes()
        .Measure({{StreamId(1), {0, kOriginMs + time_ms}}}, {kGroup},
                 [&] { return checks-- > 0; })
        .value()
        .at(StreamId(1));
  }
  uint64_t TrueSizeSince(int64_t time_ms) const {
    uint64_t sum = 0;
    for (const auto& [arrival_ms, bytes] : blocks_)
      sum += arrival_ms >= time_ms ? bytes : 0;
    return sum;
  }
  void ExpectRightSizeSince(int64_t time_ms) {
    SCOPED_TRACE(time_ms);
    const uint64_t bytes = TrueSizeSince(time_ms);
    const StreamSizes::Size size = SizeSince(time_ms);
    EXPECT_TRUE(size.is_known);
    EXPECT_LE(size.bytes_min, bytes);
    EXPECT_GE(size.bytes, bytes);
    EXPECT_LE(size.bytes - size.bytes_min, bytes / 16);
  }
  uint64_t download_count() { return state().tier().cache()->download_count(); }

 private:
  StateMachineOptions Options() const {
    StateMachineOptions options = Replica::SmallOptions();
    options.tier = TierOptions::At(tier_.path());
    options.tier.cluster_id = "cluster";
    options.tier.download_threads = 1;
    return options;
  }

  const uint32_t log_count_;
  const TemporaryDirectory tier_;
  Replica replica_{Options()};
  uint64_t nonce_ = 0;
  std::vector<std::pair<int64_t, uint64_t>> blocks_;  // Arrivals and sizes.
};

// A burst of large records, a trickle of small ones, and another burst.
void PutUnevenly(TieredStream* stream, uint32_t log_count) {
  for (uint32_t i = 0; i < 100; ++i) stream->Put(i % log_count, 8'000, 1 + i);
  for (uint32_t i = 0; i < 100; ++i)
    stream->Put(i % log_count, 70, 1'000 + (80 * i));
  for (uint32_t i = 0; i < 20; ++i) stream->Put(i % log_count, 500, 9'900 + i);
}

// The parameter says whether objects have steps, as from format level 5 on.
class TieredSizesTest : public ::testing::TestWithParam<bool> {};
INSTANTIATE_TEST_SUITE_P(Steps, TieredSizesTest, ::testing::Bool());

TEST_P(TieredSizesTest, ASizeIsRightWhereverTheHorizonCutsAnObject) {
  for (const uint32_t log_count : {1U, 64U}) {
    TieredStream stream(log_count);
    PutUnevenly(&stream, log_count);
    stream.Upload(5'000, GetParam());
    stream.Upload(9'915, GetParam());
    for (const bool restarts : {false, true}) {
      if (restarts) {
        ASSERT_OK(stream.state().Flush());
        stream.replica().Crash();
      }
      for (const int64_t time_ms :
           {0, 2, 50, 100, 500, 3'000, 5'000, 9'000, 9'910, 9'917, 9'920})
        stream.ExpectRightSizeSince(time_ms);
      // Each frame is downloaded once at most.
      EXPECT_LE(stream.download_count(), GetParam() ? 0 : 2 * log_count);
    }
  }
}

// A restore under a running cluster brings old records log by log.
TEST_P(TieredSizesTest, AnObjectMayReachBackBeyondTheEndsOfOthers) {
  TieredStream stream(2);
  PutUnevenly(&stream, 2);
  for (const int64_t end_ms : {2'000, 4'000, 10'000})
    stream.Upload(end_ms, GetParam(), /*first_log=*/1);
  stream.Upload(10'000, GetParam());
  for (const int64_t time_ms : {50, 500, 3'000, 9'000})
    stream.ExpectRightSizeSince(time_ms);
}

TEST(UncountedObjectsTest, AMissingObjectLeavesOnlyALowerBoundUntilItIsBack) {
  TieredStream stream(4);
  PutUnevenly(&stream, 4);
  const std::filesystem::path path = stream.Upload(5'000, /*has_steps=*/false);
  const std::filesystem::path kept = path.parent_path() / "kept";
  std::filesystem::rename(path, kept);
  const StreamSizes::Size size = stream.SizeSince(500);
  EXPECT_FALSE(size.is_known);
  EXPECT_EQ(size.bytes_min, stream.TrueSizeSince(5'000));
  // The only thread downloads this frame after all that have been requested.
  EXPECT_FALSE(
      stream.state().tier().cache()->Await({}, absl::Minutes(1), true).ok());
  std::filesystem::rename(kept, path);
  stream.ExpectRightSizeSince(500);
}

TEST(UncountedObjectsTest, ACountThatRunsOutOfTimeIsResumed) {
  TieredStream stream(64);
  PutUnevenly(&stream, 64);
  stream.Upload(10'000, /*has_steps=*/false);
  int calls = 1;
  while (calls < 64 && !stream.SizeSince(500, /*checks=*/12).is_known) ++calls;
  EXPECT_GT(calls, 1);
  EXPECT_LT(calls, 64);
  stream.ExpectRightSizeSince(500);
}

TEST(UncountedObjectsTest, ASmallPartOfAStreamIsNotDownloaded) {
  TieredStream stream(1);
  for (int64_t i = 0; i < 200; ++i) stream.Put(0, 1'000, i);
  stream.Upload(5, /*has_steps=*/false);
  stream.ExpectRightSizeSince(3);
  EXPECT_EQ(stream.download_count(), 0U);
}

// The ranges that the index decodes while each log is looked up as the lag
// meter does it, and then read as a backup does it.
uint64_t WorkOfReadingEachLog(uint32_t log_count) {
  TieredStream stream(log_count);
  for (const int64_t time_ms : {1, 2}) {
    for (uint32_t log = 0; log < log_count; ++log)
      stream.Put(log, 1 + (log % 7), time_ms);
    stream.Upload(time_ms + 1, /*has_steps=*/false);
  }
  const TierIndex& index = stream.state().tier().index();
  const uint64_t before = index.decoded_range_count();
  for (uint32_t log = 0; log < log_count; ++log) {
    const LogPlace place{TieredStream::kGroup, ShardOf(1, log)};
    const Counter until =
        stream.state().shard_log().LocalFrom(place.group, place.log);
    EXPECT_EQ(index.FramesOf({place, 0, until}, 8).value().size(), 2U);
    const std::string data(1 + (log % 7), 'x');
    EXPECT_EQ(
        stream.replica().ReadAll(1, place.log),
        (std::vector{At(2 + log, 0, data), At(3 + log_count + log, 0, data)}));
  }
  return index.decoded_range_count() - before;
}

TEST(TierIndexTest, TenTimesTheShardsTakeAtMostTwelveTimesTheWork) {
  const uint64_t few = WorkOfReadingEachLog(100);
  EXPECT_GE(few, 200U);
  EXPECT_LE(WorkOfReadingEachLog(1'000), 12 * few);
}

TEST(TierObjectMemoTest, ItKeepsTheNewestObjectAndStaysWithinItsSize) {
  TierObjectMemo<uint64_t> memo(100'000);
  const auto id = [](uint64_t nonce) { return TierObjectId{{}, 1, nonce}; };
  for (uint64_t nonce = 0; nonce < 100; ++nonce) {
    memo.Put(id(nonce), std::make_shared<const uint64_t>(nonce), 9'000);
    ASSERT_EQ(*memo.Find(id(nonce)), nonce);
  }
  int count = 0;
  for (uint64_t nonce = 0; nonce < 100; ++nonce)
    count += memo.Find(id(nonce)) == nullptr ? 0 : 1;
  EXPECT_EQ(count, 10);
}

}  // namespace
}  // namespace trireme
