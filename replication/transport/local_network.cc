#include "replication/transport/local_network.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <memory>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "storage/base/logging.h"

namespace trireme {
namespace {

// Empty unless it is an IP address.
absl::string_view BytesOfIp(const sockaddr* address) {
  if (address == nullptr) return {};
  if (address->sa_family == AF_INET) {
    const in_addr& ip = reinterpret_cast<const sockaddr_in*>(address)->sin_addr;
    return {reinterpret_cast<const char*>(&ip), sizeof(ip)};
  }
  if (address->sa_family != AF_INET6) return {};
  const in6_addr& ip =
      reinterpret_cast<const sockaddr_in6*>(address)->sin6_addr;
  const absl::string_view bytes(reinterpret_cast<const char*>(&ip), sizeof(ip));
  // A socket that takes both families reports IPv4 peers in this form.
  return IN6_IS_ADDR_V4MAPPED(&ip) ? bytes.substr(sizeof(ip) - sizeof(in_addr))
                                   : bytes;
}

bool IsInSubnetOf(const ifaddrs& interface, absl::string_view peer) {
  const absl::string_view own = BytesOfIp(interface.ifa_addr);
  const absl::string_view mask = BytesOfIp(interface.ifa_netmask);
  if (own.size() != peer.size() || mask.size() != peer.size()) return false;
  for (size_t i = 0; i < peer.size(); ++i) {
    if (((own[i] ^ peer[i]) & mask[i]) != 0) return false;
  }
  return true;
}

void LogRejectedPeer(absl::string_view peer, absl::string_view why) {
  using Steady = std::chrono::steady_clock;
  static std::atomic<Steady::time_point> next = Steady::time_point::min();
  const Steady::time_point now = Steady::now();
  if (now < next.load()) return;
  next = now + std::chrono::minutes(1);
  std::array<char, INET6_ADDRSTRLEN> text = {};
  ::inet_ntop(peer.size() == sizeof(in_addr) ? AF_INET : AF_INET6, peer.data(),
              text.data(), text.size());
  LogWarning(absl::StrCat("rejected a connection from ", text.data(),
                          ", because `local_network_only` is set and ", why));
}

}  // namespace

bool IsFromLocalNetwork(int connection) {
  sockaddr_storage storage = {};
  auto* const address = reinterpret_cast<sockaddr*>(&storage);
  socklen_t bytes = sizeof(storage);
  if (::getpeername(connection, address, &bytes) != 0) return false;
  const absl::string_view peer = BytesOfIp(address);
  if (peer.empty()) return false;
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0) {
    LogRejectedPeer(peer, absl::StrCat("the interfaces cannot be listed: ",
                                       std::strerror(errno)));
    return false;
  }
  const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> owner(first,
                                                           ::freeifaddrs);
  for (const ifaddrs* each = first; each != nullptr; each = each->ifa_next) {
    if (IsInSubnetOf(*each, peer)) return true;
  }
  LogRejectedPeer(peer,
                  "that address is not in a subnet of this node; to serve "
                  "other networks, enable authentication and remove that "
                  "setting");
  return false;
}

}  // namespace trireme
