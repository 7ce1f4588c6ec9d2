#include "server/daemon/address_check.h"

#include <optional>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "server/base/config/address.h"
#include "server/base/config/certificate.h"
#include "server/grpc/tls_credentials.h"
#include "storage/base/logging.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

// The two addresses of the client port or of the peer port.
struct PortAddresses {
  Address listen;
  Address advertised;
  bool is_default = false;  // The node advertises the address it listens on.
  std::string key;          // That has set `advertised`.

  bool HasPort(uint16_t port) const {
    return listen.port == port || advertised.port == port;
  }
};

// `prefix` is that of the keys: "" or "peer_".
absl::StatusOr<PortAddresses> ParsePortAddresses(absl::string_view prefix,
                                                 const std::string& listen,
                                                 const std::string& advertise) {
  PortAddresses port;
  port.is_default = advertise == listen;
  port.key = absl::StrCat(prefix, port.is_default ? "listen" : "advertise");
  ASSIGN_OR_RETURN(port.listen, Address::Parse(listen));
  const absl::StatusOr<Address> advertised = Address::Parse(advertise);
  if (!advertised.ok()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "cannot use `", port.key, "`: ", advertised.status().message()));
  }
  port.advertised = *advertised;
  return port;
}

// Says that the certificate of the section `key` lacks the advertised host.
// Returns an empty string if it has the host, or if there is nothing to
// compare.
absl::StatusOr<std::string> FindUncertifiedHost(
    absl::string_view key, const std::optional<TlsFiles>& files,
    const PortAddresses& port) {
  const std::string& host = port.advertised.host;
  if (!files.has_value() || host == "0.0.0.0" || host == "::") return "";
  ASSIGN_OR_RETURN(const TlsContents contents, ReadTlsFiles(*files));
  const std::vector<std::string> names =
      HostsOfCertificate(contents.certificate);
  const auto matches = [&](const std::string& name) {
    return NamesHost(name, host);
  };
  if (absl::c_any_of(names, matches)) return "";
  return absl::StrCat(
      "the `", key, "` certificate ", files->certificate, " does not name ",
      host, ", the host of `", port.key, "` (it names ",
      names.empty() ? "no hosts" : absl::StrJoin(names, ", "), ")");
}

absl::Status CheckCertifiedHosts(const NodeConfig& config,
                                 const PortAddresses& clients,
                                 const PortAddresses& peers) {
  // Clients may use another name, such as that of a load balancer.
  ASSIGN_OR_RETURN(const std::string for_clients,
                   FindUncertifiedHost("tls", config.tls, clients));
  if (!for_clients.empty()) {
    LogWarning(
        absl::StrCat(for_clients,
                     ", so clients cannot connect to that address; correct "
                     "`advertise`, or add the host to the certificate"));
  }
  ASSIGN_OR_RETURN(const std::string for_peers,
                   FindUncertifiedHost("peer_tls", config.peer_tls, peers));
  if (for_peers.empty()) return absl::OkStatus();
  const std::string message =
      absl::StrCat(for_peers,
                   ", so other nodes cannot connect to that address; correct "
                   "`peer_advertise`, or add the host to the certificate");
  // Without `peer_advertise`, their `peers` may have a name for this address.
  if (!peers.is_default) return absl::InvalidArgumentError(message);
  LogWarning(message);
  return absl::OkStatus();
}

// The nodes of a cluster usually have the same ports.
void WarnOfClientPort(absl::string_view what, const std::string& text,
                      const PortAddresses& clients,
                      const PortAddresses& peers) {
  const absl::StatusOr<Address> address = Address::Parse(text);
  if (!address.ok() || !clients.HasPort(address->port) ||
      peers.HasPort(address->port))
    return;
  LogWarning(absl::StrCat(what, " is ", text, ", but ", address->port,
                          " is this node's client port; it must be the other "
                          "node's peer port, which is ",
                          peers.advertised.port, " on this node"));
}

}  // namespace

absl::Status CheckNodeAddresses(const NodeConfig& config) {
  ASSIGN_OR_RETURN(const PortAddresses clients,
                   ParsePortAddresses("", config.listen, config.advertise));
  ASSIGN_OR_RETURN(
      const PortAddresses peers,
      ParsePortAddresses("peer_", config.peer_listen, config.peer_advertise));
  if (absl::EqualsIgnoreCase(config.advertise, config.peer_advertise)) {
    return absl::InvalidArgumentError(absl::StrCat(
        "`", peers.key, "` and `", clients.key, "` are both ", config.advertise,
        "; peers and clients need different ports"));
  }
  for (const PeerConfig& peer : config.peers) {
    WarnOfClientPort(
        absl::StrCat("the address of node ", peer.node.value(), " in `peers`"),
        peer.address, clients, peers);
  }
  if (!config.join.empty())
    WarnOfClientPort("`join`", config.join, clients, peers);
  return CheckCertifiedHosts(config, clients, peers);
}

}  // namespace trireme
