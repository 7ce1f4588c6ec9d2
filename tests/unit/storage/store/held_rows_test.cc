#include "storage/store/held_rows.h"

#include <atomic>
#include <memory>
#include <string>
#include <thread>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "storage/store/keys.h"
#include "storage/store/store.h"
#include "tests/unit/storage/state/state_fixture.h"

namespace trireme {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

TEST(HeldRowsTest, OnlyTheLastChangeOfARowIsLeft) {
  HeldRows held;
  held.Add({"b", "1"});
  held.Add({"a", "2"});
  held.Add({"b", "3"});
  held.Add({"a", std::nullopt});
  EXPECT_THAT(held.TakeAll(), ElementsAre(HeldRows::Change{"a", std::nullopt},
                                          HeldRows::Change{"b", "3"}));
  EXPECT_THAT(held.TakeAll(), IsEmpty());
}

TEST(HeldRowsTest, ARowIsDeletedOnlyIfItMayBeStored) {
  HeldRows held;
  held.Add({"written", "1", /*is_new=*/true});
  held.TakeAll();
  held.Add({"replaced", std::nullopt});
  held.Add({"replaced", "2", /*is_new=*/true});
  held.Add({"passing", "3", /*is_new=*/true});
  for (const char* key : {"written", "replaced", "passing"}) {
    held.Add({key, std::nullopt});
  }
  EXPECT_THAT(held.TakeAll(),
              ElementsAre(HeldRows::Change{"replaced", std::nullopt},
                          HeldRows::Change{"written", std::nullopt}));
}

TEST(HeldRowsTest, WhatIsReplacedTakesNoRoom) {
  HeldRows held;
  const std::string value(1 << 20, 'v');
  for (int i = 0; i < 10; ++i) held.Add({"a", value});
  EXPECT_FALSE(held.is_full());
  held.Add({"b", value});
  held.Add({"c", value});
  EXPECT_TRUE(held.is_full());
}

// A store in which a row that is held says how many blocks there are.
class HoldingStoreTest : public ::testing::Test {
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
  void Write(size_t bytes) {
    const Key key = BlockKey({kGroup, {}, MakeCounter(++written_, 0)});
    Store::Batch batch;
    batch.Put(*blocks_, key.view(), std::string(bytes, 'b'));
    batch.Put(*store_->tables(), GroupKey(kGroup).view(),
              absl::StrCat(written_.load()));
    EXPECT_EQ(store_->Write(&batch), absl::OkStatus());
  }
  int Blocks() const {
    const Key prefix = GroupBlocksKey(kGroup);
    const auto rows = store_->NewIterator(blocks_, prefix.PrefixEnd());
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

TEST_F(HoldingStoreTest, EveryKindOfReaderSeesWhatWasWritten) {
  Write(10);
  EXPECT_EQ(Row(), 1);
  Write(10);
  const auto snapshot = store_->NewSnapshot();
  Write(10);
  EXPECT_EQ(*store_->Get(*store_->tables(), GroupKey(kGroup).view()), "3");
  EXPECT_EQ(Row(snapshot.get()), 2);
}

TEST_F(HoldingStoreTest, AFlushThatRocksDbBeginsFindsWholeBatches) {
  for (const size_t bytes : {100, 5'000, 40'000, 300'000, 2'000'000}) {
    const int before = written_;
    // Writers wait for the first flush before they get so far.
    for (size_t i = 0; i < 4 * kWriteBufferBytes / bytes + 4; ++i) Write(bytes);
    Crash();
    EXPECT_GT(Blocks(), before) << bytes;
    EXPECT_EQ(Row(), Blocks()) << bytes;
  }
}

TEST_F(HoldingStoreTest, AFlushBesideAWriterFindsWholeBatches) {
  for (int round = 0; round < 40; ++round) {
    const int before = written_;
    std::atomic<bool> is_flushed = false;
    std::thread writer([&] {
      while (!is_flushed) Write(10);
    });
    while (written_ < before + 500) std::this_thread::yield();
    EXPECT_EQ(store_->Flush(), absl::OkStatus());
    is_flushed = true;
    writer.join();
    Crash();
    EXPECT_GT(Blocks(), before);
    EXPECT_EQ(Row(), Blocks());
  }
}

}  // namespace
}  // namespace trireme
