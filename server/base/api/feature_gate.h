// FeatureGate says whether every node can handle a feature. What an older node
// could not read must wait until then (docs/operate/upgrading.md).
//
// Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_BASE_API_FEATURE_GATE_H_
#define TRIREME_SERVER_BASE_API_FEATURE_GATE_H_

#include <cstdint>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "replication/replicas.h"
#include "server/base/api/cluster_members.h"
#include "server/base/encryption/master_keys.h"
#include "storage/catalog/catalog.h"

namespace trireme {

class FeatureGate {
 public:
  // All pointers must outlive it.
  FeatureGate(const ClusterMembers* members, const Catalog* catalog,
              Replicas* replicas)
      : members_(members), catalog_(catalog), replicas_(replicas) {}

  // ResourceInUse names a node that cannot `do_what`, "release producers", or
  // has not said yet what it runs. `level` is the format level that brought it.
  // Levels up to kFormatLevelFloor need no check.
  absl::Status Check(absl::string_view do_what, uint32_t level) const;
  absl::Status CheckStoresHeaders() const {
    return Check("store the headers of records", kHeadersFormatLevel);
  }
  // Whether this node knows the version of every node.
  bool HaveAllReported() const;
  // Whether every node has reported this key as its current master key.
  bool AllUseMasterKey(absl::string_view id) const;
  // ResourceInUse names a running node that has another current master key.
  absl::Status CheckNoOtherMasterKey(absl::string_view id) const;
  // kKmsNotFound unless this node has a master key, and every running node uses
  // one of `own`, which are this node's.
  absl::Status CheckCanEncrypt(const MasterKeys& own) const;
  // Whether the cluster has recorded this format level for good.
  bool HasReached(uint32_t level) const {
    return catalog_->format_level() >= level;
  }

 private:
  // Set at construction.
  const ClusterMembers* const members_;
  const Catalog* const catalog_;
  Replicas* const replicas_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_API_FEATURE_GATE_H_
