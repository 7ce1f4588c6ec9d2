// TierCache downloads frames on threads of its own, and keeps the recent ones
// in memory (docs/internals/read-path.md#reading-from-the-tier).
//
// Owned by a TierReader; thread-safe. Nothing survives a crash.
#ifndef TRIREME_STORAGE_TIER_TIER_CACHE_H_
#define TRIREME_STORAGE_TIER_TIER_CACHE_H_

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <tuple>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "storage/base/machine.h"
#include "storage/tier/tier_index.h"
#include "storage/tier/tier_store.h"

namespace trireme {

class TierCache {
 public:
  using Blocks = std::shared_ptr<const std::string>;

  // One download of 30 ms brings a MiB, so a reader needs about this many.
  static constexpr size_t kReadAheadFramesMax = 16;

  // A frame whose last download has failed.
  struct Failure {
    // Whether the fault is in the object, and not in the way to it.
    bool is_damage() const { return IsTierDamage(why); }

    PlacedFrame frame;
    absl::Status why;
  };

  // `options` must outlive it.
  explicit TierCache(const TierOptions* options);
  ~TierCache();

  // Blocks for up to `timeout`, and the download continues after that. Once a
  // call has waited in vain while the store responded to nothing, only the
  // patient ones wait, until it responds again. Errors: those of
  // TierStore::Download.
  absl::StatusOr<Blocks> Await(const PlacedFrame& frame, absl::Duration timeout,
                               bool is_patient);
  // Null unless it has been downloaded.
  Blocks Find(const PlacedFrame& frame);

  // Notes that a reader has begun the frame, and so has finished the previous
  // one. Returns how many frames to read ahead, which doubles with each frame
  // that was itself read ahead.
  size_t Begin(const PlacedFrame& frame);
  // Starts the downloads for which there is room. `depth` is from Begin. Small
  // frames that are adjacent in an object share a request.
  void ReadAhead(std::span<const PlacedFrame> frames, size_t depth);
  // Frees a frame that has been downloaded.
  void Drop(const PlacedFrame& frame);

  // In frames since the start, including those that have failed.
  uint64_t download_count() const;
  // Whether a reader has waited in vain for downloads that are still pending.
  bool is_stalled() const;
  // One for each object, and not all of very many.
  std::vector<Failure> failures() const;
  // For an object that is no longer needed.
  void ForgetFailure(const TierObjectName& object);

  // All waits end, now and later.
  void Stop();

 private:
  struct Entry;
  using EntryPtr = std::shared_ptr<Entry>;
  // A frame's log, and the counter at which it ends.
  using Name = std::tuple<StreamPlace, ShardIndex, Counter>;

  static Name NameOf(const PlacedFrame& frame) {
    return {frame.object.id.place, frame.log, frame.frame.until};
  }

  void Work();
  // The rest needs `mu_`.
  // The next request's entries, from a queue that is not empty.
  std::vector<EntryPtr> TakeAdjacent();
  EntryPtr Touch(const PlacedFrame& frame);
  // Null if the frame does not fit into `capacity`.
  EntryPtr Add(const PlacedFrame& frame, uint64_t capacity, bool is_awaited);
  void Remove(const EntryPtr& entry);
  void Complete(const EntryPtr& entry, absl::StatusOr<std::string> blocks);

  // Set at construction.
  const TierOptions* const options_;
  Machine& machine_ = Machine::Current();

  // The standard library's own, as in MonotonicEvent. It guards the rest.
  mutable std::mutex mu_;
  std::condition_variable has_work_;
  std::condition_variable completed_;
  std::atomic<bool> stopping_ = false;
  std::vector<std::unique_ptr<Thread>> threads_;  // Started on demand.
  std::map<Name, EntryPtr> entries_;
  // Each entry is in one of these two, which begin with the oldest.
  std::list<EntryPtr> finished_;
  std::list<EntryPtr> by_use_;
  std::deque<EntryPtr> queue_;
  uint64_t bytes_ = 0;
  uint64_t completions_ = 0;
  uint64_t responses_ = 0;
  bool is_stalled_ = false;
  std::map<TierObjectName, Failure> failures_;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_TIER_TIER_CACHE_H_
