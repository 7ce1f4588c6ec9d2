// WaitingShards is the queue of a channel's shards that have undelivered
// records. When one of them is due, all of them become due, so that they share
// objects. Workers claim them in the order of their oldest records.
//
// Thread-safe.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_WAITING_SHARDS_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_WAITING_SHARDS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "storage/base/ids.h"

namespace trireme {

struct WaitingShard {
  ShardIndex index;
  Counter position = 0;
  // The oldest undelivered record. It has no counter if it could not be read.
  std::optional<Counter> first;
  int64_t arrival_ms = 0;
  absl::Duration since;  // The arrival on the monotonic clock.
  // Why the shard could not be read, and when to try again.
  std::string problem;
  absl::Duration not_before;
};

class WaitingShards {
 public:
  struct Summary {
    std::optional<WaitingShard> oldest;
    std::optional<WaitingShard> troubled;  // One that has a problem.
    // The earliest `since` among the shards that are not due yet.
    absl::Duration not_due_since = absl::InfiniteDuration();
    bool can_claim = false;
  };

  // Adds the shard or replaces it. It does nothing while the shard is claimed,
  // or if a worker has gone beyond the position.
  void Put(WaitingShard shard);
  // Removes the unclaimed shards that are not listed.
  void KeepOnly(const std::set<ShardIndex>& shards);
  void MakeAllDue();

  // The due shard with the oldest record that `takes` accepts.
  std::optional<WaitingShard> Claim(
      absl::Duration now, absl::FunctionRef<bool(int64_t arrival_ms)> takes);
  // Ends a claim. The shard has records from the position on, and stays due.
  void Return(WaitingShard shard);
  // Ends a claim. Everything before `next` is delivered.
  void Finish(ShardIndex index, Counter next);

  // Nothing for a shard that is not waiting.
  std::optional<WaitingShard> Find(ShardIndex index) const;
  bool IsClaimed(ShardIndex index) const;
  std::vector<WaitingShard> NotDue() const;
  Summary Summarize(absl::Duration now) const;

 private:
  enum class Stage { kWaiting, kDue, kClaimed };
  struct Entry {
    WaitingShard shard;
    Stage stage = Stage::kWaiting;
  };

  void SetStage(Stage stage, Entry* entry) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  mutable absl::Mutex mu_;
  std::map<ShardIndex, Entry> entries_ ABSL_GUARDED_BY(mu_);
  // The entries that are due, by arrival.
  std::set<std::pair<int64_t, ShardIndex>> due_ ABSL_GUARDED_BY(mu_);
  // The table on this node may show a position later than the worker wrote it.
  std::map<ShardIndex, Counter> finished_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_WAITING_SHARDS_H_
