#include "server/daemon/kept_nodes.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "server/cluster/node_operations.h"
#include "storage/base/logging.h"
#include "storage/catalog/account_settings.h"
#include "storage/catalog/cell_commands.h"
#include "trireme/internal/command.pb.h"

namespace trireme {

void KeptNodes::Attach(Node* node) {
  node_ = node;
  MeetJoined();
  Look();
}

void KeptNodes::OnApplied(const CommittedEntry& entry,
                          const ApplyResult& result) {
  if (entry.group != kMetaGroup) return;
  if (result.command != nullptr && ChangesCells(*result.command)) MeetJoined();
  Look();
}

void KeptNodes::OnStateReplaced(GroupId group) {
  if (group != kMetaGroup) return;
  MeetJoined();
  Look();
}

void KeptNodes::MeetJoined() {
  uint32_t cell = 0;
  for (const AddedGroups& added :
       node_->state().catalog().account().added_groups) {
    if (added.joined.empty()) continue;
    ++cell;
    if (!HasNodes(added.state)) {
      Part(added, cell);
      continue;
    }
    for (const auto& [id, joined] : added.joined) {
      if (id == self_) continue;
      if (peers_->Of(id).empty()) {
        peers_->Set(id, joined.peer_address);
        LogInfo(absl::StrCat("node ", id.value(), " in ", joined.zone,
                             " joined the cluster in cell ", cell + 1));
      }
      formation_->Know(
          id, {joined.zone, peers_->Of(id), cell, added.founders.at(id)});
    }
  }
}

void KeptNodes::Part(const AddedGroups& removed, uint32_t cell) {
  for (const auto& [id, joined] : removed.joined) {
    if (id == self_) retirement_->Begin("its cell was removed");
    if (id != self_) formation_->Forget(id);
    if (!peers_->Remove(id)) continue;
    LogInfo(absl::StrCat("node ", id.value(),
                         " left the cluster, because cell ", cell + 1,
                         " was removed"));
  }
}

void KeptNodes::Look() {
  const ItemTableSet& tables = node_->state().tables();
  const uint64_t changes = tables.changes();
  if (std::exchange(seen_, changes) == changes) return;
  bool is_drained = false;
  for (const auto& [id, kept] : ReadKeptNodes(tables, node_->cluster_id())) {
    if (id == self_) is_drained = kept.is_drained;
    peers_->Move({id, kept.peer_address, kept.version});
  }
  if (std::exchange(is_drained_, is_drained) == is_drained) return;
  node_->loop().SetDrained(is_drained);
  LogInfo(is_drained
              ? "this node is drained and will lead no replication groups"
              : "this node is no longer drained and can lead replication "
                "groups again");
}

}  // namespace trireme
