#include <algorithm>
#include <map>
#include <numeric>
#include <random>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "storage/base/errors.h"
#include "storage/shards/shard_commands.h"
#include "tests/unit/storage/shards/producers_fixture.h"

namespace trireme::producer_tests {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

ProducerStamp Archiving(ProducerStamp stamp) {
  stamp.archives_idle = true;
  return stamp;
}

std::vector<uint64_t> NumbersUpTo(uint64_t count) {
  std::vector<uint64_t> numbers(count);
  std::iota(numbers.begin(), numbers.end(), 1);
  return numbers;
}

class ArchivedProducersTest : public ProducersTest {
 protected:
  AppliedBatch PutAs(const std::string& producer, std::vector<uint64_t> numbers,
                     int64_t stamp_ms = kStart, uint64_t epoch = 1) {
    return Put(Archiving(Stamp(std::move(numbers), 1, epoch, producer)),
               stamp_ms);
  }
  bool IsKnown(const std::string& producer, int64_t stamp_ms = kStart) {
    const AppliedBatch put = PutAs(producer, {1}, stamp_ms);
    return put.written.record_count == 0;
  }
  void Release(const std::string& producer, uint64_t epoch = 1) {
    v1::Command command;
    v1::ReleaseProducerCommand& release = *command.mutable_release_producer();
    release.set_stream_id(7);
    release.add_shards(0);
    release.add_shards(1);
    release.set_producer(producer);
    release.set_epoch(epoch);
    EXPECT_OK(replica_.Command(1, command, kStart).status);
  }
  // Until nothing is due.
  void Sweep(const Producers::SweepRules& rules, bool is_in_handover = false) {
    while (true) {
      std::vector<Producers::Sweep> sweeps;
      replica_.state().InspectProducers(GroupId(1), [&](const Producers& all) {
        sweeps =
            all.PlanSweeps(rules, [&](ShardKey) { return is_in_handover; });
      });
      if (sweeps.empty()) return;
      ASSERT_OK(replica_.Command(1, SweepCommandOf(sweeps), rules.now.now_ms())
                    .status);
    }
  }
  void ArchiveAll(int64_t now_ms = kStart) {
    Sweep({.now = now_ms, .active_share = 0});
    EXPECT_EQ(Memory().active_bytes, 0U);
  }
  Producers Copy() {
    Producers copy;
    replica_.state().InspectProducers(
        GroupId(1), [&](const Producers& all) { copy = all; });
    return copy;
  }
  Producers::Memory Memory() { return Copy().memory(); }
  // They take at least so many bytes, and no producer of theirs has a name.
  void ImportFiller(size_t bytes, int64_t stamp_ms, bool is_transient = false) {
    const std::string runs(1U << 20U, '\0');
    ArchiveWriter writer;
    for (uint64_t i = 0; i * runs.size() < bytes; ++i)
      writer.Add({.fingerprint = i, .is_transient = is_transient, .runs = runs},
                 stamp_ms);
    for (const ProducerRow& archive : std::move(writer).Finish()) {
      v1::Command command;
      command.mutable_import_producers()->set_stream_id(7);
      AddArchiveToImport(archive, command.mutable_import_producers());
      ASSERT_OK(replica_.Command(1, command, stamp_ms).status);
    }
  }
};

TEST_F(ArchivedProducersTest, AnArchivedProducerGoesOnAsIfItHadStayed) {
  Put(Archiving(Stamp({3, 4, 9, 7}, 2, 5)), kStart + 5'000);
  Put(Archiving(Stamp({4, 8}, 4, 5)), kStart + 9'000);
  ArchiveAll(kStart + 10'000);
  ASSERT_OK(replica_.state().Flush());
  replica_.Crash();
  const AppliedBatch again = Put(Archiving(Stamp({3, 4, 7, 8, 9, 10}, 1, 5)));
  EXPECT_THAT(Places(again), ElementsAre(0, -At(2, 1), -At(2, 3), -At(3, 0),
                                         -At(2, 2), At(5, 0)));
  EXPECT_EQ(again.fates.at(1).number.record_s, 1'700'000'005U);
  EXPECT_EQ(again.fates.at(1).number.shard_created_s, 1'700'000'000U);
  ArchiveAll();
  EXPECT_EQ(ReasonOf(Put(Stamp({11}, 4, 4)).fates.at(0).status),
            ErrorReason::kProducerFenced);
}

TEST_F(ArchivedProducersTest, ADuplicateSaysWhetherItsOwnEpochWroteIt) {
  const auto is_of_same_epoch = [&](uint64_t number, uint64_t epoch) {
    return PutAs("p", {number}, kStart, epoch).fates.at(0).is_of_same_epoch;
  };
  PutAs("p", {1});
  EXPECT_TRUE(is_of_same_epoch(1, 1));
  replica_.Apply(1, Records(kStart, {{Archiving(Stamp({2}, 1, 1))},
                                     {Archiving(Stamp({3}, 1, 2))}}));
  PutAs("p", {4}, kStart, 2);
  ArchiveAll();
  EXPECT_FALSE(is_of_same_epoch(1, 2));
  EXPECT_FALSE(is_of_same_epoch(2, 2));
  EXPECT_TRUE(is_of_same_epoch(4, 2));
}

TEST_F(ArchivedProducersTest, AShardThatRelease04HasFilledRecovers) {
  constexpr size_t kJobs = (kShardNumbersMax / 500) + 1;
  for (size_t i = 0; i < kJobs; ++i)
    Put(Stamp(NumbersUpTo(500), 1, 1, "job" + std::to_string(i)));
  EXPECT_EQ(replica_.state().TakeProducerRejection(), std::nullopt);
  EXPECT_EQ(ReasonOf(Put(Stamp({1})).fates.at(0).status),
            ErrorReason::kLimitExceeded);
  EXPECT_EQ(replica_.state().TakeProducerRejection(), StreamId(7));
  EXPECT_THAT(PutAs("p", {1}).fates, IsEmpty());
  const size_t before = Memory().active_bytes;
  Sweep({.now = kStart});
  EXPECT_LT(Memory().active_bytes, before * 6 / 10);
  EXPECT_TRUE(IsKnown("job0"));
}

TEST_F(ArchivedProducersTest, AKilledProducerCostsAFewBytes) {
  constexpr size_t kJobs = 2'000;
  for (size_t i = 0; i < kJobs; ++i) {
    PutAs("job" + std::to_string(i), NumbersUpTo(20));
    if (i % 10 == 9) ArchiveAll();
  }
  EXPECT_LT(Memory().summary_bytes, kJobs * 7);
  size_t bytes = 0;
  const auto rows = replica_.state().ProducersOf(GroupId(1), kShard);
  for (const ProducerRow& row : rows.value()) bytes += row.archive.size();
  EXPECT_LT(bytes, kJobs * 24);
  for (size_t i = 0; i < kJobs; i += 7)
    ASSERT_TRUE(IsKnown("job" + std::to_string(i))) << i;
}

TEST_F(ArchivedProducersTest, AReleasedProducerRejectsLateCopiesAndThenGoes) {
  PutAs("archived", {1});
  ArchiveAll();
  PutAs("active", {1});
  for (const std::string producer : {"active", "archived"}) {
    Release(producer);
    EXPECT_THAT(std::string(PutAs(producer, {1}).fates.at(0).status.message()),
                HasSubstr("has been released"));
    ArchiveAll(kStart + kProducerIdleMinMs);
    EXPECT_TRUE(IsKnown(producer));
  }
  EXPECT_EQ(StoredRows(ShardOf(7, 1)), 0U);
  Sweep({.now = kStart + (2 * kProducerIdleMinMs) + 1});
  EXPECT_EQ(StoredRows(), 0U);
  EXPECT_TRUE(Copy() == Producers());
}

TEST_F(ArchivedProducersTest, AnOlderEpochReleasesNothing) {
  PutAs("p", {1}, kStart, 2);
  Release("p", 1);
  ArchiveAll();
  Release("p", 1);
  EXPECT_THAT(Places(PutAs("p", {1, 2}, kStart, 2)),
              ElementsAre(-At(2, 0), At(6, 0)));
}

TEST_F(ArchivedProducersTest, AnIdleProducerIsKeptForADay) {
  PutAs("p", {1});
  Sweep({.now = kStart + kProducerIdleMaxMs});
  EXPECT_EQ(Memory().active_bytes, 0U);
  EXPECT_EQ(StoredRows(), 1U);
  Sweep({.now = kStart + kProducerIdleMaxMs + 1});
  EXPECT_EQ(StoredRows(), 0U);
}

TEST_F(ArchivedProducersTest, ACrowdedShardForgetsOnlyItsOldestProducers) {
  constexpr size_t kMiB = 1U << 20U;
  ImportFiller(kShardArchiveBytes, kStart);
  ImportFiller(kShardArchiveBytes, kStart);  // A repeated import adds nothing.
  EXPECT_EQ(StoredRows(), kShardArchiveBytes / kMiB);
  PutAs("p", {1}, kStart + 1);
  ArchiveAll(kStart + kProducerIdleMinMs);
  EXPECT_EQ(StoredRows(), (kShardArchiveBytes / kMiB) + 1);
  Sweep({.now = kStart + kHour});
  EXPECT_EQ(StoredRows(), 1U);
  EXPECT_TRUE(IsKnown("p"));
}

TEST_F(ArchivedProducersTest, KilledJobsPushOutNoProducerThatCanResume) {
  PutAs("named", {1});
  ProducerStamp job = Archiving(Stamp({1}, 1, 1, "job"));
  job.is_transient = true;
  Put(job);
  ArchiveAll();
  ImportFiller(2 * kShardArchiveBytes, kStart + 1, /*is_transient=*/true);
  ASSERT_OK(replica_.state().Flush());
  replica_.Crash();
  Sweep({.now = kStart + kHour, .summary_share = 0});
  EXPECT_EQ(StoredRows(), 1U);
  EXPECT_TRUE(IsKnown("named"));
  EXPECT_FALSE(IsKnown("job"));
}

TEST_F(ArchivedProducersTest, ANodeThatIsShortOfMemoryKeepsTenThousandAShard) {
  constexpr int64_t kEntries = 24;
  for (int64_t entry = 0; entry < kEntries; ++entry) {
    std::vector<Piece> pieces;
    for (int i = 0; i < 500; ++i) {
      const std::string name = std::to_string((entry * 500) + i);
      pieces.push_back({Archiving(Stamp({1}, 1, 1, name))});
    }
    replica_.Apply(1, Records(kStart + entry, pieces));
  }
  ArchiveAll();
  Sweep({.now = kStart + kProducerIdleMinMs, .summary_share = 0});
  EXPECT_TRUE(IsKnown("0"));
  Sweep({.now = kStart + kHour, .summary_share = 0});
  EXPECT_TRUE(IsKnown("2000"));
  EXPECT_FALSE(IsKnown("1"));
}

TEST_F(ArchivedProducersTest, AtTheLimitOnlyUnknownProducersAreRejected) {
  PutAs("known", {1});
  ArchiveAll();
  ImportFiller(kShardArchiveBytesMax, kStart);
  EXPECT_EQ(ReasonOf(PutAs("new", {1}).fates.at(0).status),
            ErrorReason::kLimitExceeded);
  EXPECT_EQ(replica_.state().TakeProducerRejection(), StreamId(7));
  EXPECT_THAT(PutAs("known", {2}).fates, IsEmpty());
  Sweep({.now = kStart + kProducerIdleMinMs + 1});
  EXPECT_THAT(PutAs("new", {1}).fates, IsEmpty());
}

TEST_F(ArchivedProducersTest, NothingIsSweptDuringAHandover) {
  PutAs("active", {1});
  Sweep({.now = kStart + kProducerIdleMaxMs + 1}, /*is_in_handover=*/true);
  EXPECT_GT(Memory().active_bytes, 0U);
}

TEST_F(ArchivedProducersTest, AMalformedArchiveIsNotImported) {
  v1::Command command;
  command.mutable_import_producers()->set_stream_id(7);
  command.mutable_import_producers()->add_archives()->set_archive("too short");
  EXPECT_EQ(ReasonOf(replica_.Command(1, command).status),
            ErrorReason::kInvalidArgument);
  EXPECT_EQ(StoredRows(), 0U);
}

// The second replica never archives, and so shows the right results.
TEST_F(ArchivedProducersTest, ArchivesAndRestartsChangeNoOutcome) {
  Replica plain;
  plain.Command(1, OpenShards(7, {0, 1, 2}), kStart);
  std::mt19937_64 random(5);
  std::map<std::string, uint64_t> oldest;
  for (int round = 0; round < 600; ++round) {
    std::vector<Piece> pieces;
    for (uint64_t count = 1 + (random() % 3); count > 0; --count) {
      const std::string name = "p" + std::to_string(random() % 40);
      oldest[name] += random() % 3;
      std::vector<uint64_t> numbers = {1 + oldest[name] + (random() % 12)};
      while (random() % 4 != 0) numbers.push_back(numbers.back() + 1);
      std::shuffle(numbers.begin() + (random() % numbers.size()), numbers.end(),
                   random);
      const uint64_t epoch = (round / 200) + (random() % 20 == 0 ? 1 : 0);
      pieces.push_back(
          {Archiving(Stamp(numbers, oldest[name] + 2, epoch, name))});
    }
    const Payload entry = Records(kStart, pieces);
    const AppliedBatch expected = plain.Apply(1, entry).batches.at(0);
    const AppliedBatch got = replica_.Apply(1, entry).batches.at(0);
    ASSERT_EQ(Places(got), Places(expected)) << "round " << round;
    for (size_t i = 0; i < got.fates.size(); ++i)
      ASSERT_EQ(got.fates[i].status, expected.fates[i].status);
    const LogIndex index = plain.state().Applied(GroupId(1)).index;
    const Producers::Sweep sweep = {kShard, index - (random() % index % 30)};
    replica_.Command(1, SweepCommandOf({&sweep, 1}), kStart);
    plain.Apply(1, nullptr);
    if (round % 100 != 99) continue;
    const Producers before = Copy();
    ASSERT_GT(before.memory().summary_bytes, 0U);
    ASSERT_OK(replica_.state().Flush());
    replica_.Crash();
    ASSERT_TRUE(Copy() == before) << "round " << round;
  }
}

}  // namespace
}  // namespace trireme::producer_tests
