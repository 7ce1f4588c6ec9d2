#include "storage/objects/folder_store.h"

#include <stdlib.h>

#include <filesystem>

#include "gtest/gtest.h"

namespace trireme {
namespace {

namespace fs = std::filesystem;

class FolderStoreTest : public ::testing::Test {
 protected:
  void SetUp() override {
    std::string pattern = testing::TempDir() + "/folder_store_XXXXXX";
    ASSERT_NE(mkdtemp(pattern.data()), nullptr);
    folder_ = pattern;
    store_ = std::make_unique<FolderStore>(folder_ + "/made");
  }
  void TearDown() override { fs::remove_all(folder_); }

  absl::Status Write(const std::string& name, const std::string& text) {
    auto writer = store_->Create(name);
    if (!writer.ok()) return writer.status();
    const absl::Status written = (*writer)->Write(text);
    return written.ok() ? (*writer)->Finish() : written;
  }

  std::string Read(const std::string& name) {
    std::string text;
    const absl::Status read = store_->Read(name, [&](absl::string_view bytes) {
      text.append(bytes.data(), bytes.size());
      return absl::OkStatus();
    });
    return read.ok() ? text : absl::StatusCodeToString(read.code());
  }

  std::string folder_;
  std::unique_ptr<FolderStore> store_;
};

TEST_F(FolderStoreTest, ReadsExactlyARange) {
  ASSERT_TRUE(Write("one", "abcde").ok());
  EXPECT_EQ(store_->ReadRange("one", 2, 3).value(), "cde");
  EXPECT_TRUE(absl::IsOutOfRange(store_->ReadRange("one", 3, 3).status()));
  EXPECT_TRUE(absl::IsNotFound(store_->ReadRange("none", 0, 1).status()));
}

TEST_F(FolderStoreTest, AnObjectIsThereOnceItIsFinished) {
  EXPECT_EQ(Read("run/one"), "NOT_FOUND");
  ASSERT_TRUE(Write("run/one", "text").ok());
  EXPECT_EQ(Read("run/one"), "text");
  EXPECT_EQ(*store_->SizeOf("run/one"), 4u);
  EXPECT_TRUE(absl::IsNotFound(store_->SizeOf("run/none").status()));
  const fs::perms others = fs::perms::group_all | fs::perms::others_all;
  EXPECT_EQ(fs::status(store_->PathOf("run/one")).permissions() & others,
            fs::perms::none);
  {
    auto writer = store_->Create("run/two");
    ASSERT_TRUE(writer.ok()) << writer.status();
    ASSERT_TRUE((*writer)->Write("half").ok());
    EXPECT_EQ(Read("run/two"), "NOT_FOUND");  // Nor after kill -9.
  }
  EXPECT_EQ(Read("run/two"), "NOT_FOUND");
  EXPECT_EQ(std::distance(fs::directory_iterator(folder_ + "/made/run"),
                          fs::directory_iterator()),
            1);
}

TEST_F(FolderStoreTest, OnlyReplaceReplacesAndOnlyWhatWasRead) {
  ASSERT_TRUE(Write("one", "first").ok());
  const absl::Status again = Write("one", "second");
  EXPECT_TRUE(absl::IsAlreadyExists(again)) << again;
  EXPECT_EQ(Read("one"), "first");
  const auto seen = store_->Get("one");
  ASSERT_TRUE(seen.ok()) << seen.status();
  ASSERT_TRUE(store_->Replace("one", seen->version, "third").ok());
  EXPECT_EQ(Read("one"), "third");
  EXPECT_TRUE(absl::IsAborted(store_->Replace("one", seen->version, "4th")));
  EXPECT_TRUE(absl::IsAborted(store_->Replace("one", "", "4th")));
  EXPECT_EQ(Read("one"), "third");
  EXPECT_EQ(store_->Get("two")->version, "");
  EXPECT_TRUE(store_->Replace("two", "", "new").ok());
}

TEST_F(FolderStoreTest, ANameIsFreeOnceItsUnfinishedObjectIsRemoved) {
  const auto killed = store_->Create("run/one");
  ASSERT_TRUE(absl::IsAlreadyExists(Write("run/one", "text")));
  ASSERT_TRUE(store_->Remove("run/one").ok());
  ASSERT_TRUE(Write("run/one", "text").ok());
  EXPECT_EQ(Read("run/one"), "text");
}

TEST_F(FolderStoreTest, AFolderGoesWithItsLastObject) {
  ASSERT_TRUE(Write("run/one", "1").ok());
  ASSERT_TRUE(Write("run/two", "2").ok());
  ASSERT_TRUE(store_->Remove("run/one").ok());
  EXPECT_TRUE(store_->Remove("run/one").ok());
  EXPECT_EQ(Read("run/two"), "2");
  ASSERT_TRUE(store_->Remove("run/two").ok());
  EXPECT_FALSE(fs::exists(store_->PathOf("run")));
  ASSERT_TRUE(Write("top", "1").ok());
  ASSERT_TRUE(store_->Remove("top").ok());
  EXPECT_TRUE(fs::exists(folder_ + "/made"));
}

TEST_F(FolderStoreTest, WhatTakesTheBytesMayEndIt) {
  ASSERT_TRUE(Write("large", std::string(3u << 20, 'x')).ok());
  size_t pieces = 0;
  const absl::Status read = store_->Read("large", [&](absl::string_view) {
    ++pieces;
    return absl::CancelledError("enough");
  });
  EXPECT_TRUE(absl::IsCancelled(read)) << read;
  EXPECT_EQ(pieces, 1u);
}

TEST_F(FolderStoreTest, ErrorsNameThePath) {
  ASSERT_TRUE(Write("one", "1").ok());
  const absl::Status written = Write("one/below", "2");
  EXPECT_FALSE(written.ok());
  EXPECT_NE(written.message().find(store_->PathOf("one/below")),
            std::string::npos)
      << written;
}

TEST_F(FolderStoreTest, ADirectoryThatMustExistIsNotCreatedAgain) {
  const std::string place = folder_ + "/mounted";
  fs::create_directory(place);
  const auto store = ObjectStore::Open(place, {.must_exist = true}).value();
  fs::remove(place);
  EXPECT_TRUE(absl::IsUnavailable(store->Create("run/one").status()));
  EXPECT_TRUE(absl::IsUnavailable(store->Replace("two", "", "2")));
  EXPECT_FALSE(fs::exists(place));
}

}  // namespace
}  // namespace trireme
