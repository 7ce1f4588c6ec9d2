#include <zstd.h>

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "client/internal/consumer/record_opener.h"
#include "client/internal/format/aggregation.h"
#include "client/internal/format/compression.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/unit/client/marked_frame.h"

namespace trireme::client {
namespace {

std::string AggregateOfThree() {
  Aggregate aggregate;
  for (int i = 0; i < 3; ++i) {
    ProducerRecord record;
    record.partition_key = "k";
    record.data = std::string(100, 'x');
    aggregate.Add(record);
  }
  return aggregate.Encode();
}

std::vector<UserRecord> Opened(RecordOpener& opener, const std::string& data,
                               const std::optional<RecordPosition>& done = {}) {
  const UserRecord record = {
      .position = {"5"}, .partition_key = kAggregatePartitionKey, .data = data};
  std::vector<UserRecord> records;
  EXPECT_TRUE(opener.Add(record, done, &records).ok());
  return records;
}

TEST(RecordOpenerTest, AnAggregateThatIsDoneInPartIsGivenWholeAgain) {
  RecordOpener raw(false, false, std::nullopt);
  EXPECT_EQ(Opened(raw, AggregateOfThree(), {{"5", 0}}).size(), 1);
  EXPECT_EQ(Opened(raw, AggregateOfThree(), {{"5", 1}}).size(), 1);
  EXPECT_EQ(Opened(raw, AggregateOfThree(), {{"5", 2}}).size(), 0);
  EXPECT_EQ(Opened(raw, "plain", {{"5", 0}}).size(), 0);
}

TEST(RecordOpenerTest, TheMembersOfAnAggregateInheritItsHeaders) {
  const UserRecord record = {
      .position = {"5"}, .data = AggregateOfThree(), .headers = {{"a", "b"}}};
  std::vector<UserRecord> records;
  RecordOpener opener(true, false, std::nullopt);
  ASSERT_TRUE(opener.Add(record, std::nullopt, &records).ok());
  ASSERT_EQ(records.size(), 3);
  for (const UserRecord& member : records)
    EXPECT_EQ(member.headers, record.headers);
}

TEST(RecordOpenerTest, HeadersThatWouldFillTheMemoryKeepAnAggregateWhole) {
  Aggregate aggregate;
  for (int i = 0; i < 3000; ++i) aggregate.Add({.partition_key = "k"});
  const UserRecord record = {.position = {"5"},
                             .data = aggregate.Encode(),
                             .headers = {{"a", std::string(30'000, 'b')}}};
  std::vector<UserRecord> records;
  RecordOpener opener(true, false, std::nullopt);
  EXPECT_TRUE(
      absl::IsResourceExhausted(opener.Add(record, std::nullopt, &records)));
  ASSERT_EQ(records.size(), 1);
  EXPECT_EQ(records[0].data, record.data);
  EXPECT_EQ(records[0].headers, record.headers);
}

TEST(RecordOpenerTest, TheCheckpointOfAWholeAggregateCoversAllOfIt) {
  RecordOpener raw(false, false, std::nullopt);
  EXPECT_EQ(raw.Stored(Opened(raw, "plain").at(0).position).sub_sequence_number,
            0);
  const RecordPosition given = Opened(raw, AggregateOfThree()).at(0).position;
  const RecordPosition stored = raw.Stored(given);
  EXPECT_EQ(raw.Shown(stored), given);
  for (const bool unpack : {false, true}) {
    RecordOpener next(unpack, false, std::nullopt);
    EXPECT_EQ(Opened(next, AggregateOfThree(), stored).size(), 0);
  }
}

TEST(RecordOpenerTest, DecompressingKeepsAnAggregateWhole) {
  const std::string packed = MarkedFrame(AggregateOfThree());
  RecordOpener decompressing(false, true, std::nullopt);
  EXPECT_EQ(Opened(decompressing, packed).at(0).data, AggregateOfThree());
  RecordOpener raw(false, false, std::nullopt);
  EXPECT_EQ(Opened(raw, packed).at(0).data, packed);
  RecordOpener wrong_shard(false, true, HashKeyRange{0, 1});
  EXPECT_EQ(Opened(wrong_shard, packed).at(0).data, AggregateOfThree());
}

TEST(RecordOpenerTest, AFrameOfTheUserStaysAsItIs) {
  const auto frame_of = [](const std::string& data) {
    std::string frame(ZSTD_compressBound(data.size()), '\0');
    frame.resize(
        ZSTD_compress(frame.data(), frame.size(), data.data(), data.size(), 1));
    return frame;
  };
  for (const bool unpack : {false, true}) {
    RecordOpener opener(unpack, true, std::nullopt);
    RecordOpener all(unpack, true, std::nullopt, /*decompress_all=*/true);
    // The header of a frame has another size for each.
    for (const size_t bytes : {100, 1'000, 100'000, 3'000'000}) {
      std::string text;
      while (text.size() < bytes) absl::StrAppend(&text, "order ", text.size());
      EXPECT_EQ(Opened(opener, frame_of(text)).at(0).data, frame_of(text));
      EXPECT_EQ(Opened(all, frame_of(text)).at(0).data, text);
      EXPECT_EQ(Opened(opener, MarkedFrame(text)).at(0).data, text);
    }
    // As a Producer of release 0.3 wrote it.
    EXPECT_EQ(Opened(opener, frame_of(AggregateOfThree())).at(0).data,
              unpack ? std::string(100, 'x') : AggregateOfThree());
  }
}

}  // namespace
}  // namespace trireme::client
