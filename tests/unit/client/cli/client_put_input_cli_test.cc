#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "tests/unit/client/cli/cli_fixture.h"

namespace trireme::cli {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class PutInputTest : public CliTest {
 protected:
  void SetUp() override { MakeStream(1); }

  int RunPut(std::vector<std::string> options, const std::string& in) {
    options.insert(options.begin(), {"put", "s"});
    return Run(std::move(options), in);
  }
  // Each record as "KEY=DATA".
  std::vector<std::string> Stored() {
    std::vector<std::string> stored;
    for (const v1::Record& record : fake_.records("s")) {
      stored.push_back(record.partition_key() + "=" + record.data());
    }
    return stored;
  }
  size_t DistinctKeys() {
    std::set<std::string> keys;
    for (const v1::Record& record : fake_.records("s")) {
      keys.insert(record.partition_key());
    }
    return keys.size();
  }
};

TEST_F(PutInputTest, StandardInputIsTheDefaultAndGetsRandomKeys) {
  ASSERT_EQ(RunPut({}, "x\nx\n"), kExitOk) << err_;
  ASSERT_EQ(RunPut({"--lines", "-", "--random-key"}, "x\n"), kExitOk) << err_;
  ASSERT_EQ(RunPut({"--data", "x", "--random-key"}, ""), kExitOk) << err_;
  EXPECT_THAT(Stored(),
              ::testing::Each(::testing::MatchesRegex("[0-9a-f]{16}=x")));
  EXPECT_EQ(DistinctKeys(), 4u);
}

TEST_F(PutInputTest, StandardInputTakesTheKeyOptions) {
  ASSERT_EQ(RunPut({"--partition-key", "k"}, "a\n"), kExitOk) << err_;
  ASSERT_EQ(RunPut({"--key-field", "2"}, "b c\n"), kExitOk) << err_;
  EXPECT_THAT(Stored(), ElementsAre("k=a", "c=b c"));
  EXPECT_EQ(err_, "");
}

TEST_F(PutInputTest, EmptyInputIsAnErrorUnlessItWasNamed) {
  EXPECT_EQ(RunPut({"--key", "k"}, ""), kExitUsage);
  EXPECT_THAT(err_, HasSubstr("standard input is empty"));
  EXPECT_EQ(RunPut({"--lines", "-"}, ""), kExitOk);
}

TEST_F(PutInputTest, OptionsThatContradictEachOtherWriteNothing) {
  const std::vector<std::vector<std::string>> cases = {
      {"--key", "k", "--key-json", "id"},
      {"--key", "k", "--no-key"},
      {"--random-key", "--key-field", "1"},
      {"--key-column", "id"},
      {"--as-json"},
      {"--dry-run"},
      {"--csv", "-", "--key-json", "id"},
      {"--csv", "-", "--lines", "-"},
      {"--csv", "-", "--delimiter", "\""}};
  for (const auto& options : cases) {
    EXPECT_EQ(RunPut(options, "id\n1\n"), kExitUsage) << options.back();
  }
  EXPECT_THAT(Stored(), ElementsAre());
}

TEST_F(PutInputTest, LinesWithoutAJsonKeyAreReportedAndSkipped) {
  EXPECT_EQ(RunPut({"--key-json", ".c.id"},
                   "{\"c\": {\"id\": 1.10}}\n"
                   "{\"c\":\n"
                   "{}\n"
                   "{\"c\":{\"id\":\"\"}}\n"
                   "{\"c\":{\"id\":\"z\"}}\n"),
            kExitPartial);
  EXPECT_THAT(err_, HasSubstr("line 2: invalid JSON"));
  EXPECT_THAT(err_, HasSubstr("line 3: the JSON has no field 'c.id'"));
  EXPECT_THAT(err_, HasSubstr("line 4: field 'c.id' is empty"));
  EXPECT_THAT(Stored(), ElementsAre(R"(1.10={"c": {"id": 1.10}})",
                                    R"(z={"c":{"id":"z"}})"));
}

TEST_F(PutInputTest, ACsvRowIsWrittenAsItIsWithItsColumnAsKey) {
  const std::string path = TemporaryFile(
      "\xEF\xBB\xBFname,note\r\n\"Doe, J\",\"a \"\"b\"\"\r\nc\"\r\nRoe,\r\n");
  ASSERT_EQ(RunPut({"--csv", path, "--key-column", "name"}, ""), kExitOk)
      << err_;
  EXPECT_THAT(Stored(), ElementsAre("Doe, J=\"Doe, J\",\"a \"\"b\"\"\r\nc\"",
                                    "Roe=Roe,"));
}

TEST_F(PutInputTest, ACsvRowBecomesAJsonObjectOfStrings) {
  EXPECT_EQ(RunPut({"--csv", "-", "--key-column", "id", "--as-json",
                    "--delimiter", "tab"},
                   "a,b\tid\n\"x\n\"\"\"\t007\nJos\xE9\t8\n"),
            kExitPartial);
  EXPECT_THAT(
      err_,
      HasSubstr("line 4 (spreadsheet row 3): the row is not valid UTF-8"));
  EXPECT_THAT(err_, HasSubstr("\"CSV UTF-8\" in Excel"));
  EXPECT_THAT(Stored(), ElementsAre(R"(007={"a,b":"x\n\"","id":"007"})"));
}

TEST_F(PutInputTest, BadCsvRowsAreReportedAndSkipped) {
  EXPECT_EQ(RunPut({"--csv", "-", "--key-column", "a"},
                   "a;b\n1\n2;2;2\n;3\n4;\"x\n5;\"y\"\n6;6\n"),
            kExitPartial);
  EXPECT_THAT(err_, HasSubstr("line 2: the row has 1 field, but the header"));
  EXPECT_THAT(err_, HasSubstr("line 3: the row has 3 fields"));
  EXPECT_THAT(err_, HasSubstr("line 4: column 'a' is empty"));
  EXPECT_THAT(err_, HasSubstr("(the row ends on line 6)"));
  EXPECT_THAT(err_, HasSubstr("4 of 5 rows failed"));
  EXPECT_THAT(Stored(), ElementsAre("6=6;6"));
}

TEST_F(PutInputTest, EmptyCsvRowsAtTheEndAreSkipped) {
  EXPECT_EQ(RunPut({"--csv", "-", "--key-column", "a"},
                   "a;b;c\r\n1;;\r\n;;\r\n;;\r\n\r\n;"),
            kExitOk);
  EXPECT_EQ(err_, "trireme: skipped 3 empty rows at the end\n");
  EXPECT_THAT(Stored(), ElementsAre("1=1;;"));
}

TEST_F(PutInputTest, OtherEmptyCsvRowsAreRecordsInTheirTurn) {
  ASSERT_EQ(
      RunPut({"--csv", "-", "--key", "k"}, "a,b\n,\n,\n1,2\n,\n\"\",\n,\n"),
      kExitOk)
      << err_;
  EXPECT_THAT(Stored(), ElementsAre("k=,", "k=,", "k=1,2", "k=,", "k=\"\","));
}

TEST_F(PutInputTest, CsvErrorsNameTheSpreadsheetRowIfItIsNotTheLine) {
  EXPECT_EQ(
      RunPut({"--csv", "-", "--key-column", "a"},
             "a,b\r\n,x\r\n1,\"x\r\ny\nz\"\r\n,\r\n,\r\n\r\n,\r\n,,\r\n2,x"),
      kExitPartial);
  EXPECT_THAT(err_, HasSubstr("line 2: column 'a' is empty"));
  EXPECT_THAT(err_, HasSubstr("line 6 (spreadsheet row 4): column 'a'"));
  EXPECT_THAT(err_, HasSubstr("line 7 (spreadsheet row 5): column 'a'"));
  EXPECT_THAT(err_, HasSubstr("line 9 (spreadsheet row 7): column 'a'"));
  EXPECT_THAT(err_, HasSubstr("line 10 (spreadsheet row 8): the row has 3"));

  EXPECT_EQ(RunPut({"--csv", "-"}, "a,\"b\nc\"\n1\n"), kExitFailed);
  EXPECT_THAT(err_, HasSubstr("line 3 (spreadsheet row 2): the row has 1"));
}

TEST_F(PutInputTest, ACsvHeaderThatDoesNotFitWritesNothing) {
  const std::string csv = "a,b,b\n1,2,3\n1,2,3\n";
  EXPECT_EQ(RunPut({"--csv", "-", "--key-column", "c"}, csv), kExitUsage);
  EXPECT_THAT(err_, HasSubstr("no column 'c'; its columns are 'a', 'b', 'b'"));
  EXPECT_EQ(RunPut({"--csv", "-", "--key-column", "b"}, csv), kExitUsage);
  EXPECT_EQ(RunPut({"--csv", "-", "--as-json"}, csv), kExitUsage);
  EXPECT_EQ(RunPut({"--csv", "-"}, ""), kExitUsage);
  EXPECT_THAT(Stored(), ElementsAre());
  // Duplicate names do no harm while nothing refers to them.
  EXPECT_EQ(RunPut({"--csv", "-"}, csv), kExitOk);
  EXPECT_EQ(DistinctKeys(), 2u);
}

}  // namespace
}  // namespace trireme::cli
