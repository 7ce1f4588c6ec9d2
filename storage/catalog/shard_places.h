// ShardPlaces chooses the replication groups of new shards: always one with
// the fewest shards (docs/internals/design.md#few-groups-many-shards), in a
// cell that serves. Every replica of the meta group chooses by itself, whatever
// its release: what is chosen for a given call must never change.
#ifndef TRIREME_STORAGE_CATALOG_SHARD_PLACES_H_
#define TRIREME_STORAGE_CATALOG_SHARD_PLACES_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "storage/base/ids.h"

namespace trireme {

class ShardPlaces {
 public:
  // `shards_by_group`: how many each group has now; index = group id, the meta
  // group, which gets none, included (Catalog::OpenShardsByGroup). In the same
  // order: `drained` groups get none either, empty: all get some; their
  // `cells`, empty: all are of one.
  explicit ShardPlaces(std::vector<uint32_t> shards_by_group,
                       std::vector<bool> drained = {},
                       std::vector<size_t> cells = {});

  // The data group with the fewest shards, the lowest of equals.
  GroupId Take() { return TakeFrom(serving_, 1); }
  // For the shards of a new stream, in their order. Up to `together` neighbours
  // share a group, fewer if there would not be as many runs as cells. Each run
  // goes to the cell with the fewest shards, so a much emptier one may get all.
  // With 0 or 1 it is Take for each.
  std::vector<GroupId> TakeForStream(uint32_t count, uint32_t together);

  // In all groups, those taken here included.
  uint64_t shard_count() const;

 private:
  using Groups = std::vector<GroupId>;  // Ascending.

  GroupId TakeFrom(const Groups& groups, uint32_t count);
  uint64_t ShardsOf(const Groups& groups) const;

  std::vector<uint32_t> shards_by_group_;
  Groups serving_;
  std::map<size_t, Groups> serving_by_cell_;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_CATALOG_SHARD_PLACES_H_
