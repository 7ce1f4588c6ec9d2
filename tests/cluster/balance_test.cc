// Shards go on in other groups while records are written, read and pushed: no
// record is lost or written twice, and nobody who uses the stream notices.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "tests/cluster/cluster_test.h"

namespace trireme {
namespace {

using ::testing::HasSubstr;

constexpr int kDataGroups = 8;

class BalanceTest : public ClusterTest {
 protected:
  int Balance(std::vector<std::string> arguments) {
    const std::string output = cluster_.folder() + "/balance.log";
    std::vector<std::string> command = {
        "--endpoint",
        absl::StrCat(cluster_.addresses()[0], ",", cluster_.addresses()[1]),
        "cluster", "balance"};
    command.insert(command.end(), arguments.begin(), arguments.end());
    const int code = RunTrireme(std::move(command), output);
    told_ = ReadFileText(output);
    return code;
  }
  // Every shard, `by` groups further.
  int MoveAll(int by) {
    std::vector<std::string> arguments;
    for (int shard = 0; shard < options_.shards; ++shard) {
      arguments.push_back("--move");
      arguments.push_back(absl::StrCat(options_.stream, ":", shard, ":",
                                       (shard + by) % kDataGroups + 1));
    }
    return Balance(std::move(arguments));
  }

  std::string told_;
};

TEST_F(BalanceTest, NobodyNoticesThatShardsMove) {
  PushedReader pushed(cluster_.addresses(), options_.stream);
  Load load(cluster_, options_, &history_);
  ExpectProgress("the start");
  const absl::Time began = absl::Now();
  for (int round = 1; round <= 5; ++round) {
    ASSERT_EQ(MoveAll(round), 0) << told_;
    EXPECT_THAT(told_, HasSubstr("8 shards moved"));
    ExpectProgress("shards moved");
  }
  std::printf("  longest gap between records of a shard: %.0f ms\n",
              absl::ToDoubleMilliseconds(history_.LongestGap(began)));
  EXPECT_EQ(Balance({"--move", "load:0:9"}), 2);
  EXPECT_THAT(told_, HasSubstr("cannot move a shard to replication group 9"));
  CheckAll(&load);
  const auto events = pushed.Take(CountOf(stored_), kLiveness);
  ASSERT_OK(events.status());
  EXPECT_EQ(CountOf(*events), CountOf(stored_));
  ASSERT_OK(history_.Check(*events));
}

TEST_F(BalanceTest, ShardsArriveThoughNodesDie) {
  Load load(cluster_, options_, &history_);
  ExpectProgress("the start");
  for (int node = 0; node < ClusterProcess::kNodes; ++node) {
    const absl::StatusOr<int> leader = cluster_.LeaderOf(0, 0);
    ASSERT_OK(leader.status());
    std::thread mover([&] { MoveAll(node + 1); });
    cluster_.Kill(*leader);
    mover.join();  // Whatever it was told: what has begun is done.
    ExpectProgress("a node died while shards moved");
    cluster_.Start(*leader);
    ASSERT_OK(cluster_.WaitReady());
  }
  CheckAll(&load);
}

}  // namespace
}  // namespace trireme
