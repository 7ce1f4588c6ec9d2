// Freshness knows when this node last had everything that each replication
// group had acknowledged. It finds that out with a read barrier, so a full or
// hanging disk, a slow link and a lost quorum all show in the same way
// (docs/internals/replication.md#stale-replicas).
//
// Owned by the GroupLoop; thread-safe. Times are monotonic. Nothing survives a
// crash.
#ifndef TRIREME_REPLICATION_FRESHNESS_H_
#define TRIREME_REPLICATION_FRESHNESS_H_

#include <array>
#include <atomic>
#include <cstdint>
#include <optional>

#include "absl/time/time.h"
#include "replication/inbox.h"
#include "storage/base/ids.h"

namespace trireme {

class Freshness {
 public:
  void Confirm(GroupId group, absl::Duration as_of);
  // A barrier that confirms the group when it passes. Nothing if too many are
  // waiting, because an applier that hangs does not time them out.
  std::optional<PendingBarrier> Probe(GroupId group, absl::Duration now);
  // Infinite before the first confirmation.
  absl::Duration StalenessOf(GroupId group, absl::Duration now) const;

  // For a replica that was taken over from another cell. The reports of its
  // peers have confirmed its group, and say nothing about the replica itself.
  void RequireProbe(GroupId group) {
    groups_[group.value()].needs_probe = true;
  }
  bool NeedsProbe(GroupId group) const {
    return groups_[group.value()].needs_probe;
  }

 private:
  static constexpr int64_t kNever = INT64_MIN;

  struct Group {
    std::atomic<int64_t> confirmed_us = kNever;
    std::atomic<int> probes = 0;
    std::atomic<bool> needs_probe = false;
  };

  std::array<Group, kGroupCountMax> groups_;
};

}  // namespace trireme

#endif  // TRIREME_REPLICATION_FRESHNESS_H_
