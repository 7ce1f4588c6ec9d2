// Processes that may open few files, as a service's limit allows, and callers
// that want them all.
#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "tests/cluster/cluster_test.h"

namespace trireme {
namespace {

// Connections on which nothing is ever said.
class IdleConnections {
 public:
  ~IdleConnections() {
    for (const int socket : sockets_) ::close(socket);
  }

  void Open(const std::string& address, int count) {
    const std::vector<std::string> parts = absl::StrSplit(address, ':');
    sockaddr_in to = {};
    to.sin_family = AF_INET;
    int port = 0;
    ASSERT_TRUE(absl::SimpleAtoi(parts[1], &port));
    to.sin_port = htons(static_cast<uint16_t>(port));
    ASSERT_EQ(::inet_pton(AF_INET, parts[0].c_str(), &to.sin_addr), 1);
    for (int i = 0; i < count; ++i) {
      sockets_.push_back(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
      ASSERT_GE(sockets_.back(), 0);
      // A node that has enough may refuse.
      static_cast<void>(::connect(
          sockets_.back(), reinterpret_cast<const sockaddr*>(&to), sizeof(to)));
    }
  }

 private:
  std::vector<int> sockets_;
};

class FewFilesTest : public ClusterTest {
 protected:
  FewFilesTest() {
    cluster_.RunBy({"/usr/bin/prlimit", "--nofile=1024:1024"});
    // So that the logs need new files soon. With a sanitizer, reading that
    // much back can exhaust the machine's memory.
    options_.data_bytes = ScaledDown(50'000);
    rlimit ours = {};
    getrlimit(RLIMIT_NOFILE, &ours);
    ours.rlim_cur = ours.rlim_max;
    setrlimit(RLIMIT_NOFILE, &ours);
  }
};

TEST_F(FewFilesTest, CallersLeaveStorageTheFilesItNeeds) {
  constexpr int kClients = 1'000;
  constexpr int kPeers = 300;
  constexpr size_t kSegmentsFull = 200;  // On each of 8 shards: 80 MB.
  Load load(cluster_, options_, &history_);
  ExpectProgress("the start");
  {
    IdleConnections idle;
    for (int node = 0; node < ClusterProcess::kNodes; ++node) {
      idle.Open(cluster_.address(node), kClients);
      idle.Open(cluster_.peer_address(node), kPeers);
    }
    ExpectProgress("thousands of connections", kSegmentsFull);
    EXPECT_TRUE(cluster_.Ended().empty());
    for (int node = 0; node < ClusterProcess::kNodes; ++node) {
      EXPECT_TRUE(AwaitLogged(node, "are refused")) << node;
    }
  }
  // New callers find room again.
  CheckAll(&load);
}

}  // namespace
}  // namespace trireme
