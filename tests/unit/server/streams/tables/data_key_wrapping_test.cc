#include "server/streams/tables/data_key_wrapping.h"

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "server/cluster/backup_secrets.h"
#include "server/cluster/status_message.h"
#include "storage/backup/plain_secrets.h"
#include "tests/unit/server/base/encryption/encrypted_stream_fixture.h"

namespace trireme {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

class DataKeyWrappingTest : public EncryptedStreamTest {
 protected:
  // As release 0.4 did on a cluster without a master key.
  void EncryptWithPlainKey() {
    ASSERT_OK(SetEncryption(true));
    WriteKey(1, node_.clock.WallNow());
    node_.UseMasterKeys(MasterKeys());
  }
  size_t PlainKeyCount() {
    return PlainDataKeysOf(node_.replica.state().tables().tables()).size();
  }
  void Tend() {
    node_.broker.TendSecrets();
    node_.Settle();
  }
  std::string Problems() {
    return StatusMessage(node_.broker.DescribeCluster(), node_.clock.WallNow())
        .problems()
        .DebugString();
  }
  absl::Status BackUp(const MasterKeys& keys, std::string* bytes) {
    const auto source = node_.replica.state().OpenSource(kMetaGroup, "");
    return SendWithoutUsableSecrets(*ReadMetaGroup(source->get()), keys,
                                    [bytes](absl::string_view chunk) {
                                      absl::StrAppend(bytes, chunk);
                                      return absl::OkStatus();
                                    });
  }
  absl::Status CreateEncrypted() {
    const auto created = TestNode::Begin(node_.broker.streams().CreateStream(
        {.stream_name = "new", .shard_count = 1, .encrypts = true},
        node_.Context()));
    node_.Settle();
    node_.lifecycle.RunOnce();
    return node_.Take(created);
  }
  NodeReport& third() { return node_.replicas.known[2].report; }

  const MasterKeys keys_ = node_.data_keys.master_keys();
};

TEST_F(DataKeyWrappingTest, EncryptionNeedsTheMasterKeyOnEveryRunningNode) {
  node_.UseMasterKeys(MasterKeys());
  EXPECT_THAT(SetEncryption(true).message(),
              HasSubstr("node 1 has no master key"));
  node_.UseMasterKeys(keys_);
  third().keys.master_key_id = "";
  EXPECT_THAT(CreateEncrypted().message(),
              HasSubstr("node 3 has no master key"));
  third().keys.master_key_id = "other";
  EXPECT_EQ(ReasonOf(SetEncryption(true)), ErrorReason::kKmsNotFound);
  EXPECT_EQ(KeyCount(), 0U);
  node_.replicas.known[2].age = absl::Hours(1);
  EXPECT_OK(SetEncryption(true));
}

TEST_F(DataKeyWrappingTest, AStreamThatIsCreatedEncryptedStoresNoPlaintext) {
  third().format_level = 4;
  EXPECT_EQ(ReasonOf(CreateEncrypted()), ErrorReason::kResourceInUse);
  third().format_level = kFormatLevel;
  ASSERT_OK(CreateEncrypted());
  node_.data_keys.ReplaceMasterKeys(MasterKeys());
  EXPECT_THAT(node_.Put("new", "k", "first").status().message(),
              HasSubstr("node 1 has no master key"));
  node_.UseMasterKeys(keys_);
  ASSERT_OK(node_.Put("new", "k", "first"));
  EXPECT_EQ(KeyOfLastPut(), 1U);
  EXPECT_EQ(PlainKeyCount(), 0U);
}

TEST_F(DataKeyWrappingTest, PlainKeysWorkAndAreAProblemUntilAllNodesHaveAKey) {
  EncryptWithPlainKey();
  ASSERT_OK(node_.Put("s", "k", "none"));
  node_.Advance(DataKeys::kUsableFor);
  ASSERT_OK(node_.Put("s", "k", "renewed"));
  node_.UseMasterKeys(keys_);
  third().keys.master_key_id = "";
  node_.Advance(DataKeys::kUsableFor);
  ASSERT_OK(node_.Put("s", "k", "some"));
  Tend();
  EXPECT_EQ(PlainKeyCount(), 3U);
  EXPECT_THAT(Problems(), HasSubstr("data_keys_unprotected"));
  EXPECT_THAT(node_.broker.DescribeCluster().unprotected_streams,
              ElementsAre("s"));
  node_.UseMasterKeys(keys_);
  Tend();
  EXPECT_EQ(PlainKeyCount(), 0U);
  EXPECT_THAT(Problems(), Not(HasSubstr("data_keys_unprotected")));
  node_.UseMasterKeys(keys_);  // It forgets the keys that it has opened.
  const auto stored = ReadStored(0);
  ASSERT_OK(stored);
  EXPECT_THAT(DataOf(stored->run), testing::Contains("some"));
}

TEST_F(DataKeyWrappingTest, ABackupWrapsAPlainKeyOrIsRejected) {
  EncryptWithPlainKey();
  std::string bytes;
  EXPECT_THAT(BackUp(MasterKeys(), &bytes).message(),
              HasSubstr("the data keys of stream 's'"));
  EXPECT_THAT(bytes, IsEmpty());
  ASSERT_OK(BackUp(keys_, &bytes));
  EXPECT_THAT(bytes, HasSubstr(keys_.current_id()));
  EXPECT_THAT(bytes, Not(HasSubstr(std::string(AesGcm::kKeyBytes, 'k'))));
}

}  // namespace
}  // namespace trireme
