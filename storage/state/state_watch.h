// StateWatch holds the states of one group since it was made, one for each
// entry, as snapshots of the store, until one of them is taken: so all replicas
// can be read as they were right after the same entry, though nobody knows
// beforehand which one they will have in common.
//
// Made and fed by the StateWriter, whose lock keeps the snapshots between two
// entries. Thread-safe. Nothing survives a crash.
#ifndef TRIREME_STORAGE_STATE_STATE_WATCH_H_
#define TRIREME_STORAGE_STATE_STATE_WATCH_H_

#include <cstddef>
#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "storage/base/ids.h"
#include "storage/store/store.h"

namespace trireme {

class StateWatch {
 public:
  // More entries than a group applies while replicas agree on one; then the
  // oldest states go.
  static constexpr size_t kStatesMax = 50'000;

  // `snapshot`: the group as it is after entry `first`.
  StateWatch(GroupId group, LogIndex first,
             std::unique_ptr<Store::Snapshot> snapshot);

  GroupId group() const { return group_; }
  LogIndex first() const { return first_; }

  // --- the writer ---

  // The group stands at `index` now, and so does the store.
  void OnApplied(LogIndex index, const Store& store);
  // A partition that is about to be dropped may be part of a state held here.
  void Keep(Store::FamilyRef partition);

  // --- the reader ---

  // The state after entry `index`; no other is held from here on. Null: it is
  // not applied yet. FailedPrecondition: it never was a state here, or is not
  // held any more.
  absl::StatusOr<std::unique_ptr<Store::Snapshot>> Take(LogIndex index);
  // All that were kept.
  std::vector<Store::FamilyRef> kept() const;

 private:
  struct State {
    LogIndex index = 0;
    std::unique_ptr<Store::Snapshot> snapshot;
  };

  // Set at construction.
  const GroupId group_;
  const LogIndex first_;

  mutable absl::Mutex mu_;
  LogIndex newest_ ABSL_GUARDED_BY(mu_);
  std::optional<LogIndex> wanted_ ABSL_GUARDED_BY(mu_);
  std::deque<State> states_ ABSL_GUARDED_BY(mu_);  // By index.
  std::vector<Store::FamilyRef> kept_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_STATE_STATE_WATCH_H_
