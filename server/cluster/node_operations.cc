#include "server/cluster/node_operations.h"

#include <cstdint>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/base/validation.h"
#include "trireme/internal/node_rows.pb.h"

namespace trireme {
namespace {

constexpr char kLastBackupKey[] = "last-backup";

absl::Status CheckNoClientAddress(absl::string_view peer_address,
                                  const std::vector<ClusterMember>& members,
                                  const std::vector<KnownNode>& known) {
  // It leaves out the last reports of nodes that were removed.
  const ClusterStatus cluster = SummarizeCluster(NodeId(), members, known);
  for (const NodeStatus& node : cluster.nodes) {
    if (!absl::EqualsIgnoreCase(node.report.client_address, peer_address))
      continue;
    return MakeError(
        ErrorReason::kResourceInUse,
        absl::StrCat(peer_address, " is the client address of node ",
                     node.report.node.value(),
                     "; give a peer address instead, as in `peer_advertise` or "
                     "`peer_listen`"));
  }
  return absl::OkStatus();
}

}  // namespace

std::map<NodeId, KeptNode> ReadKeptNodes(const ItemTableSet& tables,
                                         absl::string_view cluster_id) {
  std::map<NodeId, KeptNode> nodes;
  tables.Read([&](const ItemTables& all) {
    const auto* const table = all.Find(kNodeTable);
    if (table == nullptr) return;
    for (const auto& [key, item] : table->second.items) {
      v1::NodeRow row;
      uint32_t node = 0;
      if (absl::SimpleAtoi(key, &node) && row.ParseFromString(*item.bytes) &&
          row.cluster_id() == cluster_id) {
        nodes[NodeId(node)] = {row.peer_address(), row.drained(), item.version};
      }
    }
  });
  return nodes;
}

absl::Status NodeOperations::CheckKnown(NodeId node) const {
  const std::vector<ClusterMember> members = parts_.members->All();
  if (absl::c_any_of(members, [node](const ClusterMember& member) {
        return member.node == node;
      })) {
    return absl::OkStatus();
  }
  const auto id = [](std::string* out, const ClusterMember& member) {
    absl::StrAppend(out, member.node.value());
  };
  return MakeError(ErrorReason::kResourceNotFound,
                   absl::StrCat("node ", node.value(),
                                " does not exist; the cluster has the nodes ",
                                absl::StrJoin(members, ", ", id)));
}

// By what the nodes see that talk to it all the time, those of its cell: a new
// machine reports to them before it can be called there.
absl::Status NodeOperations::CheckGone(NodeId node) const {
  const std::vector<KnownNode> nodes = parts_.replicas->KnownNodes();
  bool is_heard = false;
  for (const KnownNode& known : nodes) {
    if (known.age > kSilenceMax) continue;
    is_heard = is_heard || known.report.node == node;
    if (HasLost(known.report.node, nodes, node)) return absl::OkStatus();
  }
  if (!is_heard) return absl::OkStatus();
  return MakeError(
      ErrorReason::kResourceInUse,
      absl::StrCat(
          "cannot replace node ", node.value(),
          ": it is still running at its current address; stop it first"));
}

absl::Status NodeOperations::CheckFree(absl::string_view peer_address,
                                       NodeId node) const {
  for (const ClusterMember& member : parts_.members->All()) {
    if (parts_.transport == nullptr || member.node == node ||
        parts_.transport->AddressOf(member.node) != peer_address)
      continue;
    return MakeError(
        ErrorReason::kResourceInUse,
        absl::StrCat(peer_address, " is already the peer address of node ",
                     member.node.value()));
  }
  return CheckNoClientAddress(peer_address, parts_.members->All(),
                              parts_.replicas->KnownNodes());
}

Task<absl::Status> NodeOperations::Replace(NodeId node,
                                           absl::string_view peer_address,
                                           RequestContext context) {
  const std::string address(peer_address);
  const auto change = [&](v1::NodeRow* row) {
    // An earlier call has set it, and its response may have been lost.
    if (row->peer_address() == address) return absl::OkStatus();
    RETURN_IF_ERROR(CheckFree(address, node));
    RETURN_IF_ERROR(CheckGone(node));
    row->set_peer_address(address);
    row->clear_drained();
    return absl::OkStatus();
  };
  co_return co_await Change(node, change, context);
}

Task<absl::Status> NodeOperations::SetDrained(NodeId node, bool is_drained,
                                              RequestContext context) {
  const auto change = [is_drained](v1::NodeRow* row) {
    row->set_drained(is_drained);
    return absl::OkStatus();
  };
  co_return co_await Change(node, change, context);
}

std::optional<RecordedBackup> NodeOperations::LastBackup() const {
  const std::optional<FoundTable> table = parts_.tables->Find(kNodeTable);
  if (!table.has_value()) return std::nullopt;
  const std::optional<StoredItem> item =
      parts_.tables->Get(table->number, kLastBackupKey);
  v1::LastBackupRow row;
  if (!item.has_value() || !row.ParseFromString(*item->bytes) ||
      row.cluster_id() != parts_.cluster_id)
    return std::nullopt;
  return RecordedBackup{row.run_name(),
                        absl::FromUnixMillis(row.finished_ms())};
}

Task<absl::Status> NodeOperations::RecordBackup(std::string run_name,
                                                RequestContext context) {
  CO_RETURN_IF_ERROR(CheckResourceName("runName", run_name));
  v1::LastBackupRow row;
  row.set_cluster_id(parts_.cluster_id);
  row.set_run_name(run_name);
  row.set_finished_ms(absl::ToUnixMillis(parts_.tables->clock()->WallNow()));
  const auto plan = [bytes = row.SerializeAsString()](const FoundTable&) {
    return std::vector<TableWrite>{
        {0, kLastBackupKey, std::nullopt, WriteAction::kPut, bytes}};
  };
  co_return co_await parts_.tables->ChangeOwn(kNodeTable, plan, context);
}

Task<absl::Status> NodeOperations::Change(
    NodeId node, std::function<absl::Status(v1::NodeRow*)> change,
    RequestContext context) {
  const auto plan =
      [&](const FoundTable& table) -> absl::StatusOr<std::vector<TableWrite>> {
    RETURN_IF_ERROR(CheckKnown(node));
    TableWrite write;
    write.key = absl::StrCat(node.value());
    write.version = 0;
    v1::NodeRow row;
    if (const auto item = parts_.tables->Get(table.number, write.key)) {
      write.version = item->version;
      // What an earlier cluster said, before a backup, is void.
      if (!row.ParseFromString(*item->bytes) ||
          row.cluster_id() != parts_.cluster_id) {
        row.Clear();
      }
    }
    row.set_cluster_id(parts_.cluster_id);
    RETURN_IF_ERROR(change(&row));
    write.action = WriteAction::kPut;
    write.item = row.SerializeAsString();
    return std::vector<TableWrite>{std::move(write)};
  };
  co_return co_await parts_.tables->ChangeOwn(kNodeTable, plan, context);
}

}  // namespace trireme
