#include "server/daemon/join.h"

#include <map>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "storage/base/logging.h"

namespace trireme {
namespace {

// What only the configuration can say of one that nobody knows.
absl::Status CheckNewNode(const NodeConfig& config) {
  if (config.zone.empty()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the cluster has no node ", config.node.value(),
        ": to come to it as a new one, `zone` must say where this one is"));
  }
  // Others cannot reach "any address".
  if (!absl::StartsWith(config.peer_advertise, "0.0.0.0:") &&
      !absl::StartsWith(config.peer_advertise, "[::]:")) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrCat(
      "`peer_listen` is ", config.peer_advertise,
      ": to come to a cluster as a new node, `peer_advertise` must "
      "say where the others reach this one"));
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
    return refuse(" is of cluster '", answer.cluster,
                  "'; the configuration says '", config.cluster, "'");
  }
  if (answer.peers.empty()) {
    return refuse(
        " runs a release that does not say where the others are: name them "
        "with `peers`");
  }
  if (config.node == answer.node)
    return refuse(" is node ", config.node.value(), " itself");
  std::map<NodeId, KnownPeer> nodes = answer.peers;
  nodes[answer.node] = {answer.zone, config.join, answer.cell,
                        answer.incarnation};
  const auto place = nodes.find(config.node);
  if (!answer.why_not.empty()) return absl::UnavailableError(answer.why_not);
  if (config.groups != 0 && config.groups + 1 != answer.group_count) {
    return refuse(" is of a cluster that was formed with ",
                  answer.group_count - 1, " groups; the configuration says ",
                  config.groups, ": leave `groups` out");
  }
  identity->group_count = answer.group_count;
  if (place == nodes.end()) {
    const absl::Status complete = CheckNewNode(config);
    if (!complete.ok()) return complete;
    return false;
  }
  const KnownPeer self = place->second;
  if (!config.zone.empty() && self.zone != config.zone) {
    return refuse(" has node ", config.node.value(), " in ", self.zone,
                  "; the configuration says ", config.zone);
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
        absl::StrCat("node ", config->node.value(), " is in ", known,
                     "; the configuration says ", config->zone));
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
        tell(absl::StrCat("waiting: ", taken.status().message()));
        if (pause()) return false;
        continue;
      }
      if (!taken.ok()) return taken;
      if (*taken) break;
      tell(absl::StrCat(
          "node ", config->node.value(),
          " waits to be taken into the cluster, as it is once three wait, one "
          "a zone: half a minute later, or by `trireme cluster add-cell`"));
    } else {
      const absl::string_view why = answer.status().message();
      tell(
          absl::StrCat("nobody answers at ", config->join, ": ",
                       why.empty() ? "it is no `peer_listen` of a node" : why));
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
