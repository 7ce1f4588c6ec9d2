// Finds the user at the other end of a TCP connection within this machine.
#ifndef TRIREME_PROTO_COMMON_PROCESSES_PEER_USER_H_
#define TRIREME_PROTO_COMMON_PROCESSES_PEER_USER_H_

#include <sys/types.h>

#include <optional>

namespace trireme {

// `socket` is a connected IPv4 socket. There is no result if the peer is on
// another machine or has closed its socket.
std::optional<uid_t> PeerUser(int socket);

// The same from /proc, which is slower. PeerUser uses it where netlink is not
// available, as under systemd's RestrictAddressFamilies.
std::optional<uid_t> PeerUserFromProc(int socket);

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_PROCESSES_PEER_USER_H_
