#include "storage/backup/backup_chunks.h"

#include <stdlib.h>

#include <filesystem>
#include <vector>

#include "gmock/gmock.h"
#include "storage/objects/folder_store.h"

namespace trireme {
namespace {

using ::testing::HasSubstr;

class BackupChunksTest : public ::testing::Test {
 protected:
  void SetUp() override {
    std::string pattern = testing::TempDir() + "/backup_chunks_XXXXXX";
    ASSERT_NE(mkdtemp(pattern.data()), nullptr);
    store_ = std::make_unique<FolderStore>(pattern);
    auto object = store_->Create("whole");
    ASSERT_TRUE(object.ok()) << object.status();
    ChunkWriter writer(*std::move(object));
    for (const std::string& chunk : chunks_) {
      ASSERT_TRUE(writer.Add(chunk).ok());
    }
    ASSERT_TRUE(writer.Finish(&part_).ok());
  }
  void TearDown() override { std::filesystem::remove_all(store_->PathOf("")); }

  std::string Bytes() {
    std::string bytes;
    EXPECT_TRUE(store_
                    ->Read("whole",
                           [&](absl::string_view piece) {
                             bytes.append(piece.data(), piece.size());
                             return absl::OkStatus();
                           })
                    .ok());
    return bytes;
  }

  // The second one is larger than what a folder is read by.
  const std::vector<std::string> chunks_ = {"one", std::string(3u << 20, 'x'),
                                            "", "four"};
  std::unique_ptr<FolderStore> store_;
  BackupPart part_;
};

TEST_F(BackupChunksTest, AreReadAsTheyWereWritten) {
  std::vector<std::string> read;
  const absl::Status status =
      ReadChunks(*store_, "whole", part_, [&](absl::string_view chunk) {
        read.emplace_back(chunk);
        return absl::OkStatus();
      });
  EXPECT_TRUE(status.ok()) << status;
  EXPECT_EQ(read, chunks_);
  EXPECT_EQ(part_.bytes, Bytes().size());
}

TEST_F(BackupChunksTest, DamageIsToldByName) {
  const std::string bytes = Bytes();
  std::string huge = bytes;
  huge[3] = '\x7F';  // A chunk of 2 GB.
  std::string flipped = bytes;
  flipped[bytes.size() / 2] ^= 1;
  const auto ignore = [](absl::string_view) { return absl::OkStatus(); };
  for (const std::string& damaged :
       {bytes.substr(0, bytes.size() - 1), bytes.substr(0, 2), huge, flipped}) {
    ASSERT_TRUE(store_->Remove("damaged").ok());
    ASSERT_TRUE(store_->Replace("damaged", "", damaged).ok());
    const absl::Status status = ReadChunks(*store_, "damaged", part_, ignore);
    EXPECT_TRUE(absl::IsDataLoss(status)) << status;
    EXPECT_THAT(std::string(status.message()),
                HasSubstr(store_->PathOf("damaged")));
  }
  EXPECT_TRUE(absl::IsDataLoss(ReadChunks(*store_, "none", part_, ignore)));
}

}  // namespace
}  // namespace trireme
