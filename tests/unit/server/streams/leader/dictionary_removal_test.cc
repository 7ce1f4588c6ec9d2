#include "server/streams/leader/dictionary_removal.h"

#include <gmock/gmock.h>
#include <zstd.h>

#include <memory>
#include <string>
#include <utility>

#include "proto/common/records/batch_compression.h"
#include "server/base/encryption/record_encryption.h"
#include "tests/unit/server/base/encryption/encrypted_stream_fixture.h"
#include "tests/unit/storage/sample_bytes.h"

namespace trireme {
namespace {

// The stream's first key has a dictionary, as release 0.4 has written it.
class DictionaryRemovalTest : public EncryptedStreamTest {
 protected:
  void SetUp() override {
    EncryptedStreamTest::SetUp();
    node_.replicas.known[2].report.format_level = 4;
    ASSERT_OK(SetEncryption(true));
    v1::DataKeyRow row = RowOfKey(1);
    row.set_dictionary_key(1);
    std::string room;
    Key()->Seal(DataKey::Content::kDictionary,
                {Compressor().Compress(dictionary_, &room)}, Nonce::Random(),
                row.mutable_dictionary());
    WriteRow(1, row);
    Age(absl::Seconds(1));
  }

  DataKeyPtr Key() { return *node_.data_keys.Find(stream_->id, 1); }
  void FinishUpgrade() {
    node_.replicas.known[2].report.format_level = kFormatLevel;
    node_.FinishUpgrade();
    node_.Settle();
  }
  // After that time, and after all steps that the removal can take.
  bool HasDictionaryAfter(absl::Duration time) {
    Age(time);
    for (int step = 0; step < 4; ++step) {
      node_.broker.dictionary_removal().RunOnce();
      node_.Settle();
    }
    return !RowOfKey(1).dictionary().empty();
  }
  void TrimBefore(absl::Time time) {
    ASSERT_OK(node_.Run(
        node_.broker.retention().Trim({{"s", ""}, time}, node_.Context())));
  }
  absl::Time Now() { return node_.broker.clock()->WallNow(); }

  // Reads a record that release 0.4 has compressed with the dictionary.
  absl::StatusOr<std::string> ReadOldRecord(const std::string& data) {
    std::string records;
    AppendRecord({"k", data}, &records);
    std::string frame(ZSTD_compressBound(records.size()), '\0');
    const std::unique_ptr<ZSTD_CCtx, size_t (*)(ZSTD_CCtx*)> context(
        ZSTD_createCCtx(), &ZSTD_freeCCtx);
    frame.resize(ZSTD_compress_usingDict(
        context.get(), frame.data(), frame.size(), records.data(),
        records.size(), dictionary_.data(), dictionary_.size(), kZstdLevel));
    EXPECT_LT(frame.size(), data.size() / 4);
    std::string bundle;
    Key()->Seal(DataKey::Content::kBundle, {"\2", frame}, Nonce::Random(),
                &bundle);
    RecordDecryptor decryptor(&node_.data_keys, stream_->id);
    const absl::StatusOr<RecordView> record = decryptor.Open(
        {{},
         bundle,
         true,
         BundleMember{0, static_cast<uint32_t>(1 + data.size())}});
    if (!record.ok()) return record.status();
    return std::string(record->data);
  }

  const std::string shared_ = NoiseBytes(500);
  const std::string dictionary_ = std::string(500, ' ') + shared_;
};

TEST_F(DictionaryRemovalTest, ItStaysWhileANodeMayStillUseIt) {
  EXPECT_TRUE(HasDictionaryAfter(3 * kOneDay));
  EXPECT_FALSE(RowOfKey(1).has_dictionary_needed_until_ms());
}

TEST_F(DictionaryRemovalTest, ItGoesWithTheLastRecordFromBeforeTheUpgrade) {
  KeepForAYear();
  ASSERT_OK(node_.Put("s", "k", "first"));
  Age(absl::Seconds(1));
  const absl::Time last_put = Now();
  ASSERT_OK(node_.Put("s", "k", "last"));
  FinishUpgrade();
  EXPECT_TRUE(HasDictionaryAfter(absl::Seconds(1)));
  const absl::Time later_put = Now();
  ASSERT_OK(node_.Put("s", "k", "later"));

  TrimBefore(last_put);
  EXPECT_TRUE(HasDictionaryAfter(300 * kOneDay));
  EXPECT_THAT(ReadAll(), testing::ElementsAre("last", "later"));
  EXPECT_EQ(ReadOldRecord(shared_).value_or(""), shared_);

  TrimBefore(later_put);
  EXPECT_FALSE(HasDictionaryAfter(absl::Seconds(1)));
  EXPECT_THAT(ReadAll(), testing::ElementsAre("later"));
  Age(absl::Seconds(1));
  EXPECT_EQ(ReasonOf(ReadOldRecord(shared_).status()),
            ErrorReason::kKmsNotFound);
}

TEST_F(DictionaryRemovalTest, ExpiredRecordsAreTrimmedSoThatNoRestoreNeedsIt) {
  const absl::Time put = Now();
  ASSERT_OK(node_.Put("s", "k", "expires"));
  FinishUpgrade();
  EXPECT_TRUE(HasDictionaryAfter(absl::Minutes(2)));
  ASSERT_OK(node_.Put("s", "k", "stays"));
  EXPECT_TRUE(HasDictionaryAfter(kOneDay - absl::Minutes(3)));
  EXPECT_THAT(ReadAll(), testing::ElementsAre("expires", "stays"));
  EXPECT_FALSE(HasDictionaryAfter(absl::Seconds(150)));
  EXPECT_GT(node_.replica.state().catalog().Find("s")->trimmed_until_ms,
            absl::ToUnixMillis(put));
  EXPECT_THAT(ReadAll(), testing::ElementsAre("stays"));
}

TEST_F(DictionaryRemovalTest, ALeaderThatMissedALongerRetentionTrimsNothing) {
  const int64_t put_ms = absl::ToUnixMillis(Now());
  ASSERT_OK(node_.Put("s", "k", "stays"));
  FinishUpgrade();
  EXPECT_TRUE(HasDictionaryAfter(absl::Seconds(1)));
  Age(2 * kOneDay);
  node_.replicas.at_barrier = [&, has_caught_up = false](GroupId) mutable {
    if (std::exchange(has_caught_up, true)) return;
    v1::Command command;
    command.mutable_update_retention()->set_stream_id(stream_->id.value());
    command.mutable_update_retention()->set_retention_hours(7 * 24);
    ASSERT_OK(node_.replica.Command(0, command, put_ms).status);
    command.mutable_complete_retention()->set_stream_id(stream_->id.value());
    command.mutable_complete_retention()->set_change(1);
    command.mutable_complete_retention()->set_horizon_ms(1);
    ASSERT_OK(node_.replica.Command(0, command, put_ms).status);
  };
  EXPECT_TRUE(HasDictionaryAfter(absl::ZeroDuration()));
  EXPECT_LT(node_.replica.state().catalog().Find("s")->trimmed_until_ms,
            put_ms);
}

TEST_F(DictionaryRemovalTest, NewRecordsAndKeysDoNotUseIt) {
  FinishUpgrade();
  ASSERT_OK(SetEncryption(true, true));
  ASSERT_OK(node_.Put("s", "k", shared_));
  EXPECT_GT(LastBatch().size(), shared_.size());
  Age(DataKeys::kUsableFor);
  ASSERT_OK(node_.Put("s", "k", shared_));
  EXPECT_EQ(RowOfKey(2).dictionary_key(), 0U);
}

}  // namespace
}  // namespace trireme
