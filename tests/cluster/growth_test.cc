// Replication groups are added while a cluster serves, and busy shards go
// there; nothing of them is lost when nodes or disks are.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "tests/cluster/cluster_test.h"

namespace trireme {
namespace {

using ::testing::HasSubstr;

class GrowthTest : public ClusterTest {
 protected:
  int Cluster(std::vector<std::string> arguments) {
    const std::string output = cluster_.folder() + "/growth.log";
    std::vector<std::string> command = {"--endpoint", cluster_.addresses()[0],
                                        "cluster"};
    command.insert(command.end(), arguments.begin(), arguments.end());
    const int code = RunTrireme(std::move(command), output);
    told_ = ReadFileText(output);
    return code;
  }
  // Half of the shards; the cluster begins with 8 groups for shards.
  void MoveToNewGroups() {
    ASSERT_EQ(Cluster({"balance", "--move", "load:0:9", "--move", "load:1:10",
                       "--move", "load:2:11", "--move", "load:3:12"}),
              0)
        << told_;
  }

  std::string told_;
};

TEST_F(GrowthTest, AddedGroupsAreAsGoodAsTheFirst) {
  Load load(cluster_, options_, &history_);
  ExpectProgress("the start");
  EXPECT_EQ(Cluster({"add-groups", "300"}), 2);
  ASSERT_EQ(Cluster({"add-groups", "4"}), 0) << told_;
  EXPECT_THAT(told_, HasSubstr("the cluster now has 12 replication groups"));
  cluster_.ExpectMoreGroups(4);
  ASSERT_OK(cluster_.WaitReady());
  MoveToNewGroups();
  ExpectProgress("shards went to new groups");

  for (int node = 0; node < ClusterProcess::kNodes; ++node) cluster_.Kill(node);
  cluster_.StartAll();
  ASSERT_OK(cluster_.WaitReady(kLiveness));
  ExpectProgress("all nodes were killed");

  // Its disk is another one, which has promised nothing.
  cluster_.Kill(1);
  cluster_.Wipe(1);
  ASSERT_TRUE(Await([&] { return Cluster({"status", "--check"}) != 0; }));
  EXPECT_EQ(Cluster({"add-groups", "1"}), 1);
  EXPECT_THAT(told_, HasSubstr("node 2 is unreachable"));
  cluster_.Start(1);
  ASSERT_OK(cluster_.WaitReady(kLiveness));
  ExpectProgress("a disk was lost");
  cluster_.Kill(0);
  ExpectProgress("the new disk counts");
  cluster_.Start(0);
  CheckAll(&load);
  ASSERT_OK(cluster_.CheckReplicas());
}

}  // namespace
}  // namespace trireme
