// StoreWriter, as the users of a Store meet it.
#include <atomic>
#include <memory>
#include <string>
#include <thread>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "storage/store/keys.h"
#include "storage/store/store.h"
#include "tests/unit/storage/state/state_fixture.h"

namespace trireme {
namespace {

// A store in which a row that is held says how many blocks there are.
class StoreWriterTest : public ::testing::Test {
 protected:
  static constexpr uint64_t kWriteBufferBytes = 1 << 20;

  void SetUp() override { Crash(); }

  // A store that is closed flushes nothing.
  void Crash() {
    blocks_.reset();
    store_.reset();
    store_ = *Store::Open(directory_.path(),
                          {.write_buffer_bytes = kWriteBufferBytes});
    blocks_ = store_->families().empty() ? *store_->CreateFamily("blocks")
                                         : store_->families().front();
    written_ = Blocks();
  }
  // The block's bytes, which live as long as the store holds them.
  std::weak_ptr<const std::string> Write(size_t bytes) {
    const Key key = BlockKey({kGroup, {}, MakeCounter(++written_, 0)});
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
  const auto small = Write(1);
  for (int i = 0; i < 256; ++i) Write(1);
  EXPECT_TRUE(small.expired());
  EXPECT_TRUE(Write(256 << 10).expired());
}

TEST_F(StoreWriterTest, BlocksAreHeldAgainAfterAFlush) {
  Write(10);
  EXPECT_EQ(store_->Flush(), absl::OkStatus());
  EXPECT_FALSE(Write(10).expired());
  Crash();
  EXPECT_EQ(Blocks(), 1);
  EXPECT_EQ(Row(), 1);
}

TEST_F(StoreWriterTest, ALaterBatchDeletesABlockThatIsHeld) {
  Write(10);
  Store::Batch batch;
  batch.Delete(*blocks_, BlockKey({kGroup, {}, MakeCounter(1, 0)}).view());
  EXPECT_EQ(store_->Write(&batch), absl::OkStatus());
  EXPECT_EQ(Blocks(), 0);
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

}  // namespace
}  // namespace trireme
