#include "server/base/config/flags.h"

#include <filesystem>
#include <fstream>
#include <string>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/unit/server/base/config/scratch_home.h"

namespace trireme {
namespace {

std::variant<DaemonFlags, int> Parse(std::vector<const char*> arguments) {
  arguments.insert(arguments.begin(), "triremed");
  return ParseFlags(static_cast<int>(arguments.size()), arguments.data(), "1");
}

TEST(FlagsTest, ADevClusterHasARegionAndAnAccount) {
  const auto parsed =
      Parse({"--dev", "--region", "eu-central-1", "--account", "123456789012"});
  ASSERT_TRUE(std::holds_alternative<DaemonFlags>(parsed));
  EXPECT_EQ(std::get<DaemonFlags>(parsed).region, "eu-central-1");
  EXPECT_EQ(std::get<DaemonFlags>(parsed).account, "123456789012");
}

TEST(FlagsTest, WhatIsNoRegionOrAccountIsRefused) {
  for (const char* const region : {"", "EU", "eu:1"}) {
    EXPECT_EQ(std::get<int>(Parse({"--dev", "--region", region})), 2) << region;
  }
  for (const char* const account : {"", "1", "12345678901x"}) {
    EXPECT_EQ(std::get<int>(Parse({"--dev", "--account", account})), 2)
        << account;
  }
  // Of one node the configuration says it.
  EXPECT_EQ(std::get<int>(Parse({"--config", "/dev/null", "--region", "eu"})),
            2);
}

TEST(FlagsTest, ADevClusterHasMemoryForThreeNodes) {
  EXPECT_GE(std::get<DaemonFlags>(Parse({"--dev"})).memory, 1536ULL << 20);
  EXPECT_EQ(std::get<DaemonFlags>(Parse({"--dev", "--memory", "2GiB"})).memory,
            2ULL << 30);
  for (const char* const memory : {"", "much", "1GiB", "0%"})
    EXPECT_EQ(std::get<int>(Parse({"--dev", "--memory", memory})), 2) << memory;
}

TEST(FlagsTest, EveryPathHasItsTildeExpanded) {
  const ScratchHome home;
  const std::string file = home.path() + "/file";
  const std::string directory = home.path() + "/dir";
  std::ofstream(file) << "text";
  std::filesystem::create_directory(directory);
  const auto dev = std::get<DaemonFlags>(
      Parse({"--dev", "--data-dir=~/dir", "--access-keys=~/file",
             "--channels=~/dir", "--transformers=~/dir"}));
  EXPECT_EQ(dev.data_dir, directory);
  EXPECT_EQ(dev.access_keys, file);
  EXPECT_EQ(dev.channels, directory);
  EXPECT_EQ(dev.transformers, directory);
  const auto drill = std::get<DaemonFlags>(
      Parse({"--config=~/file", "--restore=~/dir", "--drill=~/dir"}));
  EXPECT_EQ(drill.config, file);
  EXPECT_EQ(drill.restore, directory);
  EXPECT_EQ(drill.drill, directory);
  const auto salvage =
      std::get<DaemonFlags>(Parse({"--config=~/file", "--salvage=~/dir"}));
  EXPECT_EQ(salvage.salvage, directory);
}

TEST(FlagsTest, AnExistingTildeDirectoryStaysInUse) {
  const ScratchHome home;
  std::filesystem::create_directories("~/data");
  const auto flags =
      std::get<DaemonFlags>(Parse({"--dev", "--data-dir=~/data"}));
  EXPECT_EQ(flags.data_dir, "~/data");
  EXPECT_EQ(flags.warnings.size(), 1u);
}

TEST(FlagsTest, APathThatCannotBeExpandedIsAUsageError) {
  const ScratchHome home;
  for (const char* const flag : {"--data-dir=$HOME/data", "--data-dir=~"}) {
    EXPECT_EQ(std::get<int>(Parse({"--dev", flag})), 2) << flag;
  }
}

TEST(FlagsTest, CheckConfigWithoutConfigShowsTheWholeCommand) {
  const auto error_of = [](std::vector<const char*> arguments) {
    ::testing::internal::CaptureStderr();
    EXPECT_EQ(std::get<int>(Parse(std::move(arguments))), 2);
    return ::testing::internal::GetCapturedStderr();
  };
  using ::testing::HasSubstr;
  const std::string command = "`triremed --config a.yaml --check-config`";
  EXPECT_THAT(error_of({"--check-config", "a.yaml"}), HasSubstr(command));
  EXPECT_THAT(error_of({"--check-config=a.yaml"}), HasSubstr(command));
  EXPECT_THAT(error_of({"--check-config"}),
              HasSubstr("`triremed --config FILE --check-config`"));
}

TEST(FlagsTest, CheckConfigNeedsAConfigurationAndNoOtherAction) {
  const char* const config = "--config=/dev/null";
  EXPECT_TRUE(
      std::get<DaemonFlags>(Parse({config, "--check-config"})).check_config);
  EXPECT_EQ(std::get<int>(Parse({"--dev", "--check-config"})), 2);
  for (const char* const action : {"--restore=a", "--salvage=a"}) {
    EXPECT_EQ(std::get<int>(Parse({config, "--check-config", action})), 2)
        << action;
  }
}

}  // namespace
}  // namespace trireme
