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
#include "replication/replicas.h"
#include "replication/transport.h"
#include "server/base/api/request_context.h"
#include "server/base/api/task.h"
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
  // All pointers must outlive it.
  struct Parts {
    std::string cluster_id;
    const ClusterMembers* members = nullptr;
    const ItemTableSet* kept = nullptr;
    TableOperations* tables = nullptr;
    const Replicas* replicas = nullptr;
    const Transport* transport = nullptr;  // Null: there are no peers.
  };

  explicit NodeOperations(Parts parts) : parts_(std::move(parts)) {}

  std::map<NodeId, KeptNode> Kept() const {
    return ReadKeptNodes(*parts_.kept, parts_.cluster_id);
  }
  // The node's machine is another one now, and is to lead as any other. Errors:
  // kResourceNotFound for no node, kResourceInUse for one that answers, and for
  // another node's address.
  Task<absl::Status> Replace(NodeId node, absl::string_view peer_address,
                             RequestContext context);
  // Errors: kResourceNotFound.
  Task<absl::Status> SetDrained(NodeId node, bool is_drained,
                                RequestContext context);

  // Of this cluster, not of one that it was restored from.
  std::optional<RecordedBackup> LastBackup() const;
  // Errors: kValidation for a name that no run can have.
  Task<absl::Status> RecordBackup(std::string run_name, RequestContext context);

 private:
  absl::Status CheckKnown(NodeId node) const;
  absl::Status CheckGone(NodeId node) const;
  absl::Status CheckFree(absl::string_view peer_address, NodeId node) const;
  // Calls `change` after a read barrier.
  Task<absl::Status> Change(NodeId node,
                            std::function<absl::Status(v1::NodeRow*)> change,
                            RequestContext context);

  const Parts parts_;  // Set at construction.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_CLUSTER_NODE_OPERATIONS_H_
