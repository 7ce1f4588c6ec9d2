// Nodes that are known by name and come back with another address, as
// containers do.
#include <cstdlib>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "tests/cluster/cluster_test.h"

namespace trireme {
namespace {

// Nodes see a file of names that is the test's, and no server of names.
constexpr char kWithOwnNames[] =
    "mount --bind \"$0/hosts\" /etc/hosts && "
    "mount --bind \"$0/resolv.conf\" /etc/resolv.conf && exec \"$@\"";

class MovedNodesTest : public ClusterTest {
 protected:
  void SetUp() override {
    // NOLINTNEXTLINE(bugprone-command-processor): the command is a constant.
    if (std::system("unshare --mount mount --bind /etc/hosts /etc/hosts") != 0)
      GTEST_SKIP() << "mount namespaces need root";
    for (int node = 0; node < ClusterProcess::kNodes; ++node) {
      hosts_[node] = absl::StrCat("127.0.1.", node + 1);
      ports_[node] = PortOf(cluster_.peer_address(node));
      texts_[node] = ReadFileText(cluster_.config_path(node));
      for (int peer = 0; peer < ClusterProcess::kNodes; ++peer) {
        const std::string address = cluster_.peer_address(peer);
        absl::StrReplaceAll({{absl::StrCat("'", address, "'"),
                              absl::StrCat(NameOf(peer), PortOf(address))}},
                            &texts_[node]);
      }
    }
    WriteFileText(cluster_.folder() + "/resolv.conf", "nameserver 127.0.0.1\n");
    for (int node = 0; node < ClusterProcess::kNodes; ++node) Settle(node);
    cluster_.RunBy({"/usr/bin/unshare", "--mount", "/bin/sh", "-c",
                    kWithOwnNames, cluster_.folder()});
    ClusterTest::SetUp();
  }

  static std::string NameOf(int node) {
    return absl::StrCat("node-", node + 1, ".test");
  }
  static std::string PortOf(const std::string& address) {
    return address.substr(address.rfind(':'));
  }

  // The node's address is what hosts_ says.
  void Settle(int node) {
    const std::string address = absl::StrCat("127.0.0.1", ports_[node]);
    WriteFileText(
        cluster_.config_path(node),
        absl::StrReplaceAll(
            texts_[node],
            {{absl::StrCat("peer_listen: ", address),
              absl::StrCat("peer_listen: ", hosts_[node], ports_[node])}}));
    std::string names = "127.0.0.1 localhost\n";
    for (int each = 0; each < ClusterProcess::kNodes; ++each) {
      absl::StrAppend(&names, hosts_[each], " ", NameOf(each), "\n");
    }
    WriteFileText(cluster_.folder() + "/hosts", names);
  }

  std::string hosts_[ClusterProcess::kNodes];
  std::string ports_[ClusterProcess::kNodes];  // ":7421"
  std::string texts_[ClusterProcess::kNodes];
};

TEST_F(MovedNodesTest, AreFoundAtTheirNewAddresses) {
  Load load(cluster_, options_, &history_);
  ExpectProgress("the start");
  for (int node = 0; node < ClusterProcess::kNodes; ++node) {
    cluster_.Kill(node);
    hosts_[node] = absl::StrCat("127.0.2.", node + 1);
    Settle(node);
    cluster_.Start(node);
    ASSERT_OK(cluster_.WaitReady(kLiveness));
    ExpectProgress("a node came back elsewhere");
  }
  CheckAll(&load);
}

}  // namespace
}  // namespace trireme
