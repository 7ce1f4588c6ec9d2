#include "server/base/encryption/record_encryption.h"

#include <gmock/gmock.h>

#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "server/streams/writing/dictionary_trainer.h"
#include "storage/base/batch_compression.h"
#include "tests/unit/server/base/encryption/encrypted_stream_fixture.h"
#include "tests/unit/storage/sample_bytes.h"

namespace trireme {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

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
  // Those of one `kind` compress only with each other.
  static std::string Similar(uint64_t kind, int number) {
    return absl::StrCat(absl::BytesToHexString(NoiseBytes(500, kind)), number);
  }
  // The share of its size that one more record takes.
  double PutSimilar(uint64_t kind) {
    const std::string data = Similar(kind, ++puts_);
    EXPECT_OK(node_.Put("s", "k", data));
    return static_cast<double>(LastBatch().size()) /
           static_cast<double>(data.size());
  }
  // Enough for a dictionary, which is in use afterwards.
  void PutMany(uint64_t kind) {
    for (int request = 0; request < 200; ++request) {
      std::vector<std::string> data(16);
      for (std::string& one : data) one = Similar(kind, ++puts_);
      ASSERT_OK(node_.PutAll("s", EntriesOf(data)));
    }
    node_.Advance(DataKeys::kDictionaryRest);
  }
  size_t DictionaryCount() {
    size_t count = 0;
    node_.replica.state().tables().Read([&](const ItemTables& tables) {
      for (const auto& [name, item] :
           tables.Find(kDataKeyTable)->second.items) {
        v1::DataKeyRow row;
        EXPECT_TRUE(row.ParseFromString(*item.bytes));
        count += row.dictionary().empty() ? 0 : 1;
      }
    });
    return count;
  }
  bool Compresses() {
    EXPECT_OK(node_.Put("s", "k", std::string(1'000, 'a')));
    return LastBatch().size() < 1'000;
  }

  int puts_ = 0;
};

class UncompressingNodeTest : public CompressedStreamTest {
 protected:
  UncompressingNodeTest() : CompressedStreamTest(/*node_compresses=*/false) {}
};

TEST_F(EncryptedStreamTest,
       AStreamThatWasEncryptedBeforeIsCompressedOnRequest) {
  node_.replicas.known[2].report.format_level = 3;
  EXPECT_EQ(ReasonOf(SetEncryption(true, true)), ErrorReason::kResourceInUse);
  ASSERT_OK(SetEncryption(true));
  const std::string data(1'000, 'a');
  ASSERT_OK(node_.Put("s", "k", data));
  EXPECT_EQ(LastBatch().size(), kRecordHeaderBytes + kSealBytes + 1'001);
  node_.replicas.known[2].report.format_level = kFormatLevel;
  node_.FinishUpgrade();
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
    TestNode::Answer<PutRecordsResponse> answer;
    node_.broker.puts().PutRecords(request, TestNode::kTimeout,
                                   answer.Callback());
    ASSERT_OK(node_.Take(answer));
  }
  EXPECT_THAT(DataOf(ReadStored(0)->run), ElementsAre("a", "c", "b", "d"));
}

TEST_F(CompressedStreamTest, ADictionaryFollowsTheRecordsAFewTimesADay) {
  ASSERT_OK(SetEncryption(true));
  uint64_t kind = 1;
  for (; kind <= DataKeyOperations::kDailyDictionariesMax; ++kind) {
    EXPECT_GT(PutSimilar(kind), 0.5);
    PutMany(kind);
    EXPECT_LT(PutSimilar(kind), 0.15);
    EXPECT_EQ(DictionaryCount(), kind);
    node_.Advance(DictionaryTrainer::kPauseAfterNothing);
  }
  PutMany(kind);
  EXPECT_EQ(DictionaryCount(), DataKeyOperations::kDailyDictionariesMax);
  absl::Status added;
  node_.broker.data_keys().AddDictionary(
      {stream_->id, "s", static_cast<DataKeyNumber>(KeyCount()), "frame"},
      [&](const absl::Status& status) { added = status; });
  node_.Settle();
  EXPECT_EQ(ReasonOf(added), ErrorReason::kLimitExceeded);
}

TEST_F(CompressedStreamTest, ADictionaryOutlivesTheRecordsOfAllItsKeys) {
  KeepForAYear();
  ASSERT_OK(SetEncryption(true));
  PutMany(1);
  // The last key that takes it over is used until just before it is too old.
  Age(DataKeyOperations::kDictionaryLife - absl::Minutes(1));
  EXPECT_LT(PutSimilar(1), 0.15);
  Age(DataKeys::kUsableFor - absl::Minutes(1));
  const auto last = node_.Put("s", "k", Similar(1, 0));
  ASSERT_OK(last);
  Age(DataKeys::kRest);
  EXPECT_GT(PutSimilar(1), 0.5);

  for (const int days : {364, 0, 0}) Age(days * kOneDay);
  EXPECT_EQ(DataOf(ReadStored(last->sequence_number.counter)->run).at(0),
            Similar(1, 0));
  for (const int days : {7, 0, 0}) Age(days * kOneDay);
  EXPECT_EQ(DictionaryCount(), 1U);
  for (const int days : {2, 0, 0}) Age(days * kOneDay);
  EXPECT_EQ(DictionaryCount(), 0U);
  EXPECT_EQ(KeyCount(), 1U);
}

TEST_F(CompressedStreamTest, ALostDictionaryFailsItsReadersButNotNewPuts) {
  ASSERT_OK(SetEncryption(true));
  PutMany(1);
  Age(DataKeys::kUsableFor / 4 * 3);
  node_.broker.data_keys().Renew(
      stream_->id, [](const absl::Status& status) { EXPECT_OK(status); });
  node_.Settle();
  Age(DataKeys::kRest);
  const auto lost = node_.Put("s", "k", Similar(1, 0));
  ASSERT_OK(lost);
  RemoveKey(2);
  Age(absl::Seconds(2));
  EXPECT_EQ(ReasonOf(ReadStored(lost->sequence_number.counter).status()),
            ErrorReason::kKmsNotFound);
  testing::internal::CaptureStdout();
  EXPECT_OK(node_.Put("s", "k", Similar(1, 1)));
  EXPECT_THAT(testing::internal::GetCapturedStdout(),
              HasSubstr("cannot open the dictionary of stream 's'"));
  EXPECT_THAT(DataOf(ReadStored(lost->sequence_number.counter + 1)->run),
              ElementsAre(Similar(1, 1)));
}

TEST(ThrottledEncryptedStreamTest, ARecordThatIsThrottledIsNotStored) {
  BrokerOptions options = TestNode::Options();
  options.limits.profile = LimitsProfile::kKinesis;
  TestNode node(/*threads=*/0, /*tail_bytes=*/1 << 20, options);
  node.FinishUpgrade();
  node.CreateActive("s", 1);
  node.broker.settings().StartStreamEncryption(
      {{"s", ""}, true, "alias/k"}, TestNode::kTimeout,
      [](const absl::Status& status) { EXPECT_OK(status); });
  node.Settle();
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

TEST(DictionaryTest, ItIsUsedAfterAFrameThatDidNotFitAndOnlyOnRequest) {
  const std::string text = NoiseBytes(500, 1);
  const Dictionary dictionary(text, /*ratio=*/1);
  std::string room;
  EXPECT_EQ(CompressWith(nullptr, text, &room), "");
  const std::string frame(CompressWith(&dictionary, text, &room));
  EXPECT_EQ(CompressWith(nullptr, text, &room), "");
  std::string expanded;
  ASSERT_OK(ExpandBatch(frame, &expanded, 0, dictionary.ForExpansion()));
  EXPECT_EQ(expanded, text);
}

TEST(DictionaryTest, EvenASmallSavingIsTaken) {
  const std::string bytes = NoiseBytes(9'500) + std::string(500, 'a');
  std::string room;
  EXPECT_NE(CompressWith(nullptr, bytes, &room), "");
}

TEST(DictionaryTest, ItHasOnlyTheTextThatManySamplesShare) {
  std::vector<std::string> samples;
  for (uint64_t i = 0; i < 100; ++i) {
    const bool is_one_of_few = i + 1 < Dictionary::kSharingSamplesMin;
    samples.push_back(absl::StrCat(R"({"customer":")", NoiseBytes(12, i + 1),
                                   is_one_of_few ? "4111111111111112" : "",
                                   "\"}"));
  }
  samples.insert(samples.end(), 20, std::string(samples[0]));
  const std::string bytes = Dictionary::Train(samples);
  EXPECT_THAT(bytes, HasSubstr("customer"));
  EXPECT_THAT(bytes, Not(HasSubstr("4111")));
  EXPECT_THAT(bytes, Not(HasSubstr(NoiseBytes(12, 1).substr(0, 4))));
  for (std::string& sample : samples) sample = sample.substr(13, 12);
  EXPECT_EQ(Dictionary::Train(samples), "");
}

}  // namespace
}  // namespace trireme
