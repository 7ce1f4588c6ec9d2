// `trireme put` with files as people and spreadsheets save them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_replace.h"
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
  void ExpectRejected(std::vector<std::string> options, const std::string& in,
                      const std::string& advice) {
    EXPECT_THAT(Written(std::move(options), in, kExitUsage), ElementsAre());
    EXPECT_THAT(err_, HasSubstr(advice));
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

TEST_F(PutFilesTest, LinesOfAJsonDocumentAreWrittenOnlyWithForce) {
  for (const char* text :
       {"{\n  \"a\": 1\n}", "[\n1]", "[{\"a\": 1}]", "\n{\"a\": 1,\n \"b\": 2}",
        " \n\t\n{\n}", "[\"a\",\n\"b\"]", "[[1,2],\n[3,4]]",
        "{\"a\": {\"b\": 1}\n}", "{\"a\":1}{\"a\":2}",
        "{\"a\":1},\n{\"a\":2}"}) {
    SCOPED_TRACE(text);
    ExpectRejected({}, text, "use --json FILE");
    ExpectRejected({"--lines", TemporaryFile(text)}, "", "add --force");
    ExpectRejected({"--key-json", "a"}, text, "use --json FILE");
    const std::vector<std::string> lines = absl::StrSplit(text, '\n');
    EXPECT_EQ(Written({"--force"}, text).size(), lines.size());
  }
}

TEST_F(PutFilesTest, JsonLinesAndLogLinesAreNoJsonDocument) {
  for (const char* text :
       {"{\"a\": 1}\n{", "[10:00] started", "{x} y", "[1]", "[10:00] a,",
        "{\"a\": NaN}", "{\"a\": \"Jos\xE9\"}", "{\"a\": 1} started"}) {
    EXPECT_FALSE(Written({"--key", "k"}, text).empty());
    EXPECT_EQ(err_, "") << text;
  }
  EXPECT_THAT(Written({"--key-json", "0.a"}, R"([{"a": 1}])"),
              ElementsAre(R"(1=[{"a": 1}])"));
  EXPECT_THAT(Written({"--key", "k"}, "\n \na\nb"),
              ElementsAre("k=", "k= ", "k=a", "k=b"));
}

TEST_F(PutFilesTest, KeyFieldSplitsJsonOnlyWithForce) {
  const std::string json = R"({"id": 1})";
  ExpectRejected({"--key-field", "1"}, json + "\na\n", "use --key-json PATH");
  EXPECT_THAT(Written({"--key-field", "1"}, "[info] a\n" + json, kExitPartial),
              ElementsAre("[info]=[info] a"));
  EXPECT_THAT(err_, HasSubstr("line 2: the line is JSON"));
  EXPECT_THAT(Written({"--key-field", "2", "--force"}, json),
              ElementsAre("1}=" + json));
}

TEST_F(PutFilesTest, BlankLinesBetweenJsonLinesAreSkipped) {
  EXPECT_THAT(Written({"--key-json", "0"}, "[1]\n\n \t\n[2]\n\n"),
              ElementsAre("1=[1]", "2=[2]"));
  EXPECT_EQ(err_, "trireme: skipped 3 blank lines\n");
}

TEST_F(PutFilesTest, DataIsNeverAFileButDataFileIs) {
  const std::string path = TemporaryFile(std::string("a\0\n", 3));
  for (const std::string& data : {"file://" + path, "fileb://" + path}) {
    ExpectRejected({"--key", "k", "--data", data}, "", "use --data-file FILE");
    EXPECT_THAT(Written({"--key", "k", "--data", data, "--force"}, ""),
                ElementsAre("k=" + data));
  }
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
  for (const char* text : {"a,b\t\n1,2", "a,\tb\n1,2", "a\n1"})
    EXPECT_EQ(OfCsv("a", text).size(), 1U) << text;
  EXPECT_THAT(OfCsv("c", "a|b,c\n1|2,3\n"),
              ElementsAre(R"(3={"a|b":"1|2","c":"3"})"));
  EXPECT_EQ(err_, "");
  EXPECT_EQ(OfCsv("id", "id;\"City, State, Zip\"\n1;2\n").size(), 1U);
  EXPECT_EQ(err_, "");
}

TEST_F(PutFilesTest, AnAmbiguousDelimiterMustBeGiven) {
  for (const char* text : {"price,net;qty;sku\n1,5;2;x\n", "a;b (x,y,z)\n1;2",
                           "price,net;qty\n1,5;2\n"})
    ExpectRejected({"--csv", "-"}, text, "--delimiter ';'");
  ExpectRejected({"--csv", "-"}, "City, State|count\nReno, NV|3\n",
                 "use --delimiter ',' or --delimiter '|'");
  const std::vector<std::string> options = {"--csv", "-", "--key-column", "c"};
  for (const char* delimiter : {",", ";"}) {
    std::vector<std::string> chosen = options;
    chosen.insert(chosen.end(), {"--delimiter", delimiter});
    EXPECT_THAT(Written(chosen, "c,b;c\n1,2;3\n"),
                ElementsAre(*delimiter == ',' ? "1=1,2;3" : "3=1,2;3"));
  }
}

TEST_F(PutFilesTest, AnEmptyFirstRowNeedsTheLineOfTheHeader) {
  for (const char* delimiter : {",", "\t"}) {
    const auto with = [delimiter](absl::string_view text) {
      return absl::StrReplaceAll(text, {{",", delimiter}});
    };
    const std::string csv = with(",\r\nid,n\r\n1,a\r\n");
    ExpectRejected({"--csv", "-"}, csv, "--header-line 1 to write all rows");
    EXPECT_THAT(
        Written({"--csv", "-", "--key", "k", "--header-line", "2"}, csv),
        ElementsAre(with("k=1,a")));
    EXPECT_THAT(
        Written({"--csv", "-", "--key", "k", "--header-line", "1"}, csv),
        ElementsAre(with("k=id,n"), with("k=1,a")));
  }
}

TEST_F(PutFilesTest, LinesAboveTheHeaderAreSkipped) {
  const std::string csv = "Sales, by region\n\nid;n\n1;a,b\n";
  EXPECT_THAT(
      Written({"--csv", "-", "--key-column", "n", "--header-line", "3"}, csv),
      ElementsAre("a,b=1;a,b"));
  EXPECT_THAT(Written({"--csv", "-"}, "Sales\nid,n\n1,a\n", kExitFailed),
              ElementsAre());
  EXPECT_THAT(err_, HasSubstr("--header-line needed?"));
  for (const char* line : {"2", "5"})
    ExpectRejected({"--csv", "-", "--header-line", line}, csv, "no CSV row");
}

TEST_F(PutFilesTest, ACsvLineOfSpacesAndTabsIsBlank) {
  for (const char* text :
       {" \n\t\na,b\n  \n1,2\n \t\r\n ", " \na\tb\n  \n1\t2\n \n"}) {
    EXPECT_THAT(OfCsv("a", text), ElementsAre(R"(1={"a":"1","b":"2"})"))
        << text;
  }
  EXPECT_THAT(Written({"--csv", "-", "--key", "k"}, "a\n \n\" \"\n\t\n"),
              ElementsAre("k=\" \""));
}

TEST_F(PutFilesTest, TheKeyColumnMayDifferInCase) {
  const auto options = [](const char* name) {
    return std::vector<std::string>{"--csv", "-", "--key-column", name};
  };
  EXPECT_THAT(Written(options("id"), "n,ID \n1,2\n"), ElementsAre("2=1,2"));
  EXPECT_THAT(Written(options("id"), "ID,Id,id\n1,2,3\n"),
              ElementsAre("3=1,2,3"));
  ExpectRejected(options("id"), "ID,Id\n1,2\n", "has 'ID' and 'Id'");
}

TEST_F(PutFilesTest, EmptyTrailingColumnsDoNotCount) {
  const std::string row = R"(1={"a":"1","b":""})";
  EXPECT_THAT(OfCsv("a", "a,b,,\n1,,,\n1,\n"), ElementsAre(row, row));
  ExpectRejected({"--csv", "-"}, "a,b\n,\nDoe, John,\n1,2\n",
                 "line 3 has 3 fields, but the header has 2");
  EXPECT_THAT(
      Written({"--csv", "-", "--key-column", "a", "--as-json", "--force"},
              "a,b\n1,,\n1,,\n"),
      ElementsAre(row, row));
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
