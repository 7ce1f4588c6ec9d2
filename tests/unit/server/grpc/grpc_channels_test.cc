#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "server/delivery/channels/kept_channels.h"
#include "tests/unit/server/grpc/grpc_command_fixture.h"

namespace trireme {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::SizeIs;

namespace fs = std::filesystem;

// `trireme channel` against a real server, whose time passes when told.
class GrpcChannelsTest : public GrpcCommandTest {
 protected:
  GrpcChannelsTest() : GrpcCommandTest(WithBuckets()) {
    fs::create_directories(Folder() + "/orders");
    CreateStream("s", 1);
    node_.broker.kept_channels().Start();
  }
  ~GrpcChannelsTest() override {
    node_.broker.kept_channels().Stop();
    fs::remove_all(Folder());
  }

  static std::string Folder() {
    return absl::StrCat(::testing::TempDir(), "/grpc_channels_test.", getpid());
  }
  static BrokerOptions WithBuckets() {
    BrokerOptions options = TestNode::Options();
    options.channels = {Folder(), Folder() + "/programs"};
    return options;
  }

  nlohmann::json Channels() {
    EXPECT_EQ(Run({"--output", "json", "channel", "list"}), cli::kExitOk)
        << err_;
    return nlohmann::json::parse(out_)["Channels"];
  }
  // Channels work in real time, but measure ages on the test's clock.
  template <typename Condition>
  void AwaitLook(Condition condition) {
    while (!condition()) {
      node_.clock.Advance(absl::Milliseconds(100));
      node_.timers.RunDue();
      Channels();
    }
  }
  void AwaitStatus(const std::string& status) {
    AwaitLook([&] { return Channels()[0]["ChannelStatus"] == status; });
  }
};

TEST_F(GrpcChannelsTest, AChannelDeliversUntilItIsDeleted) {
  ASSERT_EQ(Run({"channel", "create", "lake", "--stream", "s", "--bucket",
                 "orders", "--records", "text", "--freshness", "1",
                 "--key-template", "all/!{yyyy}!{extension}"}),
            cli::kExitOk)
      << err_;
  AwaitStatus("ACTIVE");
  MustPut("a record");
  const std::string folder = Folder() + "/orders/all";
  AwaitLook([&] { return fs::exists(folder) && !fs::is_empty(folder); });

  ASSERT_EQ(Run({"channel", "update", "lake", "--freshness", "900"}),
            cli::kExitOk)
      << err_;
  AwaitStatus("ACTIVE");
  const nlohmann::json lake = Channels()[0];
  EXPECT_EQ(lake["FreshnessInSeconds"], 900);
  EXPECT_EQ(lake["RecordFormat"], "STRING");
  ASSERT_EQ(Run({"channel", "describe", std::string(lake["ChannelARN"])}),
            cli::kExitOk);
  EXPECT_THAT(out_, HasSubstr("orders"));
  ASSERT_EQ(Run({"channel", "delete", "lake"}), cli::kExitOk) << err_;
  AwaitLook([&] { return Channels().empty(); });
  EXPECT_TRUE(fs::exists(folder));
}

// What a transformer takes is delivered, though it fails on a record between.
TEST_F(GrpcChannelsTest, ARecordThatATransformerFailsOnIsRefusedAlone) {
  const fs::path program = Folder() + "/programs/picky";
  fs::create_directories(program.parent_path());
  std::ofstream(program) << R"(#!/bin/sh
records=$(cat)
case "$records" in *poison*) exit 3;; esac
printf '%s\n' "$records"
)";
  fs::permissions(program, fs::perms::owner_all);
  ASSERT_EQ(Run({"channel", "create", "lake", "--stream", "s", "--bucket",
                 "orders", "--records", "text", "--freshness", "1",
                 "--transformer", "picky", "--key-template", "all/a"}),
            cli::kExitOk)
      << err_;
  AwaitStatus("ACTIVE");
  for (const char* record : {"1", "2", "poison", "4", "5"}) MustPut(record);
  const auto lines_below = [](const std::string& folder) {
    std::multiset<std::string> lines;
    if (!fs::exists(folder)) return lines;
    for (const auto& entry : fs::recursive_directory_iterator(folder)) {
      if (!entry.is_regular_file() ||
          entry.path().filename().string()[0] == '.')
        continue;
      std::ifstream file(entry.path());
      for (std::string line; std::getline(file, line);) lines.insert(line);
    }
    return lines;
  };
  const std::string bucket = Folder() + "/orders/";
  AwaitLook([&] { return lines_below(bucket + "all").size() == 4; });
  EXPECT_THAT(lines_below(bucket + "all"), ElementsAre("1", "2", "4", "5"));
  const auto refused = lines_below(bucket + "kinesis-channel-errors");
  ASSERT_THAT(refused, SizeIs(1));
  const auto error = nlohmann::json::parse(*refused.begin());
  EXPECT_EQ(error["errorMessage"], "program picky: it ended with exit code 3");
  EXPECT_EQ(error["data"], "cG9pc29u");
}

TEST_F(GrpcChannelsTest, WhatItCannotBeIsRefusedByName) {
  const auto refused = [&](std::vector<std::string> settings) {
    settings.insert(settings.begin(),
                    {"channel", "create", "lake", "--stream", "s"});
    EXPECT_NE(Run(std::move(settings)), cli::kExitOk);
    return err_;
  };
  EXPECT_THAT(refused({"--bucket", "../up"}), HasSubstr("bucket is '../up'"));
  EXPECT_THAT(refused({"--bucket", "lake", "--key-template", "../!{yyyy}"}),
              HasSubstr("invalid path segment '..'"));
  EXPECT_THAT(
      refused({"--bucket", "lake", "--freshness", "901"}),
      HasSubstr("(DataFreshnessInSeconds) is 901; it must be 1 to 900"));
  EXPECT_THAT(
      refused({"--bucket", "lake", "--transformer", "sh"}),
      HasSubstr("programs/sh does not exist or is not an executable file"));
  EXPECT_THAT(refused({"--bucket", "lake", "--parquet", "--records", "text"}),
              HasSubstr("a Parquet channel requires JSON records"));
  EXPECT_TRUE(Channels().empty());
}

}  // namespace
}  // namespace trireme
