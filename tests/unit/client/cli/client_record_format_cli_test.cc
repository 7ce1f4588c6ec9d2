#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "tests/unit/client/cli/cli_fixture.h"

namespace trireme::cli {
namespace {

using ::testing::EndsWith;
using ::testing::HasSubstr;

class RecordFormatTest : public CliTest {
 protected:
  void SetUp() override { MakeStream(1); }

  // Writes a record, and returns what `get` prints from that record on.
  std::string Printed(const std::string& data, const std::string& format) {
    EXPECT_EQ(Run({"put", "s", "--key", "k", "--data", data}), kExitOk);
    EXPECT_EQ(
        Run({"get", "s", "--shard", "0", "--from",
             fake_.records("s").back().sequence_number(), "--format", format}),
        kExitOk)
        << err_;
    return out_;
  }
};

TEST_F(RecordFormatTest, JsonDataIsEmbeddedAsWrittenOnOneLine) {
  EXPECT_THAT(Printed("{\"z\": 9007199254740993,\r\n \"a\": 1.10}\n", "json"),
              EndsWith(R"("PartitionKey":"k","DataFormat":"json",)"
                       R"("Data":{"z": 9007199254740993, "a": 1.10}})"
                       "\n"));
  EXPECT_EQ(Json::parse(out_)["ShardId"], "shardId-000000000000");
}

TEST_F(RecordFormatTest, TextIsAStringAndOtherBytesAreBase64) {
  const Json text = Json::parse(Printed("{\"cut\":\n", "json"));
  EXPECT_EQ(text["DataFormat"], "text");
  EXPECT_EQ(text["Data"], "{\"cut\":\n");
  const Json binary = Json::parse(Printed("\xFF\x01", "json"));
  EXPECT_EQ(binary["DataFormat"], "binary");
  EXPECT_EQ(binary["DataBase64"], "/wE=");
  EXPECT_FALSE(binary.contains("Data"));
}

TEST_F(RecordFormatTest, RawAndTemplatesPrintTheBytes) {
  EXPECT_EQ(Printed("a\xFF", "raw"), "a\xFF\n");
  EXPECT_EQ(Printed("%k", R"(%k\t%s %S 100%% %p\\)"),
            "k\t%k 2 100% shardId-000000000000\\");
  EXPECT_THAT(Printed("x", "%o %T"),
              ::testing::MatchesRegex("[0-9]+ [0-9]{13}"));
}

TEST_F(RecordFormatTest, TailPrintsUserRecordsAndOverridesOutput) {
  ASSERT_EQ(Run({"put", "s", "--key", "k", "--aggregate"}, "a\nb\n"), kExitOk);
  ASSERT_EQ(Run({"tail", "s", "--from", "earliest", "--limit", "2",
                 "--deaggregate", "--format", "raw", "--output", "json"}),
            kExitOk);
  EXPECT_EQ(out_, "a\nb\n");
}

TEST_F(RecordFormatTest, EveryFormatButRawShowsHeaders) {
  ASSERT_EQ(Run({"put", "s", "--key", "k", "--data", "x", "--header", "a=1",
                 "--header", "b=\n"}),
            kExitOk)
      << err_;
  const auto printed = [&](const char* command, const char* option,
                           const char* value) {
    EXPECT_EQ(Run({command, "s", "--from", "earliest", "--limit", "1", option,
                   value}),
              kExitOk)
        << err_;
    return out_;
  };
  for (const char* command : {"get", "tail"}) {
    EXPECT_THAT(printed(command, "--output", "table"),
                EndsWith("  x  [a=1,b=base64:Cg==]\n"));
    EXPECT_THAT(printed(command, "--output", "json"),
                HasSubstr(R"("Headers":[{"Name":"a","Value":"MQ=="},)"));
    EXPECT_THAT(printed(command, "--format", "json"),
                HasSubstr(R"("Headers":[{"Name":"a","Value":"1"},)"));
    EXPECT_EQ(printed(command, "--format", "%h"), "a=1,b=base64:Cg==");
    EXPECT_EQ(printed(command, "--format", "raw"), "x\n");
  }
}

TEST_F(RecordFormatTest, AnUnknownFormatIsAUsageError) {
  for (const char* format : {"yaml", "%x", "%s%", "%s\\q", "%s\\"}) {
    EXPECT_EQ(Run({"get", "s", "--format", format}), kExitUsage) << format;
    EXPECT_THAT(err_, HasSubstr("--format: unknown"));
  }
}

}  // namespace
}  // namespace trireme::cli
