// TierSweeper deletes the objects that are no longer needed, and notices those
// that are missing (docs/internals/storage-format.md#deleting-objects). It is
// the only code that deletes objects, and it sees only this cluster's.
//
// Owned by a Tiering, and used by its thread. It keeps nothing between calls.
#ifndef TRIREME_SERVER_TIER_TIER_SWEEPER_H_
#define TRIREME_SERVER_TIER_TIER_SWEEPER_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/tier/group_calls.h"
#include "storage/base/clock.h"
#include "storage/state/state_machine.h"
#include "storage/tier/tier_store.h"

namespace trireme {

class TierSweeper {
 public:
  // All must outlive it. `clock` has the cluster's time.
  TierSweeper(const StateMachine* state, GroupCalls groups, const Clock* clock,
              TierStore* store)
      : state_(state), groups_(groups), clock_(clock), store_(store) {}

  // Both fail with TracesRemainError only if they have done everything else.
  // Adds those that have objects or their traces in the group, according to the
  // store or the index.
  absl::Status ListStreams(GroupId group, std::set<StreamPlace>* places) const;
  absl::Status Sweep(const StreamPlace& place) const;

 private:
  // The stream's records that arrived before the result have expired for good.
  absl::StatusOr<int64_t> ConfirmHorizon(StreamId stream) const;
  // Removes those of the names that are unwanted. It gives up after
  // `failures_max` that keep their traces.
  absl::Status RemoveUnwanted(std::vector<std::string> names,
                              int64_t horizon_ms, size_t failures_max) const;
  absl::StatusOr<bool> IsUnwanted(const TierObjectName& name,
                                  int64_t horizon_ms) const;
  absl::Status CheckUnlisted(const std::set<TierObjectId>& unlisted,
                             int64_t horizon_ms) const;

  // Set at construction.
  const StateMachine* const state_;
  const GroupCalls groups_;
  const Clock* const clock_;
  TierStore* const store_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_TIER_TIER_SWEEPER_H_
