// Help, suggestions, completion and the version.
#include <gmock/gmock.h>

#include <string>
#include <vector>

#include "tests/unit/client/cli/cli_fixture.h"

namespace trireme::cli {
namespace {

class CommandLineTest : public CliTest {
 protected:
  std::string UsageError(std::vector<std::string> words) {
    EXPECT_EQ(RunAnywhere(std::move(words)), kExitUsage);
    return err_;
  }

  std::string Complete(std::vector<std::string> words) {
    words.insert(words.begin(), "__complete");
    EXPECT_EQ(RunAnywhere(std::move(words)), kExitOk);
    EXPECT_EQ(err_, "");
    return out_;
  }
};

TEST_F(CommandLineTest, SuggestsTheCommandThatWasMeant) {
  EXPECT_EQ(
      UsageError({"steram", "list"}),
      "trireme: unknown command `steram`; did you mean `trireme stream`?\n"
      "  hint: see `trireme --help`\n");
  EXPECT_EQ(UsageError({"stream", "craete", "s", "--shards", "2"}),
            "trireme: unknown command `craete`; did you mean `trireme stream "
            "create`?\n"
            "  hint: see `trireme stream --help`\n");
}

TEST_F(CommandLineTest, SuggestsTheOptionThatWasMeant) {
  EXPECT_EQ(UsageError({"stream", "create", "s", "--shrads", "2"}),
            "trireme: unknown option `--shrads`; did you mean `--shards`?\n"
            "  hint: see `trireme stream create --help`\n");
  EXPECT_THAT(UsageError({"--endpont=a:1", "stream", "list"}),
              ::testing::HasSubstr("`--endpont`; did you mean `--endpoint`?"));
  // The required option is missing only because of the typing error.
  EXPECT_THAT(UsageError({"queue", "create", "q", "--strem", "s"}),
              ::testing::HasSubstr("did you mean `--stream`?"));
  EXPECT_THAT(UsageError({"stream", "list", "--frobnicate"}),
              ::testing::HasSubstr("unknown option `--frobnicate`\n"));
  EXPECT_THAT(UsageError({"stream", "list", "s"}),
              ::testing::HasSubstr("unexpected argument `s`\n"));
}

TEST_F(CommandLineTest, CompletesCommandsOptionsAndChoices) {
  EXPECT_EQ(Complete({"str"}), "stream\n");
  EXPECT_EQ(Complete({"--timeout", "1s", "stream", "cr"}), "create\n");
  EXPECT_EQ(Complete({"access", "en"}), "enable\n");
  EXPECT_EQ(Complete({"stream", "create", "s", "--sh"}), "--shards\n");
  EXPECT_EQ(Complete({"stream", "list", "--out"}), "--output\n");
  EXPECT_EQ(Complete({"stream", "list", "--output", ""}), "json\ntable\n");
  EXPECT_EQ(Complete({"completion", ""}), "bash\nfish\nzsh\n");
  EXPECT_EQ(Complete({"consume", "s", "--", "cat", "--"}), "");
}

TEST_F(CommandLineTest, CompletesTheStreamsOfTheClusterOnTheLine) {
  MakeStream();
  EXPECT_EQ(Complete({"--endpoint", fake_.address(), "tail", ""}), "s\n");
  EXPECT_EQ(Complete({"--endpoint=" + fake_.address(), "stream", "delete", ""}),
            "s\n");
  EXPECT_EQ(Complete({"--endpoint", fake_.address(), "stream", "create", ""}),
            "");
  EXPECT_EQ(Complete({"--endpoint", fake_.address(), "tail", "s", ""}), "");
  EXPECT_EQ(Complete({"--endpoint", "nowhere", "tail", ""}), "");
}

TEST_F(CommandLineTest, HelpIsAlsoACommand) {
  ASSERT_EQ(RunAnywhere({"stream", "create", "--help"}), kExitOk);
  const std::string help = out_;
  EXPECT_EQ(RunAnywhere({"help", "stream", "create"}), kExitOk);
  EXPECT_EQ(out_, help);
}

TEST_F(CommandLineTest, LsListsToo) {
  MakeStream();
  EXPECT_EQ(Run({"shard", "ls", "s"}), kExitOk);
  EXPECT_THAT(out_, ::testing::HasSubstr("shardId-000000000001"));
}

TEST_F(CommandLineTest, VersionNeedsNoCluster) {
  ASSERT_EQ(RunAnywhere({"--version"}), kExitOk);
  const std::string version = out_;
  EXPECT_EQ(RunAnywhere({"--endpoint", "nowhere", "version"}), kExitOk);
  EXPECT_EQ(out_, "trireme " + version);
}

}  // namespace
}  // namespace trireme::cli
