#include "server/aws/protocol/put_records_scanner.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "server/base/limits/limits.h"

namespace trireme {
namespace {

TEST(PutRecordsScannerTest, ItReadsWhatSdksSend) {
  ScannedRecords records;
  const auto message = ScanPutRecords(
      R"({"Records": [{"Data": "b25l", "PartitionKey": "größe"},
                      {"ExplicitHashKey":"7","Data":""}], "StreamName": "s"} )",
      &records);
  ASSERT_TRUE(message.has_value());
  EXPECT_EQ((*message)["StreamName"], "s");
  ASSERT_EQ(records.entries.size(), 2U);
  EXPECT_EQ(records.entries[0].data, "one");
  EXPECT_EQ(records.entries[0].partition_key, "größe");
  EXPECT_EQ(records.entries[1].data, "");
  EXPECT_EQ(records.entries[1].explicit_hash_key, "7");
}

TEST(PutRecordsScannerTest, ItLeavesAnythingElseToTheGeneralReader) {
  std::string too_many = R"({"Data":""})";
  for (size_t i = 0; i < kPutRecordsMax; ++i) too_many += R"(,{"Data":""})";
  for (const std::string& list : std::vector<std::string>{
           "", too_many, R"({"PartitionKey":"k"})", R"({"Data":"b25"})",
           R"({"Data":"\/\/\/\/"})", R"({"Data":null})",
           R"({"Data":"","PartitionKey":""})",
           R"({"Data":"","PartitionKey":"a\n"})",
           R"({"Data":"","PartitionKey":"a\","Data":""})",
           "{\"Data\":\"\",\"PartitionKey\":\"\xff\"}",
           R"({"Data":"","PartitionKey":")" + std::string(257, 'k') + "\"}",
           R"({"Data":"","ExplicitHashKey":"x"})", R"({"Data":"","More":""})",
           R"({"Data":""}],"DryRun":true,"x":[)", R"({"Data":""}]}{[)",
           R"({"Data":""}],"Records":[{"Data":""})"}) {
    ScannedRecords records;
    EXPECT_FALSE(
        ScanPutRecords(absl::StrCat(R"({"Records":[)", list, "]}"), &records))
        << list;
    EXPECT_TRUE(records.entries.empty());
  }
}

}  // namespace
}  // namespace trireme
