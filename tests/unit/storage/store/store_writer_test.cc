// StoreWriter, as the users of a Store meet it.
#include "storage/store/store_writer.h"

#include <rocksdb/utilities/stackable_db.h>

#include <atomic>
#include <fstream>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/notification.h"
#include "gtest/gtest.h"
#include "storage/store/keys.h"
#include "storage/store/rocksdb_options.h"
#include "storage/store/store.h"
#include "tests/unit/storage/sample_bytes.h"
#include "tests/unit/storage/state/state_fixture.h"

namespace trireme {
namespace {

// A store in which a row that is held says how many blocks there are.
class StoreWriterTest : public ::testing::Test {
 protected:
  static constexpr uint64_t kWriteBufferBytes = 1 << 20;

  void SetUp() override { Crash(); }

  // A store that is closed flushes nothing.
  void Crash(uint64_t write_buffer_bytes = kWriteBufferBytes) {
    blocks_.reset();
    store_.reset();
    store_ = *Store::Open(directory_.path(),
                          {.write_buffer_bytes = write_buffer_bytes});
    blocks_ = store_->families().empty() ? *store_->CreateFamily("blocks")
                                         : store_->families().front();
    written_ = Blocks();
  }
  static Key KeyOf(int index) {
    return BlockKey({kGroup, {}, MakeCounter(index, 0)});
  }
  // The block's bytes, which live as long as the store holds them.
  std::weak_ptr<const std::string> Write(size_t bytes) {
    const Key key = KeyOf(++written_);
    Store::Batch batch;
    const Payload records = MakePayload(std::string(bytes, 'b'));
    batch.PutBlock(*blocks_, {key, {'h'}, *records, records});
    batch.Put(*store_->tables(), GroupKey(kGroup).view(),
              absl::StrCat(written_.load()));
    EXPECT_EQ(store_->Write(&batch), absl::OkStatus());
    return records;
  }
  int Blocks(const Store::Snapshot* snapshot = nullptr) const {
    const Key prefix = GroupBlocksKey(kGroup);
    const auto rows =
        store_->NewIterator(blocks_, prefix.PrefixEnd(), snapshot);
    int count = 0;
    for (rows->Seek(prefix.view()); rows->Valid(); rows->Next()) ++count;
    return count;
  }
  int Row(const Store::Snapshot* snapshot = nullptr) const {
    const Key key = GroupKey(kGroup);
    const auto rows =
        store_->NewIterator(store_->tables(), key.PrefixEnd(), snapshot);
    rows->Seek(key.view());
    return rows->Valid() ? std::stoi(std::string(rows->value())) : 0;
  }

  static constexpr GroupId kGroup{1};
  TemporaryDirectory directory_;
  std::unique_ptr<Store> store_;
  Store::FamilyRef blocks_;
  std::atomic<int> written_ = 0;
};

TEST_F(StoreWriterTest, EveryKindOfReaderSeesWhatWasWritten) {
  Write(10);
  EXPECT_EQ(Row(), 1);
  Write(10);
  const auto snapshot = store_->NewSnapshot();
  Write(10);
  EXPECT_EQ(*store_->Get(*store_->tables(), GroupKey(kGroup).view()), "3");
  EXPECT_EQ(Row(snapshot.get()), 2);
  EXPECT_EQ(Blocks(snapshot.get()), 2);
  Write(10);
  EXPECT_EQ(Blocks(), 4);
  Write(3);
  EXPECT_EQ(
      *store_->Get(*blocks_, BlockKey({kGroup, {}, MakeCounter(5, 0)}).view()),
      "hbbb");
}

TEST_F(StoreWriterTest, BlocksWaitUntilTheyAreWorthAWrite) {
  const auto first = Write(10);
  EXPECT_FALSE(store_->BlocksAreDue());
  Write(20'000);
  EXPECT_TRUE(store_->BlocksAreDue());
  EXPECT_FALSE(first.expired());
  EXPECT_EQ(store_->WriteBlocks(), absl::OkStatus());
  EXPECT_TRUE(first.expired());
  EXPECT_FALSE(store_->BlocksAreDue());
}

TEST_F(StoreWriterTest, BlocksThatNobodyWritesDoNotPileUp) {
  Crash(64 * kWriteBufferBytes);
  const auto small = Write(1);
  for (int i = 0; i < 4'096; ++i) Write(1);
  EXPECT_FALSE(small.expired());
  Write(1);
  EXPECT_TRUE(small.expired());
  EXPECT_TRUE(Write(2 << 20).expired());
}

TEST_F(StoreWriterTest, BlocksAreHeldAgainAfterAFlush) {
  Write(10);
  EXPECT_EQ(store_->Flush(), absl::OkStatus());
  EXPECT_FALSE(Write(10).expired());
  Crash();
  EXPECT_EQ(Blocks(), 1);
  EXPECT_EQ(Row(), 1);
}

TEST_F(StoreWriterTest, JoinedBlocksAreFoundFromEveryKeyInBothDirections) {
  // Rows end where they are full, before a large block, and at a direct write.
  for (int i = 0; i < 300; ++i) {
    if (i == 250) {
      Store::Batch batch;
      batch.Put(*blocks_, KeyOf(++written_).view(), "h");
      EXPECT_EQ(store_->Write(&batch), absl::OkStatus());
    } else {
      Write(i % 100 == 20 ? 5'000 : 500 + i);
    }
  }
  const auto rows = store_->NewLogIterator(blocks_, {kGroup, {}});
  rows->SeekForPrev(KeyOf(0).view());
  EXPECT_FALSE(rows->Valid());
  for (int index = 1; index <= 300; ++index) {
    const Key between = BlockKey({kGroup, {}, MakeCounter(index, 1)});
    for (const Key& key : {KeyOf(index), between}) {
      rows->SeekForPrev(key.view());
      ASSERT_EQ(rows->key(), KeyOf(index).view()) << index;
    }
    rows->Seek(KeyOf(index).view());
    ASSERT_EQ(rows->key(), KeyOf(index).view()) << index;
    if (index % 50 != 1 && index % 100 != 21) {
      EXPECT_EQ(rows->value().size(), 500U + index);
    }
    rows->Next();
    ASSERT_EQ(rows->Valid(), index < 300);
    rows->Seek(between.view());
    ASSERT_EQ(rows->Valid() ? rows->key() : "",
              index < 300 ? KeyOf(index + 1).view() : "");
  }
  EXPECT_EQ(Blocks(), 300);
}

TEST_F(StoreWriterTest, ASalvageLosesOnlyTheJoinedRowThatIsCorrupt) {
  Crash(64 * kWriteBufferBytes);
  constexpr int kRowBlocks = 32;
  constexpr int kIndexStep = 3;
  std::vector<LogIndex> intact;
  for (int i = 0; i < 10 * kRowBlocks; ++i) {
    const int index = kIndexStep * (i + 1);
    const Key key = KeyOf(index);
    const Payload records = MakePayload(NoiseBytes(1'000, index));
    const auto header = MakeBlockHeader(key.view(), 1, 0, *records);
    Store::Batch batch;
    batch.PutBlock(*blocks_,
                   {key, {header.begin(), header.end()}, *records, records});
    ASSERT_EQ(store_->Write(&batch), absl::OkStatus());
    if (i / kRowBlocks != 4) intact.push_back(index);
  }
  ASSERT_EQ(store_->Flush(), absl::OkStatus());
  std::fstream file(store_->FilesOf(*blocks_)->at(0).name,
                    std::ios::binary | std::ios::in | std::ios::out);
  ASSERT_TRUE(file.seekp(GrowingRows::kRowBytesMax * 9 / 2)
              << "corrupt" << std::flush);

  std::vector<LogIndex> found;
  EXPECT_EQ(
      store_->ReadIntactBlocks({kGroup, {}, 0},
                               [&](const BlockView& block) {
                                 found.push_back(CounterIndex(block.id.first));
                                 return absl::OkStatus();
                               }),
      absl::OkStatus());
  EXPECT_EQ(found, intact);
}

TEST_F(StoreWriterTest, ASelfContainedBatchReplacesARowThatIsHeld) {
  Write(10);
  Store::Batch batch;
  batch.Put(*store_->tables(), GroupKey(kGroup).view(), "7");
  batch.MarkSelfContained();
  EXPECT_EQ(store_->Write(&batch), absl::OkStatus());
  EXPECT_EQ(Row(), 7);
}

TEST_F(StoreWriterTest, AFamilyIsDroppedWhileItsBlocksAreHeld) {
  Write(10);
  EXPECT_EQ(store_->DropFamily(blocks_), absl::OkStatus());
  EXPECT_EQ(store_->Flush(), absl::OkStatus());
  EXPECT_EQ(Row(), 1);
}

TEST_F(StoreWriterTest, AReaderBesideAWriterMissesNoBlock) {
  constexpr int kBlocks = 20'000;
  std::atomic<int> returned = 0;
  std::thread writer([&] {
    for (; returned < kBlocks; ++returned) Write(10);
  });
  while (returned == 0) std::this_thread::yield();
  for (int last = 0; last < kBlocks;) {
    last = returned;
    const Key key = BlockKey({kGroup, {}, MakeCounter(last, 0)});
    EXPECT_TRUE(store_->Get(*blocks_, key.view())->has_value()) << last;
  }
  writer.join();
}

TEST_F(StoreWriterTest, ASnapshotBesideAWriterAndACopierHasWholeBatches) {
  std::atomic<bool> is_done = false;
  std::thread copier([&] {
    while (!is_done) EXPECT_EQ(store_->WriteBlocks(), absl::OkStatus());
  });
  std::thread writer([&] {
    for (int i = 0; i < 5'000; ++i) Write(10);
    is_done = true;
  });
  while (!is_done) {
    const int returned = written_ - 1;
    EXPECT_GE(Blocks(), returned);
    const auto snapshot = store_->NewSnapshot();
    EXPECT_EQ(Blocks(snapshot.get()), Row(snapshot.get()));
  }
  writer.join();
  copier.join();
  EXPECT_EQ(Blocks(), 5'000);
}

TEST_F(StoreWriterTest, AFlushThatRocksDbBeginsFindsWholeBatches) {
  for (const size_t bytes : {100, 5'000, 40'000, 300'000, 2'000'000}) {
    const int before = written_;
    // Writers wait for the first flush before they get so far.
    for (size_t i = 0; i < 4 * kWriteBufferBytes / bytes + 4; ++i) Write(bytes);
    Crash();
    EXPECT_GT(Blocks(), before) << bytes;
    EXPECT_EQ(Row(), Blocks()) << bytes;
  }
}

TEST_F(StoreWriterTest, AFlushBesideAWriterFindsWholeBatches) {
  for (int round = 0; round < 40; ++round) {
    const int before = written_;
    std::atomic<bool> is_flushed = false;
    std::thread writer([&] {
      while (!is_flushed) Write(10);
    });
    while (written_ < before + 500) std::this_thread::yield();
    // The second one meets what was held while the first one ran.
    EXPECT_EQ(store_->Flush(), absl::OkStatus());
    if (round % 2 == 1) {
      EXPECT_EQ(store_->Flush(), absl::OkStatus());
    }
    is_flushed = true;
    writer.join();
    Crash();
    EXPECT_GT(Blocks(), before);
    EXPECT_EQ(Row(), Blocks());
  }
}

// A database that holds up its writer, as RocksDB does behind a full disk.
struct StallingDb : rocksdb::StackableDB {
  using StackableDB::StackableDB;
  using StackableDB::Write;

  rocksdb::Status Write(const rocksdb::WriteOptions& options,
                        rocksdb::WriteBatch* batch) override {
    has_stalled.Notify();
    may_continue.WaitForNotification();
    return StackableDB::Write(options, batch);
  }

  absl::Notification has_stalled;
  absl::Notification may_continue;
};

TEST(StalledStoreWriterTest, ReadersDoNotWaitForAWriteThatHoldsNothing) {
  const TemporaryDirectory directory;
  rocksdb::DBOptions options;
  options.create_if_missing = true;
  std::vector<rocksdb::ColumnFamilyHandle*> families;
  std::unique_ptr<rocksdb::DB> opened;
  ASSERT_TRUE(OpenRocksDb(options, directory.path(),
                          {rocksdb::ColumnFamilyDescriptor()}, &families,
                          &opened)
                  .ok());
  ASSERT_TRUE(opened->DestroyColumnFamilyHandle(families[0]).ok());
  StallingDb db(opened.release());
  StoreWriter writer(&db, 1 << 20, /*compresses=*/false);
  ASSERT_TRUE(writer.BeforeFlush().ok());
  std::thread applier([&] {
    const Payload records = MakePayload("records");
    StoreChanges changes;
    changes.blocks.Add(db.DefaultColumnFamily(),
                       {BlockKey({}), {'h'}, *records, records});
    EXPECT_TRUE(writer.Write(changes).ok());
  });
  db.has_stalled.WaitForNotification();
  EXPECT_TRUE(writer.HandOverLog({db.DefaultColumnFamily(), {}}).ok());
  EXPECT_TRUE(writer.HandOverAll().ok());
  db.may_continue.Notify();
  applier.join();
}

}  // namespace
}  // namespace trireme
