#include "proto/common/processes/peer_user.h"

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <fstream>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"

namespace trireme {
namespace {

struct ConnectionEnds {
  sockaddr_in ours = {};
  sockaddr_in peer = {};
};

std::optional<ConnectionEnds> EndsOf(int socket) {
  ConnectionEnds ends;
  socklen_t size = sizeof(sockaddr_in);
  if (getsockname(socket, reinterpret_cast<sockaddr*>(&ends.ours), &size) < 0 ||
      getpeername(socket, reinterpret_cast<sockaddr*>(&ends.peer), &size) < 0 ||
      ends.peer.sin_family != AF_INET) {
    return std::nullopt;
  }
  return ends;
}

// Looks up the peer's socket, as sock_diag(7) describes.
std::optional<inet_diag_msg> DescribePeer(const ConnectionEnds& ends) {
  const int netlink =
      socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
  if (netlink < 0) return std::nullopt;
  struct {
    nlmsghdr head;
    inet_diag_req_v2 body;
  } request = {};
  request.head.nlmsg_len = sizeof(request);
  request.head.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  request.head.nlmsg_flags = NLM_F_REQUEST;
  request.body.sdiag_family = AF_INET;
  request.body.sdiag_protocol = IPPROTO_TCP;
  request.body.idiag_states = ~0U;
  inet_diag_sockid& id = request.body.id;
  id.idiag_sport = ends.peer.sin_port;
  id.idiag_dport = ends.ours.sin_port;
  id.idiag_src[0] = ends.peer.sin_addr.s_addr;
  id.idiag_dst[0] = ends.ours.sin_addr.s_addr;
  id.idiag_cookie[0] = id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
  struct {
    nlmsghdr head;
    inet_diag_msg body;
  } response = {};
  // The kernel responds within send. The attributes after the body are cut off.
  const bool found = send(netlink, &request, sizeof(request), 0) > 0 &&
                     recv(netlink, &response, sizeof(response), MSG_DONTWAIT) ==
                         static_cast<ssize_t>(sizeof(response)) &&
                     response.head.nlmsg_type == SOCK_DIAG_BY_FAMILY &&
                     response.body.id.idiag_dport == ends.ours.sin_port;
  close(netlink);
  if (!found) return std::nullopt;
  return response.body;
}

// As /proc/net/tcp shows it. In tcp6, `prefix` maps it to IPv6.
std::string ProcAddress(const std::string& prefix, const sockaddr_in& address) {
  return absl::StrFormat("%s%08X:%04X", prefix, address.sin_addr.s_addr,
                         ntohs(address.sin_port));
}

}  // namespace

std::optional<uid_t> PeerUser(int socket) {
  const std::optional<ConnectionEnds> ends = EndsOf(socket);
  if (!ends.has_value()) return std::nullopt;
  const std::optional<inet_diag_msg> peer = DescribePeer(*ends);
  if (!peer.has_value()) return PeerUserFromProc(socket);
  // A socket that was closed has no inode, and would appear to be root's.
  if (peer->idiag_inode == 0) return std::nullopt;
  return peer->idiag_uid;
}

std::optional<uid_t> PeerUserFromProc(int socket) {
  constexpr size_t kUidColumn = 7;
  constexpr size_t kInodeColumn = 9;
  const std::optional<ConnectionEnds> ends = EndsOf(socket);
  if (!ends.has_value()) return std::nullopt;
  // Java connects to IPv4 addresses with IPv6 sockets.
  for (const bool mapped : {false, true}) {
    const std::string prefix =
        mapped ? absl::StrFormat("%024X", htonl(0xFFFF)) : "";
    const std::string wanted = " " + ProcAddress(prefix, ends->peer) + " " +
                               ProcAddress(prefix, ends->ours) + " ";
    std::ifstream table(mapped ? "/proc/self/net/tcp6" : "/proc/self/net/tcp");
    for (std::string line; std::getline(table, line);) {
      if (!absl::StrContains(line, wanted)) continue;
      const std::vector<absl::string_view> columns =
          absl::StrSplit(line, ' ', absl::SkipEmpty());
      uid_t user = 0;
      if (columns.size() > kInodeColumn && columns[kInodeColumn] != "0" &&
          absl::SimpleAtoi(columns[kUidColumn], &user)) {
        return user;
      }
    }
  }
  return std::nullopt;
}

}  // namespace trireme
