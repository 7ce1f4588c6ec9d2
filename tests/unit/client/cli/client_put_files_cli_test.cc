// `trireme put` with files as people and spreadsheets save them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/unit/client/cli/cli_fixture.h"

namespace trireme::cli {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class PutFilesTest : public CliTest {
 protected:
  void SetUp() override { MakeStream(1); }

  // The records that the command adds, each as "KEY=DATA".
  std::vector<std::string> Written(std::vector<std::string> options,
                                   const std::string& in, int code = kExitOk) {
    const size_t before = fake_.records("s").size();
    options.insert(options.begin(), {"put", "s"});
    EXPECT_EQ(Run(std::move(options), in), code) << err_;
    const std::vector<v1::Record> all = fake_.records("s");
    std::vector<std::string> added;
    for (size_t i = before; i < all.size(); ++i)
      added.push_back(all[i].partition_key() + "=" + all[i].data());
    return added;
  }
  std::vector<std::string> OfCsv(const std::string& key, const std::string& in,
                                 int code = kExitOk) {
    return Written({"--csv", "-", "--key-column", key, "--as-json"}, in, code);
  }
};

TEST_F(PutFilesTest, JsonIsSplitIntoValuesAndElements) {
  const std::string text =
      "[\r\n  {\"id\": 1.10, \"a\": [\"x ]\\\"\", 2]},\r\n  {\"id\": "
      "\"b\"}\r\n]"
      "\n{\n  \"id\": 9007199254740993\n}{\"id\": true} []";
  EXPECT_THAT(
      Written({"--json", "-", "--key-json", "id"}, text),
      ElementsAre(R"(1.10={"id":1.10,"a":["x ]\"",2]})", R"(b={"id":"b"})",
                  R"(9007199254740993={"id":9007199254740993})",
                  R"(true={"id":true})"));
  EXPECT_EQ(err_, "");
}

TEST_F(PutFilesTest, MalformedJsonNamesItsLine) {
  const std::vector<std::string> options = {"--json", "-", "--key", "k"};
  EXPECT_THAT(Written(options, "[1,\n{\"a\": 1 2},\n3]", kExitPartial),
              ElementsAre("k=1", "k=3"));
  EXPECT_THAT(err_, HasSubstr("line 2: the value is not valid JSON"));
  EXPECT_THAT(Written(options, "[1,\n{\"a\": ", kExitPartial),
              ElementsAre("k=1"));
  EXPECT_THAT(err_, HasSubstr("line 2: the input ends inside a JSON value"));
  EXPECT_THAT(Written(options, "[1, 20", kExitPartial), ElementsAre("k=1"));
  EXPECT_THAT(Written(options, "[1\n2]", kExitPartial), ElementsAre("k=1"));
  EXPECT_THAT(err_, HasSubstr("line 2: the input lacks a comma"));
}

TEST_F(PutFilesTest, LinesOfAJsonDocumentAreWrittenWithAWarning) {
  for (const char* text :
       {"{\n  \"a\": 1\n}", "[\n1]", "[{\"a\": 1}]", "\n{\"a\": 1,\n \"b\": 2}",
        "[\"a\",\n\"b\"]", "[[1,2],\n[3,4]]"}) {
    EXPECT_FALSE(Written({"--key", "k"}, text).empty());
    EXPECT_THAT(err_, HasSubstr("use --json FILE")) << text;
  }
  for (const char* text :
       {"{\"a\": 1}\n{", "[10:00] started", "{x} y", "[1]", "[10:00] a,"}) {
    EXPECT_FALSE(Written({"--key", "k"}, text).empty());
    EXPECT_EQ(err_, "") << text;
  }
}

TEST_F(PutFilesTest, BlankLinesBetweenJsonLinesAreSkipped) {
  EXPECT_THAT(Written({"--key-json", "0"}, "[1]\n\n \t\n[2]\n\n"),
              ElementsAre("1=[1]", "2=[2]"));
  EXPECT_EQ(err_, "trireme: skipped 3 blank lines\n");
}

TEST_F(PutFilesTest, DataIsNeverAFileButDataFileIs) {
  const std::string path = TemporaryFile(std::string("a\0\n", 3));
  EXPECT_THAT(Written({"--key", "k", "--data", "file://" + path}, ""),
              ElementsAre("k=file://" + path));
  EXPECT_THAT(err_, HasSubstr("use --data-file FILE"));
  EXPECT_THAT(Written({"--key", "k", "--data-file", path}, ""),
              ElementsAre(std::string("k=a\0\n", 5)));
}

TEST_F(PutFilesTest, TheDelimiterIsFound) {
  EXPECT_THAT(OfCsv("count", "City, State\tcount\nReno, NV\t3\n"),
              ElementsAre(R"(3={"City, State":"Reno, NV","count":"3"})"));
  EXPECT_THAT(OfCsv("b", "Name, first;b\nx, y;2\n"),
              ElementsAre(R"(2={"Name, first":"x, y","b":"2"})"));
  for (const char* text : {"a|b\n1,5|2\n", "sep=;\r\na;b\r\n1,5;2\r\n",
                           "\"sep=:\"\na:b\n1,5:2", "a, b\n\"1,5\", \"2\"\n",
                           "a   | b \n1,5 | 2 \n", "a , b\n\"1,5\" , 2"}) {
    EXPECT_THAT(OfCsv("b", text), ElementsAre(R"(2={"a":"1,5","b":"2"})"))
        << text;
  }
  for (const char* text :
       {"a,b\t\n1,2", "a,\tb\n1,2", "a, b|c\n1, 2", "a;b (x,y,z)\n1;2"})
    EXPECT_EQ(OfCsv("a", text).size(), 1U) << text;
  EXPECT_THAT(OfCsv("c", "a|b,c\n1|2,3\n"),
              ElementsAre(R"(3={"a|b":"1|2","c":"3"})"));
  EXPECT_EQ(err_, "");
  EXPECT_EQ(OfCsv("id", "id;\"City, State, Zip\"\n1;2\n").size(), 1U);
  EXPECT_EQ(err_, "");
  EXPECT_EQ(OfCsv("price", "price,net;qty;sku\n1,5;2;x\n").size(), 1U);
  EXPECT_THAT(
      err_, HasSubstr("'net;qty;sku'; if that is wrong, use --delimiter ';'"));
  EXPECT_EQ(OfCsv("price", "price,net;qty\n1,5;2\n").size(), 1U);
  EXPECT_THAT(err_, HasSubstr("use --delimiter ';'"));
  EXPECT_EQ(OfCsv("City", "City, State|count\nReno, NV|3\n").size(), 1U);
  EXPECT_THAT(err_, HasSubstr("use --delimiter '|'"));
}

TEST_F(PutFilesTest, EmptyTrailingColumnsDoNotCount) {
  const std::string row = R"(1={"a":"1","b":""})";
  EXPECT_THAT(OfCsv("a", "a,b,,\n1,,,\n1,\n"), ElementsAre(row, row));
  EXPECT_THAT(OfCsv("a", "a,b\n1,,\n1,,\n"), ElementsAre(row, row));
  EXPECT_THAT(err_, HasSubstr("ignoring the empty fields at the end"));
  EXPECT_THAT(OfCsv("a", "a,b\n1,\nDoe, John,\n", kExitPartial),
              ElementsAre(row));
  EXPECT_THAT(OfCsv("a", "a,b,,\n1,,,\n1,,,x\n1\n", kExitPartial),
              ElementsAre(row));
  EXPECT_THAT(err_, HasSubstr("line 3: field 4 has a value"));
  EXPECT_THAT(err_, HasSubstr("line 4: the row has 1 field"));
}

TEST_F(PutFilesTest, UnnamedColumnsNeverGiveDuplicateJsonNames) {
  EXPECT_THAT(OfCsv("a", ",a,\n0,1,\n0,2,x\n", kExitPartial),
              ElementsAre(R"(1={"":"0","a":"1"})"));
  EXPECT_THAT(OfCsv("id", ",,\r\nid,n,\r\n1,a,\r\n", kExitUsage),
              ElementsAre());
  EXPECT_THAT(err_, HasSubstr("the first row is empty"));
}

TEST_F(PutFilesTest, ALineBeyondTheLimitFailsAlone) {
  const std::string whole(65'535, 'w');
  const std::string text =
      whole + "\n" + std::string(25 << 20, 'x') + "\r\n\n" + whole + "w";
  const std::vector<std::string> expected = {"k=" + whole,
                                             "k=", "k=" + whole + "w"};
  EXPECT_TRUE(Written({"--key", "k"}, text, kExitPartial) == expected);
  EXPECT_THAT(err_, HasSubstr("line 2: the line is 26214400 bytes; the limit"));
}

TEST_F(PutFilesTest, ManyLinesThatEndWithCrAreNoLongLine) {
  std::string text;
  for (int i = 0; i < 120; ++i) text += std::string(100'000, 'x') + "\r";
  const std::vector<std::string> expected(120,
                                          "k=" + std::string(100'000, 'x'));
  EXPECT_TRUE(Written({"--key", "k"}, text) == expected);
}

TEST_F(PutFilesTest, ADocumentIsReadUpToItsLimit) {
  EXPECT_NE(Run({"key", "create", "u", "--policy", "file:///dev/zero"}),
            kExitOk);
  EXPECT_THAT(err_, HasSubstr("larger than the limit of 4194304 bytes"));
}

}  // namespace
}  // namespace trireme::cli
