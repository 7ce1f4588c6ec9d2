// What operators do, against three real processes: the commands that the
// compose file shows, and a status that tells of a dead node at once.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "tests/cluster/cluster_test.h"

namespace trireme {
namespace {

using ::testing::HasSubstr;

class OperatorTest : public ClusterTest {
 protected:
  // What `trireme ARGUMENTS...` ends with when node 0 is asked.
  int Run(std::vector<std::string> arguments) {
    arguments.insert(arguments.begin(),
                     {"--endpoint", cluster_.addresses()[0]});
    const std::string path = cluster_.folder() + "/trireme.log";
    const int code = RunTrireme(std::move(arguments), path);
    told_ = ReadFileText(path);
    return code;
  }

  std::string told_;
};

// The words after "trireme" of each command in the file's first comment.
std::vector<std::vector<std::string>> ShownCommands(const std::string& file) {
  std::vector<std::vector<std::string>> commands;
  std::string pending;
  for (absl::string_view line : absl::StrSplit(file, '\n')) {
    if (!absl::ConsumePrefix(&line, "#   ")) continue;
    line = line.substr(0, line.find(" #"));
    const bool goes_on = absl::ConsumeSuffix(&line, "\\");
    absl::StrAppend(&pending, line, " ");
    if (goes_on) continue;
    const size_t at = pending.find("trireme ");
    if (at != std::string::npos) {
      commands.push_back(
          absl::StrSplit(pending.substr(at + 8), ' ', absl::SkipEmpty()));
    }
    pending.clear();
  }
  return commands;
}

TEST_F(OperatorTest, TheCommandsOfTheComposeFileRun) {
  const auto commands = ShownCommands(ReadFileText(COMPOSE_PATH));
  ASSERT_GE(commands.size(), 2u);
  for (const std::vector<std::string>& command : commands) {
    EXPECT_EQ(Run(command), 0) << told_;
  }
}

TEST_F(OperatorTest, ADeadNodeIsToldBeforeItsReportIsMissed) {
  // A new cluster still moves leaderships to their preferred nodes.
  EXPECT_TRUE(Await([this] {
    return Run({"cluster", "status", "--check"}) == 0;
  })) << told_;
  cluster_.Kill(2);
  EXPECT_EQ(Run({"cluster", "status", "--check"}), 1) << told_;
  EXPECT_THAT(told_, HasSubstr("problem: node 3 in "));
  EXPECT_THAT(told_, HasSubstr("UNREACHABLE"));
  // The health check of the others' containers.
  EXPECT_TRUE(Await([this] {
    return Run({"cluster", "status", "--check", "--self"}) == 0;
  })) << told_;
  cluster_.Start(2);
  EXPECT_EQ(Run({"cluster", "status", "--wait"}), 0) << told_;
}

}  // namespace
}  // namespace trireme
