// The nodes that there are at any moment: those that formed the cluster, and
// those that have come since. Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_BASE_API_CLUSTER_MEMBERS_H_
#define TRIREME_SERVER_BASE_API_CLUSTER_MEMBERS_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "storage/base/ids.h"
#include "storage/catalog/catalog.h"

namespace trireme {

struct ClusterMember {
  NodeId node;
  std::string zone;
  uint32_t cell = 1;  // The first.
};

class ClusterMembers {
 public:
  // `catalog` must outlive it.
  ClusterMembers(std::vector<ClusterMember> founders, const Catalog* catalog)
      : founders_(std::move(founders)), catalog_(catalog) {}

  const std::vector<ClusterMember>& founders() const { return founders_; }
  std::vector<ClusterMember> All() const {
    std::vector<ClusterMember> all = founders_;
    uint32_t cell = 1;
    for (const AddedGroups& added : catalog_->account().added_groups) {
      if (!added.joined.empty()) ++cell;
      if (!HasNodes(added.state)) continue;
      for (const auto& [node, joined] : added.joined)
        all.push_back({node, joined.zone, cell});
    }
    return all;
  }

 private:
  // Set at construction.
  const std::vector<ClusterMember> founders_;
  const Catalog* const catalog_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_API_CLUSTER_MEMBERS_H_
