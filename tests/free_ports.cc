#include "tests/free_ports.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstddef>
#include <cstdint>
#include <random>
#include <set>
#include <string>

#include "proto/common/check.h"

namespace trireme {
namespace {

bool IsFree(int port) {
  const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  CHECK(fd >= 0, "socket");
  sockaddr_in address = {};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<uint16_t>(port));
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  const bool free =
      bind(fd, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0;
  close(fd);
  return free;
}

// Keeps tests that run concurrently from the port while its server is stopped.
// The name is that of an abstract socket, which is held until this process
// ends.
bool Reserve(int port) {
  const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  CHECK(fd >= 0, "socket");
  const std::string name = "trireme-test-port-" + std::to_string(port);
  sockaddr_un address = {};
  address.sun_family = AF_UNIX;
  name.copy(&address.sun_path[1], name.size());
  const auto size =
      static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + name.size());
  if (bind(fd, reinterpret_cast<sockaddr*>(&address), size) == 0) return true;
  close(fd);
  return false;
}

}  // namespace

std::vector<int> FreePorts(int count) {
  std::random_device random;
  std::uniform_int_distribution<int> below_ephemeral(15'000, 32'000);
  std::set<int> ports;
  while (ports.size() < static_cast<size_t>(count)) {
    const int port = below_ephemeral(random);
    if (Reserve(port) && IsFree(port)) ports.insert(port);
  }
  return {ports.begin(), ports.end()};
}

int FreePort() { return FreePorts(1).front(); }

}  // namespace trireme
