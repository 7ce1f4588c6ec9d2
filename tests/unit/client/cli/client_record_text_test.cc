#include <gtest/gtest.h>

#include <random>
#include <string>

#include "absl/strings/escaping.h"
#include "client/cli/output/format.h"
#include "client/cli/output/record_text.h"
#include "proto/common/text/base64.h"

namespace trireme::cli {
namespace {

TEST(RecordTextTest, Base64IsThatOfAbseilAtEverySize) {
  std::mt19937 random(1);
  for (std::string bytes; bytes.size() < 300;) {
    for (char& byte : bytes) byte = static_cast<char>(random());
    std::string text = "x";
    AppendBase64(bytes, &text);
    ASSERT_EQ(text, "x" + absl::Base64Escape(bytes));
    bytes.push_back(0);
  }
}

TEST(RecordTextTest, AStringIsThatOfTheJsonLibraryWithAnyByteAtAnyPlace) {
  for (int byte = 0; byte < 256; ++byte) {
    for (const size_t place : {0, 15, 16, 31, 32, 35}) {
      for (const char* end : {"", "é\"\u2028"}) {
        std::string text = std::string(36, 'a') + end;
        text[place] = static_cast<char>(byte);
        std::string written;
        AppendJsonString(text, &written);
        ASSERT_EQ(written, Dump(Json(text), false));
      }
    }
  }
}

TEST(RecordTextTest, ALineHasOnlyTheFieldsThatTheRecordHas) {
  client::UserRecord record = {.position = {"17"}, .data = "hi"};
  std::string line;
  AppendRecordLine("shard", record, &line);
  EXPECT_EQ(line, R"({"ShardId":"shard","SequenceNumber":"17",)"
                  R"("ApproximateArrivalTimestamp":"1970-01-01T00:00:00.000Z",)"
                  R"("Data":"aGk="})"
                  "\n");
  record = {{"17", 2}, true, absl::FromUnixMillis(1'005), "k\n", "9", "hi"};
  record.headers = {{"a", "b"}, {"\"", "\xFF"}};
  line.clear();
  AppendRecordLine("shard", record, &line);
  EXPECT_EQ(
      line,
      R"({"ShardId":"shard","SequenceNumber":"17","SubSequenceNumber":2,)"
      R"("ApproximateArrivalTimestamp":"1970-01-01T00:00:01.005Z",)"
      R"("Data":"aGk=","PartitionKey":"k\n","ExplicitHashKey":"9","Headers":)"
      R"([{"Name":"a","Value":"Yg=="},{"Name":"\"","Value":"/w=="}]})"
      "\n");
}

TEST(RecordTextTest, AReadableLineShowsHeadersAsTextIfTheyAreText) {
  client::UserRecord record = {.position = {"17"}, .data = "[1,\r\n2]"};
  record.headers = {{"a", "b\n"}, {"c", "\xFF"}};
  std::string line;
  AppendReadableRecordLine("", record, R"("First":1,)", &line);
  EXPECT_EQ(line,
            R"({"First":1,"SequenceNumber":"17","Headers":)"
            R"([{"Name":"a","Value":"b\n"},{"Name":"c","ValueBase64":"/w=="}],)"
            R"("DataFormat":"json","Data":[1,2]})"
            "\n");
}

TEST(RecordTextTest, HeadersForPeopleHaveNoControlCharacters) {
  std::string text;
  AppendHeadersText({{"größe", "1"}, {"\x1b[2J", "a\nb"}, {"none", ""}}, &text);
  EXPECT_EQ(text, "größe=1,base64:G1sySg===base64:YQpi,none=");
}

}  // namespace
}  // namespace trireme::cli
