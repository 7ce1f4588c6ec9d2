// Another machine takes a node's place, and nodes are drained before they go.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "tests/cluster/cluster_test.h"
#include "tests/free_ports.h"

namespace trireme {
namespace {

using ::testing::HasSubstr;

class ReplaceTest : public ClusterTest {
 protected:
  int Replace(const std::string& node, const std::string& address) {
    const std::string output = cluster_.folder() + "/replace.log";
    const int code =
        RunTrireme({"--endpoint", cluster_.addresses()[0], "cluster", "replace",
                    node, "--address", address},
                   output);
    told_ = ReadFileText(output);
    return code;
  }

  int Drain(std::vector<std::string> arguments) {
    const std::string output = cluster_.folder() + "/drain.log";
    std::vector<std::string> command = {"--endpoint", cluster_.addresses()[1],
                                        "cluster", "drain"};
    command.insert(command.end(), arguments.begin(), arguments.end());
    const int code = RunTrireme(std::move(command), output);
    told_ = ReadFileText(output);
    return code;
  }
  int GroupsLedBy(uint32_t node_id) {
    const auto status = cluster_.ClientOf(1)->GetClusterStatus();
    if (!status.ok()) return -1;
    return static_cast<int>(std::count_if(
        status->groups().begin(), status->groups().end(),
        [node_id](const auto& group) { return group.leader() == node_id; }));
  }

  // The node listens for its peers there when it starts again.
  void Move(int node, const std::string& address) {
    const std::string path = cluster_.config_path(node);
    WriteFileText(path, absl::StrReplaceAll(
                            ReadFileText(path),
                            {{"peer_listen: " + cluster_.peer_address(node),
                              "peer_listen: " + address}}));
  }

  std::string told_;
};

TEST_F(ReplaceTest, TheOthersFindItWithoutARestart) {
  Load load(cluster_, options_, &history_);
  ExpectProgress("the start");
  const std::string address = absl::StrCat("127.0.0.1:", FreePort());
  EXPECT_NE(Replace("2", address), 0);
  EXPECT_THAT(told_, HasSubstr("cannot replace node 2: it is still running"));
  EXPECT_NE(Replace("7", address), 0);
  EXPECT_THAT(
      told_,
      HasSubstr("node 7 does not exist; the cluster has the nodes 1, 2, 3"));
  EXPECT_NE(Replace("2", cluster_.peer_address(2)), 0);
  EXPECT_THAT(told_, HasSubstr("is already the peer address of node 3"));

  cluster_.Kill(1);
  cluster_.Wipe(1);
  Move(1, address);
  cluster_.Start(1);
  EXPECT_NE(Replace("2", "nowhere"), 0);
  EXPECT_THAT(told_, HasSubstr("nowhere"));
  // The others notice within a second that it is gone.
  const absl::Time deadline = absl::Now() + kLiveness;
  while (Replace("2", address) != 0 && absl::Now() < deadline) {
  }
  ASSERT_OK(cluster_.WaitReady(kLiveness));
  ExpectProgress("a machine was replaced");

  // Their configurations still name the old address.
  for (const int node : {0, 2}) {
    cluster_.Kill(node);
    cluster_.Start(node);
    ASSERT_OK(cluster_.WaitReady(kLiveness));
  }
  CheckAll(&load);
}

TEST_F(ReplaceTest, ANodeThatLacksTheNewAddressLearnsItFromItsPeers) {
  Load load(cluster_, options_, &history_);
  ExpectProgress("the start");
  const std::string address = absl::StrCat("127.0.0.1:", FreePort());
  cluster_.Kill(1);
  Move(1, address);
  cluster_.Start(1);
  const absl::Time deadline = absl::Now() + kLiveness;
  while (Replace("2", address) != 0 && absl::Now() < deadline) {
  }
  ASSERT_OK(cluster_.WaitReady(kLiveness));

  // Only the moved node can send the meta group to the node with the new disk.
  for (const char* node : {"1", "3"}) ASSERT_EQ(Drain({node}), 0) << told_;
  cluster_.Kill(0);
  cluster_.Wipe(0);
  cluster_.Start(0);
  ASSERT_OK(cluster_.WaitReady(kLiveness));
  CheckAll(&load);
}

TEST_F(ReplaceTest, AMachineIsToldOfOneNodeOnly) {
  Load load(cluster_, options_, &history_);
  ExpectProgress("the start");
  cluster_.Kill(1);
  cluster_.Wipe(1);
  const std::string text = ReadFileText(cluster_.config_path(1));
  const std::string joins =
      absl::StrCat(text.substr(0, text.find("peers:")),
                   "join: ", cluster_.peer_address(2), "\n");
  const std::string newcomer =
      absl::StrReplaceAll(joins, {{"node: 2", "node: 4"}});
  WriteFileText(cluster_.config_path(1), newcomer);
  cluster_.Start(1);
  EXPECT_TRUE(AwaitLogged(1, "is waiting to join the cluster"));
  // Where it is and how many groups there are is known of old nodes alone.
  const std::vector<std::pair<std::string, std::string>> known = {
      {"zone: zone-2\n", ""}, {"groups: 8\n", ""}};
  cluster_.Kill(1);
  cluster_.Wipe(1);
  WriteFileText(cluster_.config_path(1), absl::StrReplaceAll(newcomer, known));
  cluster_.Start(1);
  EXPECT_TRUE(AwaitLogged(1, "to join as a new node, set `zone`"));

  cluster_.Kill(1);
  cluster_.Wipe(1);
  WriteFileText(cluster_.config_path(1), absl::StrReplaceAll(joins, known));
  cluster_.Start(1);
  ASSERT_OK(cluster_.WaitReady(kLiveness));
  ExpectProgress("a machine has joined");
  // It knows the others by now, also when the one that it is told of is away.
  cluster_.Kill(2);
  cluster_.Kill(1);
  cluster_.Start(1);
  ASSERT_OK(cluster_.WaitReady(kLiveness));
  ExpectProgress("who was asked is away");
  cluster_.Start(2);
  ASSERT_OK(cluster_.WaitReady(kLiveness));
  CheckAll(&load);
}

TEST_F(ReplaceTest, ADrainedNodeLeadsNothingUntilThatIsTakenBack) {
  Load load(cluster_, options_, &history_);
  ExpectProgress("the start");
  ASSERT_EQ(Drain({"1"}), 0) << told_;
  EXPECT_THAT(told_, HasSubstr("is drained and safe to stop"));
  EXPECT_EQ(GroupsLedBy(1), 0);
  // What it is told is kept.
  cluster_.Kill(0);
  cluster_.Start(0);
  ASSERT_OK(cluster_.WaitReady(kLiveness));
  ASSERT_EQ(Drain({"1"}), 0) << told_;
  ExpectProgress("a node was drained");

  // It must not go while another one is away.
  cluster_.Kill(2);
  EXPECT_NE(Drain({"2", "--timeout", "3s"}), 0);
  EXPECT_THAT(told_, HasSubstr("is not safe to stop yet"));
  cluster_.Start(2);
  ASSERT_OK(cluster_.WaitReady(kLiveness));
  for (const char* node : {"1", "2"}) {
    ASSERT_EQ(Drain({node, "--undo"}), 0) << told_;
  }
  const absl::Time deadline = absl::Now() + kLiveness;
  while (GroupsLedBy(1) == 0 && absl::Now() < deadline) {
  }
  EXPECT_GT(GroupsLedBy(1), 0);
  CheckAll(&load);
}

}  // namespace
}  // namespace trireme
