#include "replication/formation.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace trireme {
namespace {

// Disks that were filled from a backup are alike. Only an empty one may come to
// a cluster that exists.
absl::Status CheckBackups(const Identity& ours, const Identity& theirs) {
  if (ours.backup == theirs.backup || (theirs.formed && ours.backup.empty())) {
    return absl::OkStatus();
  }
  // The other nodes may have newer records than any backup.
  if (theirs.formed) {
    return absl::FailedPreconditionError(absl::StrCat(
        "this node was restored from backup ", ours.backup, ", but node ",
        theirs.node.value(),
        " already belongs to a cluster with other data; to rejoin that "
        "cluster, empty only this node's data directory, and start it without "
        "--restore"));
  }
  const auto name = [](const Identity& identity) {
    return identity.backup.empty() ? "no backup" : "backup " + identity.backup;
  };
  return absl::FailedPreconditionError(
      absl::StrCat("node ", theirs.node.value(), " was restored from ",
                   name(theirs), ", but this node from ", name(ours),
                   "; restore all three from the same run (to restore a node "
                   "again, empty its data directory first)"));
}

absl::Status CheckFits(const Identity& ours, const Identity& theirs) {
  if (theirs.cluster == ours.cluster &&
      theirs.group_count == ours.group_count) {
    if (!theirs.formed || theirs.founders.contains(ours.node))
      return CheckBackups(ours, theirs);
    const auto id = [](std::string* out, const auto& founder) {
      absl::StrAppend(out, founder.first.value());
    };
    return absl::FailedPreconditionError(
        absl::StrCat("node ", theirs.node.value(), " belongs to cluster '",
                     theirs.cluster, "', which was created by the nodes ",
                     absl::StrJoin(theirs.founders, ", ", id),
                     ", but this is node ", ours.node.value(),
                     "; correct `node`, or use `join` to add a new node"));
  }
  // The key `groups` does not count the meta group.
  return absl::FailedPreconditionError(absl::StrCat(
      "node ", theirs.node.value(), " belongs to cluster '", theirs.cluster,
      "' with ", int64_t{theirs.group_count} - 1,
      " groups, but this node to cluster '", ours.cluster, "' with ",
      int64_t{ours.group_count} - 1,
      " groups; `cluster` and `groups` must be the same on all nodes"));
}

}  // namespace

Formation::Formation(Identity identity, std::vector<NodeId> nodes)
    : nodes_(std::move(nodes)), identity_(std::move(identity)) {}

Identity Formation::Describe() const {
  absl::MutexLock lock(&mu_);
  return identity_;
}

void Formation::SetIncarnation(uint64_t incarnation) {
  absl::MutexLock lock(&mu_);
  identity_.incarnation = incarnation;
}

void Formation::Know(NodeId node, KnownPeer peer) {
  absl::MutexLock lock(&mu_);
  if (node != identity_.node) identity_.peers[node] = std::move(peer);
}

void Formation::Forget(NodeId node) {
  absl::MutexLock lock(&mu_);
  identity_.peers.erase(node);
  gone_.insert(node);
}

bool Formation::IsGone(NodeId node) const {
  absl::MutexLock lock(&mu_);
  return gone_.contains(node);
}

absl::StatusOr<bool> Formation::Round(
    absl::FunctionRef<absl::StatusOr<Identity>(NodeId)> ask) {
  const Identity ours = Describe();
  if (ours.formed) return true;
  std::map<NodeId, uint64_t> round = {{ours.node, ours.incarnation}};
  std::optional<Identity> formed_peer;
  for (const NodeId node : nodes_) {
    if (node == ours.node) continue;
    const absl::StatusOr<Identity> theirs = ask(node);
    if (!theirs.ok()) continue;  // Not up yet.
    if (absl::Status status = CheckFits(ours, *theirs); !status.ok()) {
      return status;
    }
    round[node] = theirs->incarnation;
    if (theirs->formed) formed_peer = *theirs;
  }
  const bool complete = round.size() == nodes_.size();
  const bool agreed = complete && round == last_round_;
  last_round_ = complete ? round : std::map<NodeId, uint64_t>();
  if (!formed_peer.has_value() && !agreed) return false;

  absl::MutexLock lock(&mu_);
  identity_.founders = formed_peer ? formed_peer->founders : round;
  const auto founder = identity_.founders.find(ours.node);
  identity_.rejoined = founder == identity_.founders.end() ||
                       founder->second != ours.incarnation;
  if (formed_peer.has_value()) AdoptCluster(*formed_peer, &identity_);
  identity_.formed = true;
  return true;
}

}  // namespace trireme
