// Batches that a producer has encoded, from the request to both forms of reads.
#include "server/streams/writing/encoded_batches.h"

#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "proto/common/records/record_headers.h"
#include "server/grpc/messages/record_messages.h"
#include "tests/unit/server/base/api/read_blocks.h"
#include "tests/unit/server/base/encryption/encrypted_stream_fixture.h"

namespace trireme {
namespace {

using ::testing::HasSubstr;

// The parameter says whether the stream is encrypted.
class EncodedBatchesTest : public EncryptedStreamTest,
                           public testing::WithParamInterface<bool> {
 protected:
  using Texts = std::vector<std::string>;

  void SetUp() override {
    EncryptedStreamTest::SetUp();
    SetFormatLevel();
    if (!GetParam()) return;
    ASSERT_OK(SetEncryption(true));
  }
  virtual void SetFormatLevel() { node_.FinishUpgrade(); }

  static std::string KeyOf(int number) { return absl::StrCat("key ", number); }
  static std::string DataOf(int number) {
    return absl::StrCat(number, std::string(200, 'd'));
  }
  // Every third record has headers.
  static std::string RecordsFrom(int first, int count) {
    std::string batch;
    for (int number = first; number < first + count; ++number) {
      std::string headers;
      if (number % 3 == 0) {
        EXPECT_OK(
            AddHeader({"trace", absl::StrCat("secret ", number)}, &headers));
        EXPECT_OK(AddHeader({"trace", ""}, &headers));
      }
      AppendPlainRecord({KeyOf(number), DataOf(number), headers}, &batch);
    }
    return batch;
  }
  static Texts Expected(int first, int count) {
    Texts texts;
    for (int number = first; number < first + count; ++number) {
      texts.push_back(absl::StrCat(
          KeyOf(number), "|", DataOf(number),
          number % 3 == 0 ? absl::StrCat("|trace=secret ", number, "|trace=")
                          : ""));
    }
    return texts;
  }
  static Texts TextsOf(const RecordRun& run) {
    Texts texts;
    const v1::GetRecordsResponse response = ResponseWith(InRecordForm(run));
    for (const v1::Record& record : response.records()) {
      texts.push_back(record.partition_key() + "|" + record.data());
      for (const v1::RecordHeader& header : record.headers())
        texts.back() += "|" + header.name() + "=" + header.value();
    }
    return texts;
  }
  static std::string FrameOf(absl::string_view batch) {
    std::string room;
    return std::string(Compressor().Compress(batch, &room));
  }

  v1::PutRecordsRequest RequestOf(const std::string& frame, int count) const {
    v1::PutRecordsRequest request;
    request.set_stream_name("s");
    request.set_batches_stream_id(StreamIdToString(stream_->id));
    v1::RecordBatch& batch = *request.add_batches();
    batch.set_shard_id("shardId-000000000000");
    batch.set_encoded_records(frame);
    batch.set_record_count(count);
    batch.set_compression(v1::COMPRESSION_ZSTD);
    return request;
  }
  v1::PutRecordsRequest Numbered(int first, int count) const {
    v1::PutRecordsRequest request =
        RequestOf(FrameOf(RecordsFrom(first, count)), count);
    request.mutable_producer()->set_producer_id("p");
    for (int i = 0; i < count; ++i)
      request.mutable_batches(0)->add_numbers(first + i);
    return request;
  }
  absl::Status Put(const v1::PutRecordsRequest& message) {
    ASSIGN_OR_RETURN(PutRecordsRequest request, FromMessage(message));
    ASSIGN_OR_RETURN(const PutRecordsResponse response,
                     node_.Run(node_.broker.puts().PutRecords(
                         std::move(request), node_.Context())));
    for (const PutResult& result : response.records)
      RETURN_IF_ERROR(result.status);
    return absl::OkStatus();
  }
  // The error of a request that must not be proposed.
  std::string Rejection(const v1::PutRecordsRequest& message) {
    const size_t proposals = node_.replicas.proposals.size();
    const absl::Status status = Put(message);
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << status;
    EXPECT_EQ(node_.replicas.proposals.size(), proposals);
    return std::string(status.message());
  }

  RecordRun Read(Counter from = 0, RunLimits limits = {10'000, 1 << 20, true},
                 size_t shard = 0) {
    const StreamPtr stream = node_.replica.state().catalog().Find("s");
    return node_.broker.reader()
        .Read(*stream, stream->shards[shard], from, limits)
        .value()
        .run;
  }
};

INSTANTIATE_TEST_SUITE_P(Encrypted, EncodedBatchesTest, testing::Bool());

TEST_P(EncodedBatchesTest, AReaderGetsTheProducersFrameFromStoreAndTail) {
  const std::string frame = FrameOf(RecordsFrom(1, 100));
  Counter from = 0;
  for (const bool is_in_tail : {false, true}) {
    ASSERT_OK(Put(RequestOf(frame, 100)));
    EXPECT_EQ(absl::StrContains(LastBatch(), frame), !GetParam());
    EXPECT_EQ(node_.tails.held_bytes() > 0, is_in_tail);

    const RecordRun blocks = Read(from);
    ASSERT_EQ(ResponseWith(blocks).blocks_size(), 1);
    EXPECT_EQ(ResponseWith(blocks).blocks(0).encoded_records(), frame);
    EXPECT_EQ(TextsOf(blocks), Expected(1, 100));
    EXPECT_EQ(CountedBytes(blocks), ContentBytes(RecordsFrom(1, 100)));

    const RecordRun records = Read(from, {10'000, 1 << 20});
    EXPECT_EQ(records.form, ReadForm::kRecords);
    EXPECT_EQ(BytesOf(records), BytesOf(InRecordForm(blocks)));
    EXPECT_EQ(records.next, blocks.next);
    from = blocks.next;
  }
}

TEST_P(EncodedBatchesTest, ABlockThatMustBeCutComesAsRecords) {
  ASSERT_OK(Put(Numbered(1, 100)));
  ASSERT_OK(Put(Numbered(101, 100)));
  const RecordRun front = Read(0, {40, 1 << 20, true});
  EXPECT_EQ(front.form, ReadForm::kRecords);
  EXPECT_EQ(TextsOf(front), Expected(1, 40));
  // The limit counts the records without compression, so one block fits.
  const RunLimits limits{10'000, 30'000, true};
  const RecordRun rest = Read(front.next, limits);
  EXPECT_EQ(rest.form, ReadForm::kRecords);
  EXPECT_EQ(TextsOf(rest), Expected(41, 60));
  EXPECT_EQ(Read(rest.next, limits).form, ReadForm::kBlocks);
  EXPECT_EQ(TextsOf(Read(rest.next, limits)), Expected(101, 100));
  EXPECT_EQ(TextsOf(Read(0, limits)), Expected(1, 100));
}

TEST_P(EncodedBatchesTest, AReadFromWithinABlockSoonReturnsToBlocks) {
  for (int first = 1; first < 3000; first += 1000)
    ASSERT_OK(Put(Numbered(first, 1000)));
  const RecordRun rest = Read(Read(0, {1, 1 << 20, true}).next);
  EXPECT_EQ(TextsOf(rest), Expected(2, 999));
  EXPECT_EQ(Read(rest.next).form, ReadForm::kBlocks);
  EXPECT_EQ(TextsOf(Read(rest.next)), Expected(1001, 2000));
}

TEST_P(EncodedBatchesTest, DuplicatesInAFrameReachNoReader) {
  ASSERT_OK(Put(Numbered(51, 50)));
  ASSERT_OK(Put(Numbered(1, 100)));   // It ends with duplicates.
  ASSERT_OK(Put(Numbered(81, 100)));  // It begins with some.
  Texts expected = Expected(51, 50);
  for (const Texts& more : {Expected(1, 50), Expected(101, 80)})
    expected.insert(expected.end(), more.begin(), more.end());
  EXPECT_EQ(Read().form, ReadForm::kBlocks);
  EXPECT_EQ(TextsOf(Read()), expected);
}

TEST_P(EncodedBatchesTest, TheRecordsOfAClosedShardAreRoutedWithTheirHeaders) {
  ASSERT_OK(node_.Split("s", "shardId-000000000000",
                        "170141183460469231731687303715884105728"));
  node_.lifecycle.RunOnce();
  node_.Settle();
  ASSERT_OK(Put(RequestOf(FrameOf(RecordsFrom(1, 100)), 100)));
  Texts all;
  for (const size_t shard : {1, 2}) {
    const Texts texts = TextsOf(Read(0, {10'000, 1 << 20, true}, shard));
    EXPECT_GT(texts.size(), 30U);
    all.insert(all.end(), texts.begin(), texts.end());
  }
  EXPECT_THAT(all, testing::UnorderedElementsAreArray(Expected(1, 100)));
}

TEST_P(EncodedBatchesTest, ASingleRecordKeepsItsHeaders) {
  v1::PutRecordsRequest request;
  request.set_stream_name("s");
  v1::PutRecordsEntry& entry = *request.add_records();
  entry.set_partition_key("k");
  v1::RecordHeader& header = *entry.add_headers();
  header.set_name("name");
  header.set_value(std::string("\0secret", 7));
  ASSERT_OK(Put(request));
  EXPECT_EQ(absl::StrContains(LastBatch(), "secret"), !GetParam());
  EXPECT_EQ(TextsOf(Read()), Texts{std::string("k||name=\0secret", 15)});

  const RecordRun run = Read(0, {1, 1});
  absl::string_view encoded = run.spans.at(0).bytes;
  EXPECT_EQ(TakeRecord(&encoded).Headers(), *EncodeHeaders(entry.headers()));

  entry.set_data(std::string((1 << 20) - 15, 'd'));
  EXPECT_THAT(
      Rejection(request),
      HasSubstr("1048577 bytes including its partition key and headers"));
  header.set_value(std::string(32 << 10, 'v'));
  EXPECT_THAT(Rejection(request), HasSubstr("exceeds the limit of 32768"));
}

TEST_P(EncodedBatchesTest, AFrameThatLiesIsRejected) {
  const std::string records = RecordsFrom(1, 100);
  const std::string frame = FrameOf(records);
  EXPECT_THAT(Rejection(RequestOf(frame, 101)),
              HasSubstr("record 101 is missing"));
  EXPECT_THAT(Rejection(RequestOf(frame, 99)), HasSubstr("is followed by"));
  EXPECT_THAT(Rejection(RequestOf(frame, 4'000)), HasSubstr("have only"));
  EXPECT_THAT(Rejection(RequestOf(frame, -1)), HasSubstr("5000"));
  for (const std::string& bytes :
       {frame + frame, frame.substr(0, 100), records})
    EXPECT_THAT(Rejection(RequestOf(bytes, 100)), HasSubstr("one zstd frame"));
  std::string changed = frame;
  changed.back() ^= 1;
  EXPECT_THAT(Rejection(RequestOf(changed, 100)), HasSubstr("checksum"));
  EXPECT_THAT(Rejection(RequestOf(FrameOf(std::string(11 << 20, '\0')), 1)),
              HasSubstr("exceeds 10 MB limit"));
}

TEST_P(EncodedBatchesTest, EachRecordOfAFrameIsChecked) {
  const auto rejection = [&](const std::string& last) {
    return Rejection(RequestOf(FrameOf(RecordsFrom(1, 99) + last), 100));
  };
  const auto encode = [](const PlainRecord& record) {
    std::string batch;
    AppendPlainRecord(record, &batch);
    return batch;
  };
  EXPECT_THAT(rejection(encode({"\xff", ""})), HasSubstr("not valid UTF-8"));
  EXPECT_THAT(rejection(encode({"", ""})), HasSubstr("must not be null"));
  EXPECT_THAT(rejection(encode({std::string(257, 'k'), ""})), HasSubstr("256"));
  EXPECT_THAT(rejection(encode({"k", std::string(1 << 20, 'd')})),
              HasSubstr("record 100 of 100 is 1048577 bytes"));
  EXPECT_THAT(rejection(encode({"k", "", {"\0\0\0\0", 4}})),
              HasSubstr("record 100 has invalid headers"));
  std::string sealed;
  AppendRecord({"", std::string(50, 'c'), /*is_sealed=*/true}, &sealed);
  EXPECT_THAT(rejection(sealed), HasSubstr("unknown flags"));
}

// The same cluster before all nodes have been upgraded.
class EncodedBatchesUpgradeTest : public EncodedBatchesTest {
  void SetFormatLevel() override {
    node_.replicas.known.back().report.format_level = kFormatLevelFloor;
  }
};

INSTANTIATE_TEST_SUITE_P(Plain, EncodedBatchesUpgradeTest,
                         testing::Values(false));

TEST_P(EncodedBatchesUpgradeTest, NoNodeGetsHeadersOrAFrameToForward) {
  EXPECT_EQ(ReasonOf(Put(Numbered(1, 100))), ErrorReason::kResourceInUse);
  EXPECT_EQ(Read().record_count, 0U);
  std::string records;
  AppendPlainRecord({"k", std::string(10'000, 'd')}, &records);
  ASSERT_OK(Put(RequestOf(FrameOf(records), 1)));
  EXPECT_EQ(LastBatch(), records);
}

}  // namespace
}  // namespace trireme
