#include "server/daemon/join.h"

#include <map>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "proto/common/text/quantity.h"
#include "storage/base/logging.h"

namespace trireme {
namespace {

// What only the configuration can say of one that nobody knows.
absl::Status CheckNewNode(const NodeConfig& config) {
  if (config.zone.empty()) {
    return absl::FailedPreconditionError(
        absl::StrCat("the cluster has no node ", config.node.value(),
                     "; to join as a new node, set `zone`"));
  }
  // Others cannot reach "any address".
  if (!absl::StartsWith(config.peer_advertise, "0.0.0.0:") &&
      !absl::StartsWith(config.peer_advertise, "[::]:")) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(
      absl::StrCat("cannot join the cluster: other nodes cannot connect to ",
                   config.peer_advertise,
                   "; set `peer_advertise` to an address at which they can "
                   "reach this node"));
}

// Takes this node's place among those that the answering one knows. False: it
// has none yet.
absl::StatusOr<bool> TakePlace(Identity answer, const NodeConfig& config,
                               Identity* identity) {
  const auto refuse = [&](const auto&... why) {
    return absl::FailedPreconditionError(absl::StrCat(
        "node ", answer.node.value(), " at ", config.join, why...));
  };
  if (answer.cluster != config.cluster) {
    return refuse(" belongs to cluster '", answer.cluster,
                  "', but the configuration says '", config.cluster, "'");
  }
  if (answer.peers.empty())
    return refuse(" runs release 0.1; upgrade the cluster first");
  if (config.node == answer.node)
    return refuse(
        " has the same ID as this node; change `node`, or set `join` to "
        "another node");
  std::map<NodeId, KnownPeer> nodes = answer.peers;
  nodes[answer.node] = {answer.zone, config.join, answer.cell,
                        answer.incarnation};
  const auto place = nodes.find(config.node);
  if (!answer.why_not.empty()) return absl::UnavailableError(answer.why_not);
  if (config.groups != 0 && config.groups + 1 != answer.group_count) {
    return refuse(" belongs to a cluster that was created with ",
                  Quantity(answer.group_count - 1, "replication group"),
                  ", but the configuration says ", config.groups,
                  "; remove `groups`");
  }
  identity->group_count = answer.group_count;
  if (place == nodes.end()) {
    absl::Status complete = CheckNewNode(config);
    if (!complete.ok()) return complete;
    return false;
  }
  const KnownPeer self = place->second;
  if (!config.zone.empty() && self.zone != config.zone) {
    return refuse(" reports that node ", config.node.value(), " is in zone ",
                  self.zone, ", but the configuration says ", config.zone,
                  "; a node cannot change its zone");
  }
  identity->zone = self.zone;
  nodes.erase(place);
  identity->peers = std::move(nodes);
  for (auto& [node, peer] : identity->peers) peer.newest_incarnation = 0;
  if (self.cell == 0) return true;
  identity->cell = self.cell;
  identity->founders = std::move(answer.founders);
  identity->rejoined = self.incarnation != identity->incarnation;
  AdoptCluster(answer, identity);
  identity->formed = true;
  return true;
}

}  // namespace

absl::StatusOr<bool> FindPeers(
    absl::FunctionRef<absl::StatusOr<Identity>(const Identity& self)> ask,
    absl::FunctionRef<bool()> pause, Identity* identity, NodeConfig* config) {
  const std::string known = identity->peers.empty() ? "" : identity->zone;
  if (!known.empty() && !config->zone.empty() && known != config->zone) {
    return absl::FailedPreconditionError(
        absl::StrCat("node ", config->node.value(), " is in zone ", known,
                     ", but the configuration says ", config->zone,
                     "; a node cannot change its zone"));
  }
  if (!config->zone.empty()) identity->zone = config->zone;
  identity->address = config->peer_advertise;
  std::string told;
  const auto tell = [&told](const std::string& what) {
    if (std::exchange(told, what) != what) LogWarning(what);
  };
  while (identity->peers.empty()) {
    absl::StatusOr<Identity> answer = ask(*identity);
    if (answer.ok()) {
      absl::StatusOr<bool> taken =
          TakePlace(*std::move(answer), *config, identity);
      if (absl::IsUnavailable(taken.status())) {
        tell(absl::StrCat("cannot join yet: ", taken.status().message()));
        if (pause()) return false;
        continue;
      }
      if (!taken.ok()) return taken;
      if (*taken) break;
      tell(absl::StrCat(
          "node ", config->node.value(),
          " is waiting to join the cluster, which needs three new nodes, one "
          "per zone; they are added by `trireme cluster add-cell`, or after 30 "
          "seconds if `auto_cells` is on"));
    } else {
      const absl::string_view why = answer.status().message();
      tell(absl::StrCat(
          "cannot reach the cluster at ", config->join, ": ",
          why.empty() ? "that is not the peer port of a node" : why));
    }
    if (pause()) return false;
  }
  for (const auto& [node, peer] : identity->peers) {
    if (peer.cell == identity->cell)
      config->peers.push_back({node, peer.zone, peer.address});
  }
  config->zone = identity->zone;
  return true;
}

void TellPeers(const NodeConfig& config, Identity* identity) {
  identity->zone = config.zone;
  for (const PeerConfig& peer : config.peers) {
    KnownPeer& known = identity->peers[peer.node];
    known.zone = peer.zone;
    known.address = peer.address;
  }
}

}  // namespace trireme
