// TierMarker decides which store is the cluster's tier. It creates the marker
// in the first store, and records it in the meta group, after which no node
// takes another store for the tier
// (docs/internals/storage-format.md#the-marker).
//
// Owned by a Tiering, and used by its thread.
#ifndef TRIREME_SERVER_TIER_TIER_MARKER_H_
#define TRIREME_SERVER_TIER_TIER_MARKER_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "replication/replicas.h"
#include "server/tier/group_calls.h"
#include "server/tier/tier_claim.h"
#include "storage/base/monotonic_event.h"
#include "storage/state/state_machine.h"
#include "storage/tier/tier_store.h"

namespace trireme {

// FailedPrecondition if the store lacks the newest objects that `state` knows
// of, unless it replaces a lost one. It also checks the marker.
absl::Status CheckTierLocation(const StateMachine& state, TierStore* store);

class TierMarker {
 public:
  // All must outlive it.
  TierMarker(const StateMachine* state, Replicas* replicas,
             MonotonicEvent* stop, TierStore* store, TierClaim* claim)
      : state_(state),
        replicas_(replicas),
        groups_(replicas, stop),
        store_(store),
        claim_(claim) {}

  // As TierStore::ReadMarker, but it creates the marker if the cluster has
  // never had a tier. Until it has succeeded once, it also checks the location.
  absl::StatusOr<std::string> Read();
  // Call it with a marker that all reachable nodes have read. Objects may be
  // uploaded and deleted only after it has succeeded.
  absl::Status Record(const std::string& marker);

 private:
  std::string recorded() const {
    return state_->tier_options().recorded_marker();
  }
  absl::Status CreateIfFirst();
  absl::Status CatchUpWithLocalGroups() const;
  bool AnyNodeHasObjects() const;
  absl::Status CheckAllCellsRespond() const;
  absl::Status WriteRow(const std::string& marker) const;

  // Set at construction.
  const StateMachine* const state_;
  Replicas* const replicas_;
  const GroupCalls groups_;
  TierStore* const store_;
  TierClaim* const claim_;

  bool has_had_tier_ = false;
  bool has_located_ = false;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_TIER_TIER_MARKER_H_
