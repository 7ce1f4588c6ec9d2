#include "server/base/encryption/record_encryption.h"

#include <gmock/gmock.h>

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "proto/common/records/batch_compression.h"
#include "server/base/api/replica_tasks.h"
#include "tests/unit/server/base/encryption/encrypted_stream_fixture.h"
#include "tests/unit/storage/sample_bytes.h"

namespace trireme {
namespace {

using testing::ElementsAre;

class CompressedStreamTest : public EncryptedStreamTest {
 protected:
  using EncryptedStreamTest::EncryptedStreamTest;

  void SetUp() override {
    EncryptedStreamTest::SetUp();
    node_.FinishUpgrade();
    node_.Settle();
  }

  static std::vector<PutEntry> EntriesOf(const std::vector<std::string>& data) {
    std::vector<PutEntry> records;
    records.reserve(data.size());
    for (const std::string& one : data) records.push_back({one, "k", ""});
    return records;
  }
  void CountUses(uint64_t count) {
    const DataKeyPtr key = *node_.data_keys.Find(stream_->id, 1);
    node_.broker.data_keys().CountUses(stream_->id, *key, count);
  }
  bool Compresses() {
    EXPECT_OK(node_.Put("s", "k", std::string(1'000, 'a')));
    return LastBatch().size() < 1'000;
  }
};

class UncompressingNodeTest : public CompressedStreamTest {
 protected:
  UncompressingNodeTest() : CompressedStreamTest(/*node_compresses=*/false) {}
};

TEST_F(EncryptedStreamTest,
       AStreamThatWasEncryptedBeforeIsCompressedOnRequest) {
  // Up to release 0.3, this command did not mention compression.
  v1::Command command;
  command.mutable_change_encryption()->set_stream_id(stream_->id.value());
  command.mutable_change_encryption()->set_key_id("alias/k");
  Start(ProposeCommand(&node_.replicas, kMetaGroup, command, node_.Context()),
        [](const ProposalOutcome& outcome) { EXPECT_OK(outcome.status); });
  node_.Settle();
  const std::string data(1'000, 'a');
  ASSERT_OK(node_.Put("s", "k", data));
  EXPECT_EQ(LastBatch().size(), kRecordHeaderBytes + kSealBytes + 1'001);
  ASSERT_OK(SetEncryption(false));
  ASSERT_OK(SetEncryption(true));
  ASSERT_OK(node_.Put("s", "k", data));
  EXPECT_EQ(LastBatch().size(), kRecordHeaderBytes + kSealBytes + 1'001);
  ASSERT_OK(SetEncryption(true, true));
  ASSERT_OK(node_.Put("s", "k", data));
  EXPECT_LT(LastBatch().size(), 100U);
  EXPECT_THAT(DataOf(ReadStored(0)->run), ElementsAre(data, data, data));
}

TEST_F(CompressedStreamTest, ItIsCompressedUntilItsOwnerChoosesOtherwise) {
  ASSERT_OK(SetEncryption(true));
  EXPECT_TRUE(Compresses());
  ASSERT_OK(SetEncryption(true, false));
  EXPECT_FALSE(Compresses());
  ASSERT_OK(SetEncryption(false));
  ASSERT_OK(SetEncryption(true));
  EXPECT_FALSE(Compresses());
}

TEST_F(UncompressingNodeTest, ItsSettingIsOnlyTheDefaultOfAStream) {
  ASSERT_OK(SetEncryption(true));
  EXPECT_FALSE(Compresses());
  ASSERT_OK(SetEncryption(true, true));
  EXPECT_TRUE(Compresses());
}

TEST_F(CompressedStreamTest, RecordsOfAnySizeComeBackFromAnyPosition) {
  ASSERT_OK(SetEncryption(true));
  const std::vector<std::string> data = {
      "", TextBytes(160'000), NoiseBytes(160'000), "a", TextBytes(600'000), ""};
  const auto put = node_.PutAll("s", EntriesOf(data));
  ASSERT_OK(put);
  EXPECT_LT(LastBatch().size(), 400'000U);
  for (size_t i = 0; i < data.size(); ++i) {
    EXPECT_EQ(
        DataOf(ReadStored(put->records[i].sequence_number.counter)->run),
        std::vector(data.begin() + static_cast<ptrdiff_t>(i), data.end()));
  }
}

TEST_F(CompressedStreamTest, DuplicatesAreSkippedWithinABundle) {
  ASSERT_OK(SetEncryption(true));
  const std::vector<PutEntry> all = {{"a", "k", "", 1},
                                     {"b", "k", "", 2},
                                     {"c", "k", "", 3},
                                     {"d", "k", "", 4}};
  for (const std::vector<PutEntry>& records : {{all[0], all[2]}, all}) {
    PutRecordsRequest request;
    request.stream.name = "s";
    request.producer = PutProducer{"producer", 1, 1};
    request.records = records;
    ASSERT_OK(
        node_.Run(node_.broker.puts().PutRecords(request, node_.Context())));
  }
  EXPECT_THAT(DataOf(ReadStored(0)->run), ElementsAre("a", "c", "b", "d"));
}

TEST_F(CompressedStreamTest, NoTextOfTheRecordsReachesTheirKeys) {
  ASSERT_OK(SetEncryption(true));
  const std::string shared = TextBytes(1'000);
  for (int request = 0; request < 200; ++request) {
    std::vector<std::string> data(16);
    for (size_t i = 0; i < data.size(); ++i)
      data[i] = absl::StrCat(shared, request, "/", i);
    ASSERT_OK(node_.PutAll("s", EntriesOf(data)));
  }
  node_.Advance(DataKeys::kRest);
  EXPECT_EQ(KeyCount(), 1U);
  EXPECT_EQ(RowOfKey(1).dictionary(), "");
}

TEST_F(CompressedStreamTest, EachBundleCountsAsOneUseOfItsKey) {
  ASSERT_OK(SetEncryption(true));
  CountUses(DataKeyOperations::kReportedUsesMin - 3);
  // Two bundles, because of their size.
  const std::vector<std::string> data(3, TextBytes(100'000));
  ASSERT_OK(node_.PutAll("s", EntriesOf(data)));
  ASSERT_OK(node_.Put("s", "k", "reaches the step"));
  EXPECT_EQ(RowOfKey(1).uses(), 0U);
  for (int i = 0; i < 3; ++i) ASSERT_OK(node_.Put("s", "k", "reports once"));
  EXPECT_EQ(RowOfKey(1).uses(), DataKeyOperations::kReportedUsesMin);
}

TEST_F(CompressedStreamTest, AKeyIsRenewedAfterTooManyUses) {
  ASSERT_OK(SetEncryption(true));
  constexpr uint64_t kStep = DataKeys::kUsesBeforeRenewal / 8;
  for (int step = 0; step < 8; ++step) {
    EXPECT_EQ(KeyCount(), 1U);
    CountUses(kStep);
    ASSERT_OK(node_.Put("s", "k", "reports"));
    node_.Advance(DataKeys::kRest);
  }
  ASSERT_OK(node_.Put("s", "k", "renews"));
  EXPECT_EQ(KeyCount(), 2U);
  ASSERT_OK(node_.Put("s", "k", "while the new key rests"));
  EXPECT_EQ(KeyOfLastPut(), 1U);
  node_.Advance(DataKeys::kRest);
  ASSERT_OK(node_.Put("s", "k", "new"));
  EXPECT_EQ(KeyOfLastPut(), 2U);
  EXPECT_EQ(ReadAll().size(), 11U);
}

TEST_F(CompressedStreamTest, NoPutUsesAKeyThatOtherNodesHaveExhausted) {
  ASSERT_OK(SetEncryption(true));
  v1::DataKeyRow row = RowOfKey(1);
  row.set_uses(DataKeys::kUsesMax);
  WriteRow(1, row);
  ASSERT_OK(node_.Put("s", "k", "waits"));
  EXPECT_EQ(KeyOfLastPut(), 2U);
}

TEST_F(CompressedStreamTest, PutsWaitWhileTooManyUsesAreUnreported) {
  ASSERT_OK(SetEncryption(true));
  CountUses(DataKeyOperations::kUnreportedUsesMax);
  EXPECT_EQ(ReasonOf(node_.Put("s", "k", "rejected").status()),
            ErrorReason::kNoLeader);
  node_.Settle();
  ASSERT_OK(node_.Put("s", "k", "stored"));
  EXPECT_THAT(ReadAll(), ElementsAre("stored"));
}

TEST(ThrottledEncryptedStreamTest, ARecordThatIsThrottledIsNotStored) {
  BrokerOptions options = TestNode::Options();
  options.limits.profile = LimitsProfile::kKinesis;
  TestNode node(/*threads=*/0, /*tail_bytes=*/1 << 20, options);
  node.FinishUpgrade();
  node.CreateActive("s", 1);
  EXPECT_OK(node.Run(node.broker.settings().StartStreamEncryption(
      {{"s", ""}, true, "alias/k"}, node.Context())));
  ASSERT_OK(node.PutAll("s", std::vector<PutEntry>(499, {"data", "k", ""})));
  ASSERT_OK(node.PutAll("s", std::vector<PutEntry>(500, {"data", "k", ""})));
  const auto cut =
      node.PutAll("s", std::vector<PutEntry>(9, {"data", "k", ""}));
  ASSERT_OK(cut);
  EXPECT_OK(cut->records[0].status);
  EXPECT_FALSE(cut->records[1].status.ok());
  const StreamPtr stream = node.replica.state().catalog().Find("s");
  const auto blocks = node.replica.state().shard_log().Read(
      stream->shards[0].group,
      {stream->id, stream->shards[0].NewestExtent().log},
      cut->records[0].sequence_number.counter, 1 << 20, /*horizon_ms=*/0);
  ASSERT_OK(blocks);
  EXPECT_EQ(blocks->at(0).batch.size(), kRecordHeaderBytes + kSealBytes + 5);
}

TEST(EncryptionCompressorTest, ItTakesEvenASmallSaving) {
  Compressor compressor(Compressor::Use::kEncryption);
  const std::string bytes = NoiseBytes(9'500) + std::string(500, 'a');
  std::string room;
  EXPECT_EQ(compressor.Compress(NoiseBytes(500), &room), "");
  std::string expanded;
  ASSERT_OK(ExpandBatch(compressor.Compress(bytes, &room), &expanded));
  EXPECT_EQ(expanded, bytes);
}

}  // namespace
}  // namespace trireme
