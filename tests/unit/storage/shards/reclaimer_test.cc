#include "storage/shards/reclaimer.h"

#include <rocksdb/db.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <random>
#include <sstream>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "storage/shards/rewrite_policy.h"
#include "storage/store/rocksdb_options.h"
#include "tests/unit/storage/sample_bytes.h"
#include "tests/unit/storage/state/state_fixture.h"
#include "tests/unit/storage/state/test_time.h"

namespace trireme {
namespace {

using ::testing::IsEmpty;
using ::testing::SizeIs;

constexpr int64_t kDayMs = 24 * kHour;
constexpr Reclaimer::Disk kLargeDisk = {uint64_t{1} << 40, uint64_t{1} << 39};

// Each stream has shard 0 in group 1.
class ReclaimerTest : public ::testing::Test {
 protected:
  static StateMachineOptions Uncompressed() {
    StateMachineOptions options = Replica::SmallOptions();
    options.compresses = false;
    return options;
  }

  void Open(uint32_t stream, uint32_t days) {
    v1::Command open = OpenShards(stream, {0});
    open.mutable_open_shards()->set_retention_hours(24 * days);
    replica_.Command(1, open, now_);
  }
  void Put(uint32_t stream, const std::string& data) {
    replica_.Apply(1, RecordsPayload(now_, {{ShardOf(stream, 0), {data}}}));
  }
  void Delete(uint32_t stream) {
    replica_.Command(1, DropShards(stream, {0}), now_);
  }
  // What a node does in the background, until nothing is left to do.
  void Settle(Replica& replica, Reclaimer::Disk disk = kLargeDisk) {
    StateMachine& state = replica.state();
    ASSERT_OK(state.Flush());
    for (int steps = 0;; ++steps) {
      ASSERT_LT(steps, 1000) << "the same work is done again and again";
      const absl::StatusOr<bool> has_worked = state.expiry().Reclaim(
          now_, disk, [this] { return confirmed_.value_or(now_); });
      ASSERT_OK(has_worked);
      if (!*has_worked) break;
    }
    ASSERT_OK(state.expiry().DropExpired(confirmed_.value_or(now_)));
  }
  void Settle() { Settle(replica_); }
  std::vector<std::string> Stored(uint32_t stream) {
    return replica_.ReadAll(1, ShardOf(stream, 0), 0, 0, 1 << 20);
  }

  // By name.
  std::map<std::string, std::string> TableFiles() const {
    std::map<std::string, std::string> files;
    for (const auto& entry :
         std::filesystem::directory_iterator(replica_.path())) {
      if (entry.path().extension() != ".sst") continue;
      std::ifstream file(entry.path(), std::ios::binary);
      std::ostringstream content;
      content << file.rdbuf();
      files[entry.path()] = std::move(content).str();
    }
    return files;
  }
  std::vector<std::string> FilesWith(const std::string& text) const {
    std::vector<std::string> names;
    for (const auto& [name, content] : TableFiles()) {
      if (absl::StrContains(content, text)) names.push_back(name);
    }
    return names;
  }

  // Leaves the files as release 0.3 did: merged into a higher level, with time
  // rows, and without an index.
  void ConvertToEarlierRelease() {
    ASSERT_OK(replica_.state().Flush());
    replica_.Close();
    std::vector<std::string> names;
    ASSERT_TRUE(
        rocksdb::DB::ListColumnFamilies({}, replica_.path(), &names).ok());
    std::vector<rocksdb::ColumnFamilyDescriptor> families;
    families.reserve(names.size());
    rocksdb::ColumnFamilyOptions options;
    options.compaction_style = rocksdb::kCompactionStyleUniversal;
    options.compression = rocksdb::kNoCompression;
    for (const std::string& name : names) {
      families.emplace_back(name, ParsePartitionName(name)
                                      ? options
                                      : rocksdb::ColumnFamilyOptions());
    }
    std::vector<rocksdb::ColumnFamilyHandle*> handles;
    std::unique_ptr<rocksdb::DB> db;
    ASSERT_TRUE(OpenRocksDb({}, replica_.path(), families, &handles, &db).ok());
    const std::string time_row = absl::StrCat(Key(KeyKind::kTime).view(), "t");
    for (rocksdb::ColumnFamilyHandle* const family : handles) {
      uint64_t bytes = 0;
      EXPECT_TRUE(db->GetIntProperty(
          family, rocksdb::DB::Properties::kTotalSstFilesSize, &bytes));
      if (ParsePartitionName(family->GetName()) && bytes > 0) {
        EXPECT_TRUE(db->Put({}, family, time_row, "a time row").ok());
        EXPECT_TRUE(db->CompactRange({}, family, nullptr, nullptr).ok());
      }
      EXPECT_TRUE(db->DestroyColumnFamilyHandle(family).ok());
    }
    db.reset();
    replica_.Open();
  }

  Replica replica_{Uncompressed()};
  int64_t now_ = kStart / kDayMs * kDayMs;
  std::optional<int64_t> confirmed_;  // Nothing: now_.
};

TEST_F(ReclaimerTest, AShortRetentionFreesItsSpaceBesideALongOne) {
  constexpr size_t kDailyBytes = 256 << 10;
  Open(1, 8);
  Open(2, 365);
  for (int day = 0; day < 40; ++day, now_ += kDayMs) {
    Put(1, NoiseBytes(kDailyBytes));
    Put(2, "small");
    Settle();
    // The retention, the length of a partition, and today.
    ASSERT_LT(replica_.state().bytes_on_disk(), (8 + 2 + 1) * kDailyBytes);
  }
  replica_.Crash();
  EXPECT_THAT(Stored(2), SizeIs(40));
  EXPECT_THAT(replica_.ReadAll(1, ShardOf(1, 0), 0, now_ - 8 * kDayMs),
              SizeIs(8));
}

TEST_F(ReclaimerTest, ADeletedStreamLeavesTheOpenPartitionAtOnce) {
  Open(1, 30);
  Open(2, 30);
  Put(1, NoiseBytes(1 << 20));
  Put(2, "stays");
  Settle();
  Delete(1);
  Settle();
  EXPECT_LT(replica_.state().bytes_on_disk(), 32u << 10);
  EXPECT_THAT(Stored(2), SizeIs(1));
}

TEST_F(ReclaimerTest, TheLastByteOfADeletedStreamIsGoneAfterADay) {
  Open(1, 365);
  Open(2, 365);
  Put(1, "to be forgotten");
  Put(2, NoiseBytes(1 << 20));
  Settle();
  Delete(1);
  Settle();
  ASSERT_THAT(FilesWith("to be forgotten"), SizeIs(1));
  now_ += kSweepPeriodMs;
  Settle();
  EXPECT_THAT(FilesWith("to be forgotten"), IsEmpty());
  EXPECT_THAT(Stored(2), SizeIs(1));
}

TEST_F(ReclaimerTest, TheOldVersionOfARowIsGoneAfterADay) {
  replica_.Command(0, CreateStream("to-be-forgotten", 1), now_);
  replica_.Command(0, CreateStream("stays", 1), now_);
  v1::Command command;
  command.mutable_activate_stream()->set_stream_id(1);
  replica_.Command(0, command, now_);
  Settle();
  command.mutable_delete_stream()->set_name("to-be-forgotten");
  ASSERT_OK(replica_.Command(0, command, now_).status);
  now_ += 2000;
  command.mutable_remove_stream()->set_stream_id(1);
  ASSERT_OK(replica_.Command(0, command, now_).status);
  Settle();
  ASSERT_THAT(FilesWith("to-be-forgotten"), SizeIs(1));
  now_ += kSweepPeriodMs;
  Settle(replica_, {kLargeDisk.bytes, /*free=*/1 << 20});
  EXPECT_THAT(FilesWith("to-be-forgotten"), SizeIs(1));
  EXPECT_NE(replica_.state().expiry().reclaim_obstacle(), "");
  Settle();
  EXPECT_THAT(FilesWith("to-be-forgotten"), IsEmpty());
  replica_.Crash();
  EXPECT_NE(replica_.state().catalog().Find("stays"), nullptr);
}

TEST_F(ReclaimerTest, TrimmedRecordsLeaveTheDiskOnceReadersKnowOfTheTrim) {
  replica_.Command(0, CreateStream("s", 1), now_);
  v1::Command command;
  command.mutable_activate_stream()->set_stream_id(1);
  replica_.Command(0, command, now_);
  Open(1, 30);
  Put(1, NoiseBytes(1 << 20));
  now_ += 1000;
  Put(1, "stays");
  command.mutable_trim_stream()->set_stream_id(1);
  command.mutable_trim_stream()->set_before_ms(now_);
  ASSERT_OK(replica_.Command(0, command, now_).status);
  EXPECT_FALSE(replica_.state().expiry().AdoptTrims());
  Settle();
  EXPECT_THAT(Stored(1), SizeIs(2));
  EXPECT_TRUE(replica_.state().expiry().AdoptTrims());
  Settle();
  EXPECT_THAT(Stored(1), ::testing::ElementsAre(At(3, 0, "stays")));
  EXPECT_LT(replica_.state().bytes_on_disk(), 32u << 10);
}

TEST_F(ReclaimerTest, TheBlocksOfAForgottenLogAreDead) {
  Open(1, 365);
  Open(2, 365);
  Put(1, NoiseBytes(1 << 20));
  Put(2, "stays");
  Delete(1);
  replica_.Command(1, ForgetLog(1, 0), now_);
  replica_.Command(1, ForgetLog(2, 0), now_);
  Settle();
  EXPECT_LT(replica_.state().bytes_on_disk(), 32u << 10);
  EXPECT_THAT(Stored(2), SizeIs(1));
}

TEST_F(ReclaimerTest, FilesThatExpireTogetherAreNeverRewritten) {
  Open(1, 2);
  const std::string data = NoiseBytes(600 << 10);
  std::vector<std::string> names;
  for (int hour = 0; hour < 56; ++hour, now_ += kHour) {
    const std::string mark = absl::StrCat("<hour ", hour, ">");
    Put(1, mark + data);
    ASSERT_OK(replica_.state().Flush());
    if (hour == 8) names = FilesWith(mark);
    Settle();
  }
  EXPECT_THAT(names, SizeIs(1));
  EXPECT_EQ(FilesWith("<hour 8>"), names);
  EXPECT_THAT(FilesWith("<hour 4>"), IsEmpty());
}

TEST_F(ReclaimerTest, SmallFilesAreMergedWhileTheDiskHasSpace) {
  Open(1, 30);
  const auto put_many = [&](Reclaimer::Disk disk) {
    for (int i = 0; i < 30; ++i, now_ += 60'000) {
      Put(1, "a quiet stream");
      Settle(replica_, disk);
    }
  };
  put_many({kLargeDisk.bytes, kBackgroundFreeBytesMin});
  EXPECT_THAT(FilesWith("a quiet stream"), SizeIs(30));
  put_many(kLargeDisk);
  EXPECT_LT(FilesWith("a quiet stream").size(), 16u);
  EXPECT_THAT(Stored(1), SizeIs(60));
}

TEST_F(ReclaimerTest, APartitionIsClosedIfItsMergesWaitForTooLong) {
  Open(1, 30);
  const auto partitions_after = [&](int files) {
    for (int i = 0; i < files; ++i) {
      Put(1, "a");
      EXPECT_OK(replica_.state().Flush());
    }
    Settle(replica_, {kLargeDisk.bytes, 0});
    Put(1, "a");
    return replica_.state().partition_count();
  };
  EXPECT_EQ(partitions_after(50), 1u);
  EXPECT_EQ(partitions_after(350), 2u);
}

TEST_F(ReclaimerTest, AQueuesJournalStaysUntilItIsDropped) {
  const uint32_t journal = kFirstJournalStream.value();
  Open(journal, 2);
  Put(journal, "the progress of a queue");
  now_ += 5 * kDayMs;
  Settle();
  EXPECT_THAT(Stored(journal), SizeIs(1));
  Delete(journal);
  Settle();
  EXPECT_THAT(FilesWith("the progress of a queue"), IsEmpty());
}

TEST_F(ReclaimerTest, AReadOpensOnlyThePartitionsOfItsShard) {
  Open(1, 365);
  Open(2, 365);
  Put(1, "first");
  for (int i = 0; i < 5; ++i) {
    now_ += 2 * kDayMs;
    Put(2, "of the other shard");
  }
  now_ += 2 * kDayMs;
  Put(1, "last");
  Settle();
  replica_.Crash();
  Settle();
  // Any read of the partitions in between would now fail.
  const std::vector<std::string> between = FilesWith("of the other shard");
  ASSERT_THAT(between, SizeIs(5));
  for (const std::string& name : between) std::filesystem::resize_file(name, 0);
  EXPECT_THAT(Stored(1), SizeIs(2));
  EXPECT_OK(replica_.state().shard_log().FindTime(GroupId(1), ShardOf(1, 0),
                                                  now_ - 11 * kDayMs));
  EXPECT_OK(replica_.state().damage());
}

TEST_F(ReclaimerTest, AReplacedNodeNeedsLittleMoreSpaceThanItsPeers) {
  Open(1, 7);
  const std::string data = NoiseBytes(32 << 10);
  for (int i = 0; i < 7 * 12; ++i, now_ += 2 * kHour) Put(1, data);
  Replica fresh(Uncompressed());
  auto source = replica_.state().OpenSource(GroupId(1), "");
  ASSERT_OK(source);
  for (std::string chunk; !(chunk = *(*source)->Next()).empty();)
    ASSERT_OK(fresh.state().InstallChunk(GroupId(1), chunk));
  ASSERT_OK(fresh.state().FinishInstall(GroupId(1), (*source)->position()));
  source->reset();
  for (int i = 0; i < 8 * 12; ++i, now_ += 2 * kHour) {
    for (Replica* const replica : {&replica_, &fresh}) {
      replica->Apply(1, RecordsPayload(now_, {{ShardOf(1, 0), {data}}}));
      Settle(*replica);
    }
    ASSERT_LE(fresh.state().bytes_on_disk(),
              replica_.state().bytes_on_disk() * 115 / 100);
  }
  EXPECT_EQ(fresh.ReadAll(1, ShardOf(1, 0), 0, now_ - 7 * kDayMs),
            replica_.ReadAll(1, ShardOf(1, 0), 0, now_ - 7 * kDayMs));
}

TEST_F(ReclaimerTest, ABackupThatIsInFlightKeepsADeletedStream) {
  Open(1, 30);
  Open(2, 30);
  Put(1, "wanted by the backup");
  Put(2, "stays");
  auto source = replica_.state().OpenSource(GroupId(1), "");
  ASSERT_OK(source);
  Delete(1);
  Settle();
  EXPECT_THAT(*(*source)->Next(), ::testing::HasSubstr("wanted by the backup"));
  source->reset();
  Settle();
  EXPECT_THAT(FilesWith("wanted by the backup"), IsEmpty());
}

TEST_F(ReclaimerTest, ATimeThatIsNotConfirmedRemovesNothing) {
  Open(1, 8);
  Open(2, 365);
  Put(1, "eight days");
  Put(2, "a year");
  confirmed_ = now_;
  now_ += 30 * kDayMs;
  Settle();
  EXPECT_THAT(Stored(1), SizeIs(1));
  confirmed_.reset();
  Settle();
  EXPECT_THAT(Stored(1), IsEmpty());
}

TEST_F(ReclaimerTest, ACorruptFileIsReportedAndWritesContinue) {
  Open(1, 30);
  Open(2, 30);
  Put(1, NoiseBytes(100 << 10));
  Put(2, "to be flipped");
  Settle();
  const std::string name = FilesWith("to be flipped").at(0);
  const size_t offset = TableFiles()[name].find("to be flipped");
  std::fstream(name, std::ios::in | std::ios::out)
      .seekp(static_cast<std::streamoff>(offset))
      .put('T');
  Delete(1);
  const auto step = replica_.state().expiry().Reclaim(now_, kLargeDisk,
                                                      [this] { return now_; });
  EXPECT_TRUE(absl::IsDataLoss(step.status())) << step.status();
  EXPECT_TRUE(absl::IsDataLoss(replica_.state().damage()));
  Put(2, "later");
  EXPECT_OK(replica_.state().Flush());
}

TEST_F(ReclaimerTest, AStoreOfAnEarlierReleaseGetsItsLeakedSpaceBack) {
  Open(1, 8);
  Open(2, 365);
  for (int day = 0; day < 10; ++day, now_ += kDayMs) {
    Put(1, NoiseBytes(256 << 10));
    Put(2, "small");
  }
  now_ += 30 * kDayMs;
  const std::vector<std::string> wanted = Stored(2);
  ConvertToEarlierRelease();
  ASSERT_THAT(FilesWith("trireme.block.index"), IsEmpty());
  EXPECT_EQ(Stored(2), wanted);
  Settle();
  EXPECT_LT(replica_.state().bytes_on_disk(), 64u << 10);
  EXPECT_THAT(FilesWith("a time row"), IsEmpty());
  replica_.Crash();
  EXPECT_EQ(Stored(2), wanted);
}

// Random puts, deletions, changes of retention and crashes, over three years.
TEST_F(ReclaimerTest, EveryUnexpiredRecordStaysAndDeadOnesDoNotAccumulate) {
  constexpr size_t kRecordBytes = 24 << 10;
  constexpr uint32_t kDays[] = {1, 3, 8, 30, 365};
  struct Model {
    uint32_t id = 0;
    uint32_t days = 0;
    std::map<int64_t, Counter> records;  // By arrival time.
  };
  std::mt19937_64 random(1);  // NOLINT(cert-msc51-cpp): it must repeat itself.
  const std::string data = NoiseBytes(kRecordBytes);
  std::vector<Model> streams(4);
  uint32_t next_id = 1;
  for (const int64_t end = now_ + kDayMs * 365 * 3; now_ < end;) {
    Model& stream = streams[random() % streams.size()];
    if (const uint64_t dice = random() % 30; stream.id == 0 || dice == 0) {
      if (stream.id != 0) Delete(stream.id);
      stream = {next_id++, kDays[random() % std::size(kDays)]};
      Open(stream.id, stream.days);
    } else if (dice < 3) {
      stream.days = kDays[random() % std::size(kDays)];
      v1::Command change;
      change.mutable_set_retention()->set_stream_id(stream.id);
      change.mutable_set_retention()->set_retention_hours(24 * stream.days);
      change.mutable_set_retention()->add_shards(0);
      replica_.Command(1, change, now_);
    }
    for (Model& one : streams) {
      if (one.id == 0 || random() % 2 == 0) continue;
      Put(one.id, data);
      one.records[now_] =
          MakeCounter(replica_.state().Applied(GroupId(1)).index, 0);
    }
    now_ += 1 + static_cast<int64_t>(random() % (6 * kDayMs));
    Settle();
    while (replica_.state().mover().HasRaised(now_))
      ASSERT_OK(replica_.state().mover().KeepRaised(now_));
    if (random() % 20 == 0) replica_.Crash();
    Settle();

    size_t live = 0;
    for (Model& one : streams) {
      const int64_t horizon_ms = now_ - one.days * kDayMs;
      one.records.erase(one.records.begin(),
                        one.records.lower_bound(horizon_ms));
      live += one.records.size();
      if (one.records.empty()) continue;
      const auto blocks = replica_.state().shard_log().Read(
          GroupId(1), ShardOf(one.id, 0), one.records.begin()->second, SIZE_MAX,
          horizon_ms);
      ASSERT_OK(blocks);
      std::map<int64_t, Counter> found;
      for (const Block& block : *blocks) found[block.arrival_ms] = block.first;
      ASSERT_EQ(found, one.records) << "stream " << one.id;
    }
    // A few records may wait for the other blocks of their partition.
    ASSERT_LE(replica_.state().bytes_on_disk(),
              (live * 5 / 4 + 12) * kRecordBytes);
  }
}

TEST(ChooseMergeTest, LargeFilesAndThoseOfADayAreLeftAlone) {
  const auto merged = [](uint64_t bytes, RetentionClass retention) {
    const std::vector<TableFile> files(20, {.bytes = bytes});
    return ChooseMerge(files, retention, /*is_final=*/false).size();
  };
  EXPECT_EQ(merged(1000, RetentionClass::kDay), 0u);
  EXPECT_EQ(merged(1000, RetentionClass::kWeek), 20u);
  EXPECT_EQ(merged(8 << 20, RetentionClass::kWeek), 0u);
  EXPECT_EQ(merged(8 << 20, RetentionClass::kYear), 8u);
  EXPECT_EQ(merged(32 << 20, RetentionClass::kYear), 0u);
}

}  // namespace
}  // namespace trireme
