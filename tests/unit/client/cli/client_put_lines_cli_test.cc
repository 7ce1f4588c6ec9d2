#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <istream>
#include <streambuf>
#include <string>
#include <utility>
#include <vector>

#include "client/cli/output/exit_code.h"
#include "client/cli/output/format.h"
#include "tests/unit/client/cli/cli_fixture.h"
#include "tests/unit/client/fake_trireme.h"

namespace trireme::cli {
namespace {

using namespace std::string_literals;  // For zeros in them.

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;
using trireme::testing::TypedError;

// Standard input that does something before its first line and at its end.
class EventfulInput : private std::streambuf, public std::istream {
 public:
  EventfulInput(std::string text, std::function<void()> at_start,
                std::function<void()> at_end)
      : std::istream(this),
        text_(std::move(text)),
        at_start_(std::move(at_start)),
        at_end_(std::move(at_end)) {}

 private:
  int underflow() override {
    if (eback() == nullptr) {
      at_start_();
      setg(text_.data(), text_.data(), text_.data() + text_.size());
      return std::char_traits<char>::to_int_type(text_[0]);
    }
    at_end_();
    return std::char_traits<char>::eof();
  }

  std::string text_;
  const std::function<void()> at_start_;
  const std::function<void()> at_end_;
};

TEST_F(CliTest, LinesBecomeRecordsWithTheirFieldAsKey) {
  MakeStream(3);
  const std::string path =
      TemporaryFile("one  alpha\ntwo beta\n\nthree alpha\n");
  ASSERT_EQ(Run({"put", "s", "--lines", path, "--key-field", "2"}),
            kExitPartial);
  EXPECT_THAT(err_,
              HasSubstr("line 3: --key-field is 2, but the line has 0 fields"));
  EXPECT_THAT(err_, HasSubstr("trireme: 1 of 4 lines failed\n"));
  EXPECT_THAT(out_, HasSubstr("3 records (29 B) written"));
  std::string alpha;
  for (const v1::Record& record : fake_.records("s")) {
    if (record.partition_key() == "alpha") alpha += record.data() + ";";
  }
  EXPECT_EQ(alpha, "one  alpha;three alpha;");
}

TEST_F(CliTest, AKeyThatIsNotUtf8IsNotSentAndItsLineIsNamed) {
  ASSERT_EQ(Run({"stream", "create", "s", "--wait"}), kExitOk);
  EXPECT_EQ(Run({"put", "s", "--lines", "-", "--key-field", "1"},
                "k 1\nk\xff 2\nk 3\n"),
            kExitPartial);
  EXPECT_THAT(err_, HasSubstr("line 2: the partition key is not UTF-8: field 1 "
                              "is 'k\\xff'; convert the file"));
  EXPECT_EQ(fake_.records("s").size(), 2u);
  // Data may be any bytes.
  EXPECT_EQ(Run({"put", "s", "--lines", "-", "--key", "k"}, "\xff\n"), kExitOk);
}

TEST_F(CliTest, LinesComeFromStandardInputToo) {
  MakeStream(1);
  ASSERT_EQ(Run({"put", "s", "--lines", "-", "--output", "json"}, "a\n\nb"),
            kExitOk)
      << err_;
  EXPECT_EQ(Json::parse(out_)["Written"], 3);
  std::string keys;
  for (const v1::Record& record : fake_.records("s")) {
    keys += record.partition_key();
  }
  EXPECT_THAT(std::vector<char>(keys.begin(), keys.end()),
              ::testing::UnorderedElementsAre('a', '-', 'b'));
}

TEST_F(CliTest, LinesAreReadAsWindowsAndSpreadsheetsSaveThem) {
  MakeStream(1);
  // Each saves the lines "id\tname", "1\tJosé" and "2\t", and is named by who
  // saves them so.
  const std::string utf16 =
      "i\0d\0\t\0n\0a\0m\0e\0\r\0\n\0"
      "1\0\t\0J\0o\0s\0\xE9\0\r\0\n\0"
      "2\0\t\0\r\0\n\0"s;
  std::string big_endian = utf16;
  for (size_t i = 0; i < utf16.size(); i += 2) {
    std::swap(big_endian[i], big_endian[i + 1]);
  }
  const std::vector<std::pair<std::string, std::string>> files = {
      {"Unix", "id\tname\n1\tJos\u00e9\n2\t\n"},
      {"Notepad", "\uFEFFid\tname\r\n1\tJos\u00e9\r\n2\t"},
      {"Excel, CSV UTF-8", "\uFEFFid\tname\r\n1\tJos\u00e9\r\n2\t\r\n"},
      {"Excel, Macintosh", "id\tname\r1\tJos\u00e9\r2\t\r"},
      {"Excel, Unicode text", "\xFF\xFE" + utf16},
      {"UTF-16, big-endian", "\xFE\xFF" + big_endian},
      {"an editor", "id\tname\n1\tJos\u00e9\n2\t\n\n\n"}};
  size_t seen = 0;
  for (const auto& [who, content] : files) {
    const std::string path = TemporaryFile(content);
    ASSERT_EQ(Run({"put", "s", "--lines", path, "--key-field", "1"}), kExitOk)
        << who << ": " << err_;
    std::vector<std::string> data;
    for (const v1::Record& record : fake_.records("s")) {
      data.push_back(record.data());
    }
    data.erase(data.begin(), data.begin() + static_cast<ptrdiff_t>(seen));
    seen += data.size();
    EXPECT_THAT(data, ElementsAre("id\tname", "1\tJos\u00e9", "2\t")) << who;
  }
  EXPECT_THAT(err_, HasSubstr("skipped 2 blank lines at the end\n"));
}

TEST_F(CliTest, ZeroBytesFailAndAnOldCodePageIsWrittenAsItIs) {
  MakeStream(1);
  for (const char* option : {"--lines", "--csv", "--json"}) {
    EXPECT_NE(Run({"put", "s", option, "-", "--key", "k"}, "1\0\n\0002\0\n\0"s),
              kExitOk);
    EXPECT_THAT(err_, HasSubstr("has a zero byte at byte 2")) << option;
  }
  ASSERT_EQ(Run({"put", "s", "--lines", "-"}, "Jos\xE9;12\n"), kExitOk) << err_;
  ASSERT_EQ(fake_.records("s").size(), 1u);
  EXPECT_EQ(fake_.records("s")[0].data(), "Jos\xE9;12");
  EXPECT_EQ(fake_.records("s")[0].partition_key(), "Jos\uFFFD;12");
}

TEST_F(CliTest, WhatIsNoTextIsNotCutIntoLines) {
  MakeStream(1);
  EXPECT_EQ(Run({"put", "s", "--lines", "-"}, "\x1F\x8B\x08 a\nb\n"),
            kExitFailed);
  EXPECT_THAT(
      err_, HasSubstr("line 1: the input is compressed data (gzip), not text; "
                      "decompress it first; the rest of it was not read\n"));
  EXPECT_TRUE(fake_.records("s").empty());
  // Half of a character, as when a download broke off.
  const std::string cut =
      "\xFF\xFE"
      "a\0\n\0b\0\n"s;
  EXPECT_EQ(Run({"put", "s", "--lines", "-"}, cut), kExitPartial);
  EXPECT_THAT(
      err_,
      HasSubstr(
          "line 2: the input is not valid UTF-16LE: it ends in the middle of"));
  EXPECT_EQ(fake_.records("s").size(), 1u);
}

TEST_F(CliTest, AllLinesFailingIsNotPartial) {
  EXPECT_EQ(Run({"put", "no", "--lines", "-"}, "a\n"), kExitNotFound);
  EXPECT_EQ(Run({"put", "no", "--lines", "/no/such/file"}), kExitUsage);
}

TEST_F(CliTest, LinesThatAreNoRecordsAreNoMatterOfTheCommandLine) {
  MakeStream(1);
  std::string lines;
  for (int i = 0; i < 8; ++i) lines += "a\n";
  EXPECT_EQ(Run({"put", "s", "--lines", "-", "--key-field", "2"}, lines),
            kExitFailed);
  EXPECT_THAT(
      err_, HasSubstr("line 5: --key-field is 2, but the line has 1 field\n"));
  EXPECT_THAT(err_, HasSubstr("further failures are counted but not shown"));
  EXPECT_THAT(err_, Not(HasSubstr("line 6")));
  EXPECT_THAT(err_, HasSubstr("8 of 8 lines failed"));
}

TEST_F(CliTest, LinesEndWhenTheStreamIsGone) {
  MakeStream(1);
  std::string lines;
  for (int i = 0; i < 1'000'000; ++i) lines += "a\n";
  bool read_all = false;
  EventfulInput input(
      lines,
      [&] {
        fake_.FailNext("PutRecordsStream request",
                       TypedError(grpc::StatusCode::NOT_FOUND,
                                  "ResourceNotFoundException", "it is gone"),
                       1 << 20);
      },
      [&] { read_all = true; });
  EXPECT_EQ(RunOn(input, {"put", "s", "--lines", "-"}), kExitNotFound);
  EXPECT_FALSE(read_all);
}

TEST_F(CliTest, TheFirstRecordIsSentBeforeMoreInputArrives) {
  for (const char* input_option : {"--lines", "--csv"}) {
    trireme::testing::FakeTrireme node;
    ASSERT_EQ(RunAnywhere({"--endpoint", node.address(), "stream", "create",
                           "s", "--wait"}),
              kExitOk);
    EventfulInput input(
        input_option == "--csv"s ? "id\n1\n" : "{\"id\": 1}\n", [] {},
        [&] { EXPECT_TRUE(node.AwaitCall("PutRecordsStream request")); });
    EXPECT_EQ(RunReading(input, {"--endpoint", node.address(), "put", "s",
                                 input_option, "-"}),
              kExitOk);
  }
}

TEST_F(CliTest, UnknownOutcomesOfLinesAreReportedAtMostOnce) {
  MakeStream(1);
  fake_.BreakPutStreamAt(0, /*written=*/true);
  EXPECT_EQ(Run({"put", "s", "--lines", "-", "--key", "k", "--delivery",
                 "at-most-once"},
                "a\n"),
            kExitUnavailable);
  EXPECT_THAT(err_, HasSubstr("OutcomeUnknown"));
  EXPECT_EQ(fake_.records("s").size(), 1u);
}

TEST_F(CliTest, LinesAreWrittenExactlyOnce) {
  MakeStream(1);
  fake_.BreakPutStreamAt(0, /*written=*/true);
  EXPECT_EQ(Run({"put", "s", "--lines", "-", "--key", "k"}, "a\nb\n"), kExitOk)
      << err_;
  EXPECT_EQ(fake_.records("s").size(), 2u);
  fake_.BreakPutStreamAt(0, /*written=*/true);
  EXPECT_EQ(Run({"put", "s", "--lines", "-", "--key", "k", "--delivery",
                 "at-least-once"},
                "c\n"),
            kExitOk)
      << err_;
  EXPECT_EQ(fake_.records("s").size(), 4u);
}

TEST_F(CliTest, LinesThatCtrlCKeptFromBeingSentAreNotFailures) {
  MakeStream(1);
  EventfulInput input(
      "a\nb\n", [&] { fake_.Shutdown(); }, [&] { interrupt_.Cancel(); });
  EXPECT_EQ(RunOn(input, {"put", "s", "--lines", "-", "--output", "json"}),
            kExitInterrupted);
  EXPECT_THAT(err_, HasSubstr("trireme: interrupted\n"));
  Json counts = Json::parse(out_);
  EXPECT_EQ(counts["NotSent"], 2);
  EXPECT_EQ(counts["Unknown"], 0);
  EXPECT_EQ(counts["Failed"], 0);
}

TEST_F(CliTest, LinesThatCtrlCLeftUnansweredMayBeWritten) {
  MakeStream(1);
  EventfulInput input(
      "a\n",
      [&] {
        fake_.FailNext("PutRecordsStream request",
                       grpc::Status(grpc::StatusCode::UNAVAILABLE, "broken"),
                       1 << 20);
      },
      [&] {
        EXPECT_TRUE(fake_.AwaitCall("PutRecordsStream request"));
        interrupt_.Cancel();
      });
  EXPECT_EQ(RunOn(input, {"put", "s", "--lines", "-"}), kExitInterrupted);
  EXPECT_THAT(out_, HasSubstr("; 0 failed, 1 unknown\n"));
}

TEST_F(CliTest, EveryRecordOfAPutGetsTheHeaders) {
  MakeStream(1);
  ASSERT_EQ(
      Run({"put", "--header", "a=1=2,3", "--header", "a=", "s"}, "x\ny\n"),
      kExitOk)
      << err_;
  ASSERT_EQ(Run({"put", "s", "--key", "k", "--data", "z", "--header", "a=1=2,3",
                 "--header", "a="}),
            kExitOk);
  ASSERT_EQ(fake_.records("s").size(), 3U);
  for (const v1::Record& record : fake_.records("s")) {
    ASSERT_EQ(record.headers_size(), 2);
    EXPECT_EQ(record.headers(0).value(), "1=2,3");
    EXPECT_EQ(record.headers(1).name(), "a");
    EXPECT_EQ(record.headers(1).value(), "");
  }
  EXPECT_EQ(Run({"put", "s", "--header", "a"}, "x\n"), kExitUsage);
  EXPECT_THAT(err_, HasSubstr("must be NAME=VALUE"));
  EXPECT_EQ(Run({"put", "s", "--header", "=v"}, "x\n"), kExitUsage);
  EXPECT_THAT(err_, HasSubstr("1 to 256"));
}

TEST_F(CliTest, PutCompressesUnlessItIsToldNotTo) {
  MakeStream(1);
  const std::string line(9'000, 'x');
  ASSERT_EQ(Run({"put", "s", "--no-compress"}, line), kExitOk);
  EXPECT_EQ(fake_.compressed_batches(), 0);
  ASSERT_EQ(Run({"put", "s"}, line), kExitOk);
  ASSERT_EQ(Run({"put", "s", "--compress"}, line), kExitOk);
  EXPECT_EQ(fake_.compressed_batches(), 2);
  EXPECT_EQ(fake_.records("s").at(2).data(), line);
}

}  // namespace
}  // namespace trireme::cli
