// A state machine whose older records are in a directory.
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "storage/base/crc32c.h"
#include "storage/base/errors.h"
#include "storage/tier/tier_frame.h"
#include "tests/unit/storage/state/digest_fixture.h"

namespace trireme {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class TieredStateTest : public ::testing::Test {
 protected:
  static constexpr int64_t kStartMs = 1'700'000'000'000;
  static constexpr GroupId kGroup{1};

  // Entries 2 to 5 have the records "a" to "d", a second apart.
  TieredStateTest() {
    std::ofstream(tier_.path() + "/cluster.marker") << "0123456789abcdef";
    replica_.Command(1, OpenShards(1, {0}), kStartMs);
    int64_t time_ms = kStartMs;
    for (const char* data : {"a", "b", "c", "d"})
      replica_.Apply(1, RecordsPayload(time_ms += 1000, {{log_, {data}}}));
  }

  StateMachineOptions Options() const {
    StateMachineOptions options = Replica::SmallOptions();
    options.tier = TierOptions::At(tier_.path());
    options.tier.cluster_id = "cluster";
    options.tier.download_threads = 1;
    return options;
  }

  // Writes the next `count` local blocks to an object.
  TierObject Upload(size_t count) {
    const ShardLog& log = replica_.state().shard_log();
    TierFrameBuilder frame;
    frame.Reset(log.LocalFrom(kGroup, log_));
    EXPECT_OK(log.TryRead(kGroup, log_, frame.frame().from, 1U << 20, 0,
                          [&](const StoredBlock& block) {
                            if (count == 0) return false;
                            frame.Add(block.stored);
                            return --count > 0;
                          }));
    const std::string stored(frame.Finish(0));
    TierObject object{
        .id = {{kGroup, log_.stream}, frame.frame().last_ms + 1, ++nonce_},
        .bytes = BytesOfStepsSince(frame.steps(), 0).max,
        .ends_slice = true,
        .ranges = {{log_.shard, {frame.frame()}}}};
    std::filesystem::create_directories(PathOf(object).parent_path());
    std::ofstream(PathOf(object)) << stored;
    return object;
  }
  absl::Status Register(const TierObject& object) {
    v1::Command command;
    command.set_register_tier_object(object.Encode());
    return replica_.Command(1, command).status;
  }
  std::filesystem::path PathOf(const TierObject& object) const {
    return tier_.path() + "/cluster/" + object.name().ToString();
  }
  absl::Status ReadFromStart(Replica& replica) const {
    return replica.state().shard_log().Read(kGroup, log_, 0, 1, 0).status();
  }
  // The only thread downloads this frame after all that have been requested.
  uint64_t RequestedDownloads() {
    TierCache& cache = *replica_.state().tier().cache();
    EXPECT_FALSE(cache.Await({}, absl::Minutes(1), /*is_patient=*/true).ok());
    return cache.download_count() - 1;
  }
  static auto AllRecords() {
    return ElementsAre(At(2, 0, "a"), At(3, 0, "b"), At(4, 0, "c"),
                       At(5, 0, "d"));
  }

  const ShardKey log_ = ShardOf(1, 0);
  const TemporaryDirectory tier_;
  Replica replica_{Options()};
  uint64_t nonce_ = 0;
};

TEST_F(TieredStateTest, ReadsAndFindsTimesAcrossTheBoundary) {
  ASSERT_EQ(Register(Upload(1)), absl::OkStatus());
  ASSERT_EQ(Register(Upload(2)), absl::OkStatus());
  EXPECT_THAT(replica_.ReadAll(1, log_), AllRecords());
  EXPECT_THAT(replica_.ReadAll(1, log_, 0, /*horizon_ms=*/kStartMs + 2500),
              ElementsAre(At(4, 0, "c"), At(5, 0, "d")));
  for (LogIndex index = 2; index <= 5; ++index) {
    const int64_t time_ms = kStartMs + 1000 * static_cast<int64_t>(index - 1);
    EXPECT_EQ(replica_.state()
                  .shard_log()
                  .FindTime(kGroup, log_, time_ms - 1)
                  .value(),
              MakeCounter(index, 0));
  }
}

TEST_F(TieredStateTest, ACompressedBlockStaysCompressedAmongPlainOnes) {
  std::string batch;
  for (int i = 0; i < 100; ++i)
    AppendRecord({"key", std::to_string(i) + std::string(1'000, 'x')}, &batch);
  const std::vector<ShardBatch> pieces = {{log_, 100, batch}};
  BatchCompressor compressor;
  replica_.Apply(1, MakePayload(EncodeRecordsPayload(kStartMs + 5000, pieces,
                                                     &compressor)));
  replica_.Apply(1, RecordsPayload(kStartMs + 6000, {{log_, {"last"}}}));
  const std::vector<std::string> local = replica_.ReadAll(1, log_);
  ASSERT_EQ(local.size(), 105U);

  ASSERT_EQ(Register(Upload(6)), absl::OkStatus());
  EXPECT_EQ(replica_.ReadAll(1, log_), local);
  std::vector<bool> is_compressed;
  EXPECT_OK(replica_.state().shard_log().TryRead(
      kGroup, log_, MakeCounter(5, 0), 1U << 20, 0,
      [&](const StoredBlock& block) {
        is_compressed.push_back(block.is_compressed);
        return true;
      }));
  EXPECT_THAT(is_compressed, ElementsAre(false, true, false));
}

TEST_F(TieredStateTest, TheFirstRecordAtATimeTakesOneDownload) {
  for (int i = 0; i < 3; ++i) ASSERT_EQ(Register(Upload(1)), absl::OkStatus());
  const ShardLog& log = replica_.state().shard_log();
  const Counter found = log.FindTime(kGroup, log_, kStartMs + 3000).value();
  EXPECT_THAT(replica_.ReadAll(1, log_, found),
              ElementsAre(At(4, 0, "c"), At(5, 0, "d")));
  EXPECT_EQ(replica_.state().tier().cache()->download_count(), 1U);
}

TEST_F(TieredStateTest, AScanRequestsLaterFramesBeforeItWaitsForTheFirst) {
  for (int i = 0; i < 4; ++i) ASSERT_EQ(Register(Upload(1)), absl::OkStatus());
  ASSERT_OK(ReadFromStart(replica_));
  EXPECT_EQ(RequestedDownloads(), 4U);
}

TEST_F(TieredStateTest, ADigestDownloadsLaterObjectsBetweenItsSteps) {
  constexpr size_t kObjects = TierCache::kReadAheadFramesMax + 10;
  for (size_t i = 0; i < kObjects; ++i) {
    const int64_t time_ms = kStartMs + 5000 + static_cast<int64_t>(i);
    replica_.Apply(1, RecordsPayload(time_ms, {{log_, {"more"}}}));
    ASSERT_EQ(Register(Upload(1)), absl::OkStatus());
  }
  const auto source = replica_.state().OpenDigest(kGroup).value();
  source->Choose(RangeAt(source->first()));
  EXPECT_FALSE(source->Next().value().digest.has_value());
  EXPECT_EQ(RequestedDownloads(), kObjects);
  EXPECT_TRUE(source->Next().value().digest.has_value());
}

TEST(TierCacheTest, AFullCacheKeepsAFrameUntilItsReaderBeginsTheNext) {
  const TemporaryDirectory directory;
  TierOptions options = TierOptions::At(directory.path());
  options.cluster_id = "cluster";
  options.cache_bytes = 100'000;
  const TierObjectName object{{{GroupId(1), StreamId(1)}, 1, 1}};
  const std::string stored(10'000, 'x');
  const std::filesystem::path path =
      directory.path() + "/cluster/" + object.ToString();
  std::filesystem::create_directories(path.parent_path());
  std::ofstream(path) << stored;
  constexpr size_t kFrames = 20;
  std::vector<PlacedFrame> frames;
  frames.reserve(kFrames);
  for (Counter from = 0; from < kFrames; ++from) {
    frames.push_back({object,
                      ShardIndex(0),
                      {.from = from,
                       .until = from + 1,
                       .stored_bytes = 10'000,
                       .expanded_bytes = 10'000,
                       .checksum = Crc32c(stored)}});
  }
  TierCache cache(&options);
  for (size_t i = 0; i < frames.size(); ++i) {
    ASSERT_OK(cache.Await(frames[i], absl::Minutes(1), /*is_patient=*/true));
    cache.ReadAhead(std::span(frames).subspan(i + 1), cache.Begin(frames[i]));
    EXPECT_NE(cache.Find(frames[i]), nullptr) << i;
  }
  EXPECT_EQ(cache.download_count(), frames.size());
}

TEST(TierCacheTest, ACorruptFrameDoesNotAffectTheOthersOfItsRequest) {
  const TemporaryDirectory directory;
  TierOptions options = TierOptions::At(directory.path());
  options.cluster_id = "cluster";
  std::ofstream(directory.path() + "/cluster.marker") << "0123456789abcdef";
  constexpr uint32_t kLogs = 8;
  constexpr uint32_t kCorruptLog = 3;
  std::vector<PlacedFrame> frames;
  for (int64_t end_ms = 1; end_ms <= 20; ++end_ms) {
    const TierObjectName object{{{GroupId(1), StreamId(1)}, end_ms, 1}};
    const std::filesystem::path path =
        directory.path() + "/cluster/" + object.ToString();
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << "012x4567";
    for (uint32_t log = 0; log < kLogs; ++log) {
      frames.push_back({object,
                        ShardIndex(log),
                        {.until = static_cast<Counter>(end_ms),
                         .offset = log,
                         .stored_bytes = 1,
                         .expanded_bytes = 1,
                         .checksum = Crc32c(std::to_string(log))}});
    }
  }
  TierCache cache(&options);
  cache.ReadAhead(frames, TierCache::kReadAheadFramesMax);
  for (const PlacedFrame& frame : frames) {
    const auto blocks =
        cache.Await(frame, absl::Minutes(1), /*is_patient=*/true);
    if (frame.log.value() == kCorruptLog) {
      EXPECT_TRUE(absl::IsDataLoss(blocks.status())) << blocks.status();
    } else {
      EXPECT_EQ(*blocks.value(), std::to_string(frame.log.value()));
    }
    cache.Drop(frame);
    EXPECT_EQ(cache.Find(frame), nullptr);
  }
}

TEST_F(TieredStateTest, OnlyOneOfTwoUploadsIsRegistered) {
  const TierObject late = Upload(3);
  const TierObject first = Upload(1);
  const TierIndex& index = replica_.state().tier().index();
  EXPECT_FALSE(index.IsSuperseded(late.name()).value());
  ASSERT_EQ(Register(first), absl::OkStatus());
  EXPECT_TRUE(index.IsSuperseded(late.name()).value());
  EXPECT_FALSE(index.IsSuperseded(first.name()).value());
  EXPECT_FALSE(index.IsSuperseded(Upload(1).name()).value());
  EXPECT_EQ(ReasonOf(Register(late)), ErrorReason::kResourceInUse);
  EXPECT_THAT(replica_.ReadAll(1, log_), AllRecords());
}

TEST_F(TieredStateTest, ADamagedObjectIsAnErrorUntilItIsBack) {
  const TierObject object = Upload(2);
  ASSERT_EQ(Register(object), absl::OkStatus());
  const std::filesystem::path path = PathOf(object);
  const std::string kept = tier_.path() + "/kept";
  std::filesystem::rename(path, kept);
  const absl::Status missing = ReadFromStart(replica_);
  EXPECT_EQ(ReasonOf(missing), ErrorReason::kTierUnavailable);
  EXPECT_THAT(missing.message(),
              HasSubstr(object.name().ToString() + " is missing"));
  EXPECT_FALSE(DigestOf(replica_, 1).ok());
  for (const size_t size : {object.stored_bytes(), size_t{1}}) {
    std::ofstream(path) << std::string(size, 'x');
    EXPECT_THAT(ReadFromStart(replica_).message(), HasSubstr("is corrupt"));
  }
  EXPECT_OK(replica_.state().damage());
  std::filesystem::rename(kept, path);
  EXPECT_THAT(replica_.ReadAll(1, log_), AllRecords());
  EXPECT_TRUE(replica_.state().tier().cache()->failures().empty());
}

TEST_F(TieredStateTest, ANewReplicaCopiesOnlyLocalRecords) {
  ASSERT_EQ(Register(Upload(3)), absl::OkStatus());
  Replica same(Options());
  PullAll(replica_, same, 1);
  EXPECT_EQ(replica_.state().tier().cache()->download_count(), 0U);
  EXPECT_THAT(same.ReadAll(1, log_), AllRecords());
  Replica without_tier;
  PullAll(replica_, without_tier, 1);
  EXPECT_THAT(ReadFromStart(without_tier).message(), HasSubstr("no `tier`"));
  EXPECT_THAT(without_tier.ReadAll(1, log_, MakeCounter(5, 0)),
              ElementsAre(At(5, 0, "d")));
}

TEST_F(TieredStateTest, RowsSurviveARestartAndExpireWithTheirRecords) {
  ASSERT_EQ(Register(Upload(1)), absl::OkStatus());
  ASSERT_EQ(Register(Upload(2)), absl::OkStatus());
  ASSERT_EQ(replica_.state().Flush(), absl::OkStatus());
  replica_.Crash();
  const auto objects_at = [this](int64_t after_ms) {
    constexpr int64_t kDayMs = 86'400'000;
    EXPECT_EQ(
        replica_.state().expiry().DropExpired(kStartMs + kDayMs + after_ms),
        absl::OkStatus());
    return replica_.state().tier().index().List({kGroup, log_.stream})->size();
  };
  EXPECT_EQ(objects_at(0), 2U);
  EXPECT_THAT(replica_.ReadAll(1, log_), AllRecords());
  EXPECT_EQ(objects_at(2500), 1U);
  EXPECT_EQ(objects_at(3500), 0U);
  EXPECT_TRUE(replica_.state().tier().index().totals().empty());
}

}  // namespace
}  // namespace trireme
