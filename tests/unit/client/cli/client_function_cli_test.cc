#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "tests/unit/client/cli/cli_fixture.h"
#include "tests/unit/proto/common/processes/test_runtime.h"

namespace trireme::cli {
namespace {

class FunctionCliTest : public CliTest {
 protected:
  int Consume(std::vector<std::string> arguments, const std::string& code) {
    arguments.insert(arguments.begin(),
                     {"consume", "s", "--group", "g", "--function"});
    arguments.emplace_back("--");
    for (std::string& word : TestRuntime(code)) {
      arguments.push_back(std::move(word));
    }
    return Run(std::move(arguments));
  }
};

TEST_F(FunctionCliTest, FlagsOverrideAMappingThatWindowsSaved) {
  MakeStream(1);
  for (const char* key : {"a", "skipped", "b", "c"}) {
    ASSERT_EQ(Run({"put", "s", "--key", key, "--data", "x"}), kExitOk);
  }
  std::string utf16 = "\xFF\xFE";
  for (const char c : std::string("{\r\n\"BatchSize\": 50,\r\n") +
                          R"("FilterCriteria": {"Filters": [{"Pattern":
                          "{\"partitionKey\": [\"a\", \"b\", \"c\"]}"}]}})") {
    utf16 += {c, '\0'};
  }
  const std::string mapping = TemporaryFile(utf16);
  const std::string output = mapping + ".keys";
  std::filesystem::remove(output);
  std::thread user([this, last = fake_.records("s").back().sequence_number()] {
    fake_.AwaitCheckpoint(
        "s", "g", "shardId-000000000000",
        [last](const auto& at) { return at.sequence_number() == last; });
    interrupt_.Cancel();
  });
  const int code = Consume({"--mapping", "file://" + mapping, "--batch-size",
                            "1", "--output", "json", "--shared-tmp"},
                           "OUTPUT = '" + output + "'" + R"(
def handle(event):
    keys = [r["kinesis"]["partitionKey"] for r in json.loads(event)["Records"]]
    with open(OUTPUT, "a") as file:
        file.write("".join(keys) + ",")
    return "ignored")");
  user.join();
  ASSERT_EQ(code, kExitOk) << err_;
  std::string keys;
  std::ifstream(output) >> keys;
  EXPECT_EQ(keys, "a,b,c,");
  EXPECT_THAT(err_, ::testing::HasSubstr(
                        R"("ProcessedRecords":3,"FilteredRecords":1,)"));
}

TEST_F(FunctionCliTest, AWorkerThatCannotWorkDoesNotJoinTheGroup) {
  MakeStream(1);
  EXPECT_EQ(Consume({}, "sys.exit(1)"), kExitFailed);
  EXPECT_THAT(err_, ::testing::HasSubstr("cannot start the function 'g'"));
  EXPECT_EQ(Consume({"--mapping", R"({"Enabled": false})"}, ""), kExitOk);
  const std::vector<std::pair<std::vector<std::string>, std::string>> cases = {
      {{"--mapping", R"({"EventSourceArn": "arn:aws:kinesis:r:1:stream/t"})"},
       "EventSourceArn names"},
      {{"--on-failure", "s"}, "it is the stream that the function reads"},
      {{"--on-failure", "arn:aws:sns:r:1:t"}, "SNS destinations are not"},
      {{"--filter", "{"}, "--filter: filters[0]"},
      {{"--metrics-listen", "host"}, "is not PORT or HOST:PORT"},
      {{"--ack", "read"}, "excludes"}};
  for (const auto& [arguments, error] : cases) {
    EXPECT_EQ(Consume(arguments, ""), kExitUsage) << err_;
    EXPECT_THAT(err_, ::testing::HasSubstr(error));
  }
  EXPECT_EQ(fake_.calls("Consume"), 0);
}

}  // namespace
}  // namespace trireme::cli
