#include "storage/base/record.h"

#include <vector>

#include "gtest/gtest.h"

namespace trireme {
namespace {

TEST(RecordTest, RecordsComeBackInOrder) {
  std::string batch;
  const std::string big(100'000, 'd');
  const std::vector<RecordView> records = {
      {"key", "data"}, {"k", ""}, {"other", big}};
  size_t expected_bytes = 0;
  for (const RecordView& record : records) {
    AppendRecord(record, &batch);
    expected_bytes += EncodedRecordBytes(record);
  }
  EXPECT_EQ(batch.size(), expected_bytes);
  RecordBatchReader reader(batch);
  RecordView record;
  for (const RecordView& expected : records) {
    ASSERT_TRUE(reader.Next(&record));
    EXPECT_EQ(record.partition_key, expected.partition_key);
    EXPECT_EQ(record.data, expected.data);
  }
  EXPECT_FALSE(reader.Next(&record));
  EXPECT_TRUE(reader.status().ok());
}

TEST(RecordTest, ABundleIsWrittenOnceForThoseOfItsRecordsThatAreKept) {
  const std::string bundle = "ciphertext";
  std::string batch;
  RecordBatchWriter writer(&batch);
  writer.Append({{}, bundle, true, BundleMember{1, 100}});
  writer.Append({{}, bundle, true, BundleMember{3, 300}});
  EXPECT_EQ(batch, std::string("\1\0\3\0\x64\0\0\0\x0a\0\0\0ciphertext"
                               "\3\0\2\0\x2c\1\0\0",
                               30));
  EXPECT_EQ(ContentBytes(batch), 400U);
  EXPECT_EQ(UnbundledBytes(batch), 400 + 2 * (kRecordHeaderBytes + kSealBytes));

  std::string mostly_unlisted;
  RecordBatchWriter(&mostly_unlisted)
      .Append({{}, std::string(1'000, 'c'), true, BundleMember{0, 10}});
  EXPECT_EQ(UnbundledBytes(mostly_unlisted), mostly_unlisted.size());

  RecordBatchReader reader(batch);
  RecordView record;
  ASSERT_TRUE(reader.Next(&record));
  RecordBatchReader without_bundle(reader.rest());
  ASSERT_TRUE(reader.Next(&record));
  EXPECT_EQ(record.data, bundle);
  EXPECT_EQ(record.member->position, 3);
  EXPECT_FALSE(without_bundle.Next(&record));
  EXPECT_TRUE(absl::IsDataLoss(without_bundle.status()));
}

TEST(RecordTest, SkippingABundleStopsAtTheNextOne) {
  const std::string first = "first";
  const std::string second = "second";
  std::string batch;
  RecordBatchWriter writer(&batch);
  for (uint16_t position = 0; position < 3; ++position)
    writer.Append({{}, first, true, BundleMember{position, 100}});
  writer.Append({{}, second, true, BundleMember{0, 7}});

  RecordBatchReader reader(batch);
  EXPECT_EQ(reader.SkipRestOfBundle().count, 0U);
  RecordView record;
  ASSERT_TRUE(reader.Next(&record));
  const RecordTotals skipped = reader.SkipRestOfBundle();
  EXPECT_EQ(skipped.count, 2U);
  EXPECT_EQ(skipped.content_bytes, 200U);
  ASSERT_TRUE(reader.Next(&record));
  EXPECT_EQ(record.data, second);
}

TEST(RecordTest, EveryCutIsNoticed) {
  std::string batch;
  AppendRecord({"key", "data"}, &batch);
  const size_t first = batch.size();
  AppendRecord({"key2", "data2"}, &batch);
  for (size_t size = 1; size < batch.size(); ++size) {
    RecordBatchReader reader(absl::string_view(batch).substr(0, size));
    RecordView record;
    while (reader.Next(&record)) {
    }
    EXPECT_EQ(reader.status().ok(), size == first) << size;
  }
}

TEST(RecordTest, RefusesFlagsOfLaterVersions) {
  std::string batch;
  AppendRecord({"key", "data"}, &batch);
  batch[2] = 2;
  RecordBatchReader reader(batch);
  RecordView record;
  EXPECT_FALSE(reader.Next(&record));
  EXPECT_EQ(reader.status().code(), absl::StatusCode::kDataLoss);
}

}  // namespace
}  // namespace trireme
