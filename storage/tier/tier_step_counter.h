// TierStepCounter works out the steps of objects whose rows have none, by
// downloading them (docs/internals/storage-format.md#stream-sizes).
//
// Owned by StreamSizes; thread-safe. Nothing survives a crash.
#ifndef TRIREME_STORAGE_TIER_TIER_STEP_COUNTER_H_
#define TRIREME_STORAGE_TIER_TIER_STEP_COUNTER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "storage/base/size_steps.h"
#include "storage/tier/tier_object_memo.h"
#include "storage/tier/tier_reader.h"

namespace trireme {

class TierStepCounter {
 public:
  // `reader` must outlive it.
  TierStepCounter(const TierReader* reader, uint64_t memo_bytes)
      : reader_(reader), counted_(memo_bytes) {}

  // Null unless the object has been counted.
  std::shared_ptr<const std::vector<SizeStep>> Find(
      const TierObjectId& id) const {
    return counted_.Find(id);
  }
  // Counts the objects until `has_time` is false or the store fails; a later
  // call resumes. It waits for a download as long as a client's read does. The
  // cache reports the downloads that fail.
  void Count(std::span<const TierObjectId> ids,
             absl::FunctionRef<bool()> has_time);

 private:
  struct Progress {
    size_t frame_count = 0;
    SizeStepsBuilder steps;
  };
  struct Job {
    TierObjectId id;
    std::vector<PlacedFrame> frames;
    Progress progress;
    size_t requested_count = 0;  // Of its frames.
  };

  // The job has no frames if the object's row is gone or unreadable.
  Job Begin(const TierObjectId& id);
  void RequestFrames(Job* job) const;
  absl::Status Run(Job* job, absl::FunctionRef<bool()> has_time) const;
  void End(Job job);

  const TierReader* const reader_;  // Set at construction.
  TierObjectMemo<std::vector<SizeStep>> counted_;

  absl::Mutex mu_;
  std::map<TierObjectId, Progress> unfinished_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_TIER_TIER_STEP_COUNTER_H_
