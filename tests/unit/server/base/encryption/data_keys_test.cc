#include "server/base/encryption/data_keys.h"

#include <gmock/gmock.h>

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "server/streams/reading/shard_reader.h"
#include "server/streams/tables/data_key_operations.h"
#include "storage/base/record.h"
#include "tests/unit/server/base/encryption/encrypted_stream_fixture.h"

namespace trireme {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

MasterKeys MasterKeysOf(const std::string& text) {
  const absl::StatusOr<MasterKeys> keys = MasterKeys::Parse(text, "keys");
  EXPECT_OK(keys);
  return keys.value_or(MasterKeys());
}
std::string KeyLine(char byte) {
  return absl::StrCat(absl::Base64Escape(std::string(32, byte)), "\r\n");
}

TEST(MasterKeysTest, AnyOfThemOpensAndTheFirstOneWraps) {
  const MasterKeys old = MasterKeysOf(KeyLine('a'));
  const MasterKeys both =
      MasterKeysOf(absl::StrCat("# new\n\n", KeyLine('b'), KeyLine('a')));
  const std::string wrapped = old.Wrap("secret", "row");
  EXPECT_THAT(wrapped, Not(HasSubstr("secret")));
  EXPECT_EQ(*both.Unwrap(wrapped, old.current_id(), "row"), "secret");
  EXPECT_NE(both.current_id(), old.current_id());
  const absl::Status unknown =
      old.Unwrap(both.Wrap("secret", "row"), both.current_id(), "row").status();
  EXPECT_EQ(ReasonOf(unknown), ErrorReason::kKmsNotFound);
  EXPECT_THAT(unknown.message(), HasSubstr(both.current_id()));
  // In another row's place.
  EXPECT_TRUE(
      absl::IsDataLoss(old.Unwrap(wrapped, old.current_id(), "r").status()));
}

TEST(MasterKeysTest, ErrorsNameTheLineAndNotWhatItSays) {
  for (const char* const text : {"# none\n", "\nc2hvcnQ=\n", "no base64!"}) {
    const absl::Status status = MasterKeys::Parse(text, "file").status();
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << text;
    EXPECT_THAT(status.message(), HasSubstr("file:"));
    EXPECT_THAT(status.message(), Not(HasSubstr("c2hvcnQ")));
  }
}

TEST(DataKeyTest, ARecordIsOpenedByItsKeyOnlyAndAsItWas) {
  const DataKey key(StreamId(3), 7, std::string(32, 'k'));
  std::string batch;
  Nonce nonce = Nonce::Random();
  key.AppendSealed({"key", "data"}, nonce.Next(), &batch);
  key.AppendSealed({"", ""}, nonce.Next(), &batch);
  EXPECT_EQ(ContentBytes(batch), 7u);
  RecordBatchReader reader(batch);
  RecordView sealed;
  ASSERT_TRUE(reader.Next(&sealed));
  EXPECT_TRUE(sealed.is_sealed);
  EXPECT_EQ(ContentBytes(sealed), 7u);
  std::string text;
  const auto opened = key.Open(sealed, &text);
  ASSERT_TRUE(opened.has_value());
  EXPECT_EQ(opened->partition_key, "key");
  EXPECT_EQ(opened->data, "data");
  EXPECT_FALSE(DataKey(StreamId(4), 7, std::string(32, 'k'))
                   .Open(sealed, &text)
                   .has_value());
  for (size_t i = 0; i < sealed.data.size(); ++i) {
    std::string damaged(sealed.data);
    damaged[i] ^= 1;
    EXPECT_FALSE(key.Open({"", damaged, true}, &text).has_value()) << i;
  }
  EXPECT_FALSE(key.Open({"", "short", true}, &text).has_value());
  ASSERT_TRUE(reader.Next(&sealed));
  EXPECT_TRUE(key.Open(sealed, &text)->data.empty());
}

TEST_F(EncryptedStreamTest, WhatIsPutIsSealedAndReadAsBefore) {
  ASSERT_OK(node_.Put("s", "k", "before"));
  ASSERT_OK(SetEncryption(true));
  ASSERT_OK(node_.Put("s", "the-key", "within"));
  EXPECT_THAT(LastBatch(), Not(HasSubstr("within")));
  EXPECT_THAT(LastBatch(), Not(HasSubstr("the-key")));
  ASSERT_OK(SetEncryption(false));
  ASSERT_OK(node_.Put("s", "k", "after"));
  EXPECT_THAT(LastBatch(), HasSubstr("after"));
  EXPECT_THAT(ReadAll(), testing::ElementsAre("before", "within", "after"));
}

TEST_F(EncryptedStreamTest, EachDayHasItsKeyAndOldOnesGo) {
  ASSERT_OK(SetEncryption(true));
  EXPECT_EQ(KeyCount(), 1u);
  ASSERT_OK(node_.Put("s", "k", "a"));
  node_.Advance(DataKeys::kLife);
  // Begins the next one, which waits until all have heard of it.
  ASSERT_OK(node_.Put("s", "k", "b"));
  EXPECT_EQ(KeyCount(), 2u);
  const auto first = node_.data_keys.CurrentOf(stream_->id);
  ASSERT_OK(first);
  EXPECT_EQ(first->key->number(), 1u);
  node_.Advance(DataKeys::kRest);
  const auto second = node_.data_keys.CurrentOf(stream_->id);
  ASSERT_OK(second);
  EXPECT_EQ(second->key->number(), 2u);
  EXPECT_FALSE(second->is_due);
  EXPECT_EQ(ReadAll().size(), 1u);  // The first record has expired.
  Age(400 * kOneDay);
  EXPECT_EQ(KeyCount(), 1u);
}

TEST_F(EncryptedStreamTest, AKeyOutlivesTheRecordsThatWerePutAfterAPause) {
  KeepForAYear();
  ASSERT_OK(SetEncryption(true));
  for (const int days : {90, 110, 173}) {
    Age(days * kOneDay);
    ASSERT_OK(node_.Put("s", "k", absl::StrCat("after ", days)));
  }
  Age(kOneDay);
  EXPECT_THAT(DataOf(ReadStored(0)->run),
              ElementsAre("after 90", "after 110", "after 173"));
}

TEST_F(EncryptedStreamTest, AKeyOfAnEarlierReleaseStaysWhileItsRecordsDo) {
  KeepForAYear();
  ASSERT_OK(SetEncryption(true));
  // The first put after a pause used the old key, and then created the next.
  const absl::Time now = node_.clock.WallNow();
  WriteKey(1, now);
  ASSERT_OK(node_.Put("s", "k", "late"));
  WriteKey(1, now - 300 * kOneDay);
  WriteKey(2, now);
  Age(365 * kOneDay);
  EXPECT_THAT(DataOf(ReadStored(0)->run), ElementsAre("late"));
  Age(8 * kOneDay);
  EXPECT_EQ(KeyCount(), 1u);
}

TEST_F(EncryptedStreamTest, AnIdleStreamGetsANewKeyWithANewNumber) {
  ASSERT_OK(SetEncryption(true));
  Age(380 * kOneDay);
  ASSERT_OK(node_.Put("s", "k", "secret"));
  EXPECT_EQ(KeyOfLastPut(), 2u);
  EXPECT_THAT(ReadAll(), ElementsAre("secret"));
}

TEST_F(EncryptedStreamTest, APutWithoutAKeyFailsUntilOneCanBeCreated) {
  ASSERT_OK(SetEncryption(true));
  RemoveKey(1);
  // Nor does a node that has not reported its version permit plaintext.
  node_.replicas.known.pop_back();
  const size_t proposals = node_.replicas.proposals.size();
  node_.replicas.barrier_status = MakeError(ErrorReason::kOutcomeUnknown, "no");
  const absl::Status refused = node_.Put("s", "k", "secret").status();
  EXPECT_EQ(ReasonOf(refused), ErrorReason::kNoLeader);
  EXPECT_THAT(refused.message(), HasSubstr("data key for stream 's'"));
  EXPECT_EQ(node_.replicas.proposals.size(), proposals);

  node_.replicas.barrier_status = absl::OkStatus();
  ASSERT_OK(node_.Put("s", "k", "secret"));
  EXPECT_TRUE(KeyOfLastPut().has_value());
}

TEST_F(EncryptedStreamTest, PutsThatWaitForAKeyShareItAndKeepTheirOrder) {
  ASSERT_OK(SetEncryption(true));
  Age(DataKeys::kUsableFor);
  const size_t proposals = node_.replicas.proposals.size();
  const std::vector<std::string> data = {"a", "b", "c"};
  PutRecordsRequest request;
  request.stream.name = "s";
  request.sequence = std::make_shared<PutSequence>();
  std::vector<TestNode::Pending<absl::StatusOr<PutRecordsResponse>>> puts;
  for (const std::string& one : data) {
    request.records = {{one, "k", ""}};
    puts.push_back(TestNode::Begin(
        node_.broker.puts().PutRecords(request, node_.Context())));
    EXPECT_FALSE(puts.back().answered());
    EXPECT_EQ(node_.replicas.proposals.size(), proposals);
  }
  for (const auto& put : puts) EXPECT_OK(node_.Take(put));
  EXPECT_EQ(node_.replicas.proposals.size(), proposals + 1 + data.size());
  EXPECT_EQ(ReadAll(), data);
}

TEST_F(EncryptedStreamTest, TheKeysOfADeletedStreamAreRemoved) {
  ASSERT_OK(SetEncryption(true));
  WriteKey(2, node_.clock.WallNow());
  Age(absl::Seconds(10));
  ASSERT_EQ(KeyCount(), 2u);
  EXPECT_OK(node_.Run(
      node_.broker.streams().DeleteStream({{"s", ""}}, node_.Context())));
  node_.lifecycle.RunOnce();
  Age(absl::Seconds(10));
  EXPECT_EQ(KeyCount(), 0u);
}

TEST_F(EncryptedStreamTest, ARecordWhoseKeyIsLostIsNamedAndIsNoCorruption) {
  ASSERT_OK(SetEncryption(true));
  const auto lost = node_.Put("s", "k", "lost");
  ASSERT_OK(lost);
  // An earlier release has removed the key, and used its number again.
  WriteKey(1, node_.clock.WallNow() + absl::Seconds(1), 'x');
  ASSERT_OK(node_.Put("s", "k", "kept"));
  Age(absl::Seconds(2));
  const absl::Status reused = ReadStored(0).status();
  EXPECT_EQ(ReasonOf(reused), ErrorReason::kKmsNotFound);
  EXPECT_THAT(reused.message(), HasSubstr(lost->sequence_number.ToString()));
  EXPECT_THAT(DataOf(ReadStored(lost->sequence_number.counter + 1)->run),
              ElementsAre("kept"));

  RemoveKey(1);
  Age(absl::Seconds(2));
  EXPECT_EQ(ReasonOf(ReadStored(0).status()), ErrorReason::kNodeStarting);
  WriteKey(2, node_.clock.WallNow());
  EXPECT_EQ(ReasonOf(ReadStored(0).status()), ErrorReason::kKmsNotFound);
  EXPECT_OK(node_.replica.state().damage());
}

TEST_F(EncryptedStreamTest, ALostMasterKeyIsToldByNameAndRefusesPuts) {
  const MasterKeys lost = MasterKeysOf(KeyLine('a'));
  node_.UseMasterKeys(lost);
  ASSERT_OK(SetEncryption(true));
  ASSERT_OK(node_.Put("s", "k", "kept"));
  node_.data_keys.ReplaceMasterKeys(MasterKeysOf(KeyLine('b')));
  const absl::Status refused = node_.Put("s", "k", "lost").status();
  EXPECT_EQ(ReasonOf(refused), ErrorReason::kKmsNotFound);
  EXPECT_THAT(refused.message(), HasSubstr(lost.current_id()));
  EXPECT_THAT(node_.data_keys.CheckMasterKeys().message(),
              HasSubstr(lost.current_id()));
  EXPECT_EQ(node_.data_keys.closed_count(), 1u);
  node_.UseMasterKeys(MasterKeysOf(KeyLine('b') + KeyLine('a')));
  EXPECT_OK(node_.data_keys.CheckMasterKeys());
  EXPECT_EQ(node_.data_keys.closed_count(), 0u);
  EXPECT_THAT(ReadAll(), testing::ElementsAre("kept"));

  EXPECT_EQ(*node_.Run(node_.broker.data_keys().Rewrap(node_.Context())), 1u);
  node_.data_keys.ReplaceMasterKeys(MasterKeysOf(KeyLine('b')));
  EXPECT_THAT(ReadAll(), testing::ElementsAre("kept"));
}

TEST_F(EncryptedStreamTest, ARewrapWaitsUntilNoNodeUsesAnotherMasterKey) {
  node_.UseMasterKeys(MasterKeysOf(KeyLine('a')));
  ASSERT_OK(SetEncryption(true));
  node_.UseMasterKeys(MasterKeysOf(KeyLine('b') + KeyLine('a')));
  KeyReport& other = node_.replicas.known[2].report.keys;
  other.master_key_id = MasterKeysOf(KeyLine('a')).current_id();

  const auto rejected =
      TestNode::Begin(node_.broker.data_keys().Rewrap(node_.Context()));
  for (int i = 0; i < 60; ++i) node_.Advance(absl::Milliseconds(100));
  EXPECT_THAT(node_.Take(rejected).status().message(),
              HasSubstr("node 3 uses master key " + other.master_key_id));

  const auto rewrapped =
      TestNode::Begin(node_.broker.data_keys().Rewrap(node_.Context()));
  other.master_key_id = node_.broker.data_keys().current_master_key();
  node_.Advance(absl::Seconds(1));
  EXPECT_EQ(*node_.Take(rewrapped), 1u);
}

TEST_F(EncryptedStreamTest, AMissingMasterKeyIsRetriedWhileTheNodeCatchesUp) {
  node_.UseMasterKeys(MasterKeysOf(KeyLine('a')));
  ASSERT_OK(SetEncryption(true));
  node_.data_keys.BeginCatchUp();
  EXPECT_OK(node_.Put("s", "k", "has its key"));
  node_.data_keys.ReplaceMasterKeys(MasterKeysOf(KeyLine('b')));
  EXPECT_EQ(ReasonOf(node_.Put("s", "k", "x").status()),
            ErrorReason::kNodeStarting);
  node_.data_keys.EndCatchUp();
  EXPECT_EQ(ReasonOf(node_.Put("s", "k", "x").status()),
            ErrorReason::kKmsNotFound);
}

}  // namespace
}  // namespace trireme
