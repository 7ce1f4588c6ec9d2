// NodeOperations keeps in a table of the meta group what operators say of the
// nodes (docs/internals/storage-format.md#nodes).
//
// Owned by the Broker; thread-safe; nothing blocks.
#ifndef TRIREME_SERVER_CLUSTER_NODE_OPERATIONS_H_
#define TRIREME_SERVER_CLUSTER_NODE_OPERATIONS_H_

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "replication/replicas.h"
#include "replication/transport.h"
#include "server/cluster/cluster_status.h"
#include "server/streams/tables/table_operations.h"
#include "storage/base/ids.h"
#include "storage/tables/item_table_set.h"
#include "storage/tables/system_tables.h"

namespace trireme {

namespace v1 {
class NodeRow;
}

struct KeptNode {
  std::string peer_address;  // Empty: where the configurations say.
  bool is_drained = false;   // It is to lead nothing.
  LogIndex version = 0;      // The entry that last changed it.
};
// As this node has applied it.
std::map<NodeId, KeptNode> ReadKeptNodes(const ItemTableSet& tables,
                                         absl::string_view cluster_id);

class NodeOperations {
 public:
  using StatusDone = absl::AnyInvocable<void(absl::Status)>;

  // All pointers must outlive it.
  NodeOperations(std::string cluster_id, const ClusterMembers* members,
                 const ItemTableSet* kept, TableOperations* tables,
                 const Replicas* replicas, const Transport* transport)
      : cluster_id_(std::move(cluster_id)),
        members_(members),
        kept_(kept),
        tables_(tables),
        replicas_(replicas),
        transport_(transport) {}

  std::map<NodeId, KeptNode> Kept() const {
    return ReadKeptNodes(*kept_, cluster_id_);
  }
  // The node's machine is another one now, and is to lead as any other. Errors:
  // kResourceNotFound for no node, kResourceInUse for one that answers, and for
  // another node's address.
  void Replace(NodeId node, absl::string_view peer_address,
               absl::Duration timeout, StatusDone done);
  // Errors: kResourceNotFound.
  void SetDrained(NodeId node, bool is_drained, absl::Duration timeout,
                  StatusDone done);

  // Of this cluster, not of one that it was restored from.
  std::optional<RecordedBackup> LastBackup() const;
  // Errors: kValidation for a name that no run can have.
  void RecordBackup(const std::string& run_name, absl::Duration timeout,
                    StatusDone done);

 private:
  absl::Status CheckKnown(NodeId node) const;
  absl::Status CheckGone(NodeId node) const;
  absl::Status CheckFree(absl::string_view peer_address, NodeId node) const;
  // Calls `change` after a read barrier.
  void Change(NodeId node, std::function<absl::Status(v1::NodeRow*)> change,
              absl::Duration timeout, StatusDone done);

  // Set at construction.
  const std::string cluster_id_;
  const ClusterMembers* const members_;
  const ItemTableSet* const kept_;
  TableOperations* const tables_;
  const Replicas* const replicas_;
  const Transport* const transport_;  // Null: there are no peers.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_CLUSTER_NODE_OPERATIONS_H_
