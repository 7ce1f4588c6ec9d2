// TierIndex is what this node's groups know about their objects in the tier
// (docs/internals/storage-format.md#the-tiers-rows). The rows stay on the disk,
// and only the totals of each stream and a cache are in memory.
//
// Owned by the StateMachine. Writing methods run under its writer's lock, and
// the others are thread-safe.
#ifndef TRIREME_STORAGE_TIER_TIER_INDEX_H_
#define TRIREME_STORAGE_TIER_TIER_INDEX_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "storage/store/log_horizons.h"
#include "storage/store/store.h"
#include "storage/tier/tier_object.h"
#include "storage/tier/tier_object_memo.h"

namespace trireme {

// The unexpired records of a log between two counters.
struct TierSpan {
  LogPlace place;
  Counter from = 0;
  Counter until = 0;  // The end of a range.
  int64_t horizon_ms = 0;
};

struct PlacedFrame {
  TierObjectName object;
  ShardIndex log;
  TierFrame frame;
};

// The value of a range's row, which leads from a counter to its object.
struct TierRangeRow {
  static absl::StatusOr<TierRangeRow> Decode(absl::string_view row);
  std::string Encode() const;

  int64_t last_ms = 0;  // The arrival of its newest record.
  int64_t end_ms = 0;   // These two identify the object.
  uint64_t nonce = 0;
};

// Of the objects of one stream in one group.
struct TierTotals {
  uint64_t objects = 0;
  uint64_t bytes = 0;
  uint64_t stored_bytes = 0;
  int64_t first_end_ms = 0;
  int64_t complete_ms = 0;  // All records that arrived before are in the tier.
  // No object has a record that arrived longer than this before its end.
  int64_t span_ms_max = 0;
};

// The size of the unexpired records in some objects.
struct TierBytes {
  // An object without steps, which has records on both sides of the horizon.
  struct Uncounted {
    TierObjectId id;
    uint64_t bytes = 0;  // Of all its records.
  };

  SizeBounds counted;  // Of all other objects.
  std::vector<Uncounted> uncounted;
};

class TierIndex {
 public:
  // `store` must outlive it.
  TierIndex(const Store* store, uint64_t memo_bytes)
      : store_(store), outlines_(memo_bytes) {}
  absl::Status Load();

  // --- the writer, which must write the batch before its next call ---
  // It does nothing if the object has a row.
  absl::Status Add(const TierObject& object, Store::Batch* batch);
  // Removes the rows of some objects whose records are all dead.
  absl::Status RemoveDead(const LogHorizons& horizons, Store::Batch* batch);

  // --- anyone ---
  bool HasDead(const LogHorizons& horizons) const;
  // Those of which RemoveDead has removed objects since the last call.
  std::set<StreamPlace> TakeShrunkStreams();

  // The first frames that have records of the span.
  absl::StatusOr<std::vector<PlacedFrame>> FramesOf(const TierSpan& span,
                                                    size_t count_max) const;
  absl::StatusOr<std::optional<TierObject>> Find(const TierObjectId& id) const;
  absl::StatusOr<std::vector<TierObjectId>> List(
      const StreamPlace& place) const;
  // Whether another object has been registered where this one begins. If so,
  // this one has never been registered, and never will be.
  absl::StatusOr<bool> IsSuperseded(const TierObjectName& name) const;

  std::map<StreamPlace, TierTotals> totals() const;
  std::optional<TierTotals> TotalsOf(const StreamPlace& place) const;
  // The size of the records between the horizon and `totals.complete_ms`.
  absl::StatusOr<TierBytes> BytesSince(const StreamPlace& place,
                                       const TierTotals& totals,
                                       int64_t horizon_ms) const;
  // A measure of its work since the start.
  uint64_t decoded_range_count() const { return decoded_range_count_; }

 private:
  // With it, finding a log's frames takes the same time however many other logs
  // the object has.
  struct RowOutline {
    TierObjectName name;
    std::vector<TierRowMark> marks;  // The first is that of the first range.
  };

  // Gives the objects that end at `from_ms` or later to `take`, by their ends,
  // until it returns false.
  absl::Status ForEach(const StreamPlace& place, int64_t from_ms,
                       absl::FunctionRef<bool(const TierObject&)> take) const;
  absl::Status AddFrames(const TierSpan& span, size_t count_max,
                         std::vector<PlacedFrame>* frames) const;
  absl::StatusOr<std::shared_ptr<const RowOutline>> OutlineOf(
      const TierObjectId& id, absl::string_view row) const;
  // Adds the span's frames in one object.
  absl::Status AddFramesOfRow(const TierObjectId& id, absl::string_view row,
                              const TierSpan& span, size_t count_max,
                              std::vector<PlacedFrame>* frames) const;
  absl::StatusOr<TierObject> Decode(GroupId group, absl::string_view row) const;
  void PutTotals(const StreamPlace& place, const TierTotals& totals,
                 Store::Batch* batch);

  const Store* const store_;  // Set at construction.
  mutable TierObjectMemo<RowOutline> outlines_;
  mutable std::atomic<uint64_t> decoded_range_count_ = 0;

  mutable absl::Mutex mu_;
  std::map<StreamPlace, TierTotals> totals_ ABSL_GUARDED_BY(mu_);
  std::set<StreamPlace> shrunk_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_TIER_TIER_INDEX_H_
