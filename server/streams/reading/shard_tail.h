// ShardTails keeps the newest records of the shards that are read at this node
// in memory, encoded once for all who read them, and wakes those who wait for
// more (docs/internals/decisions/0001). It bounds its bytes over all shards by
// letting the oldest block go first. A shard counts as read from when somebody
// looks or waits for its records, until a block goes that nobody has asked for.
//
// It goes by logs and their counters (storage/catalog/extent.h): a `ShardKey`
// here has the log of a shard's newest extent.
//
// Owned by a FrontEnd; the applier tells it what was applied, any thread reads.
// Nothing survives a crash: after a start the tails fill as records come, and
// what is older is read from the shard logs.
#ifndef TRIREME_SERVER_STREAMS_READING_SHARD_TAIL_H_
#define TRIREME_SERVER_STREAMS_READING_SHARD_TAIL_H_

#include <array>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "replication/applier.h"
#include "server/base/api/record_encoding.h"
#include "server/base/api/work_pool.h"
#include "storage/base/ids.h"
#include "storage/base/payload.h"
#include "storage/catalog/catalog.h"

namespace trireme {

// The records one entry brought to one shard: the entry's own bytes, and each
// form that a reader has asked for.
class TailBlock {
 public:
  // `payload` holds the block's batch.
  TailBlock(StreamId stream, const StoredBlock& block, Payload payload)
      : stream_(stream), block_(block), payload_(std::move(payload)) {}

  const StoredBlock& block() const { return block_; }
  Counter first() const { return block_.stored.id.first; }
  Counter next() const { return block_.stored.last() + 1; }
  int64_t arrival_ms() const { return block_.stored.arrival_ms; }

 private:
  friend class ShardTails;

  // `*fresh` tells whether this call made the encoding.
  absl::StatusOr<EncodedBatch> Encode(ReadForm form, const Shard& shard,
                                      const DataKeys* keys, bool* fresh);

  // Set at construction.
  const StreamId stream_;
  const StoredBlock block_;
  const Payload payload_;

  absl::Mutex mu_;
  // By ReadForm. The bytes are null until a reader asks.
  std::array<EncodedBatch, 2> encoded_ ABSL_GUARDED_BY(mu_);

  // Guarded by the mutex of ShardTails. 0: not held any more.
  uint64_t charged_bytes_ = 0;
};

// Waits for a shard to have something new. OnTail is called once for each time
// it was registered, on a thread of the wake pool: new records, the shard's
// end, or its deletion.
class TailWaiter {
 public:
  virtual ~TailWaiter() = default;
  virtual void OnTail() = 0;
};

class ShardTails : public AppliedObserver {
 public:
  // `wake_pool` and `keys`, as in EncodeRecords, must outlive this.
  ShardTails(uint64_t bytes_max, WorkPool* wake_pool,
             const DataKeys* keys = nullptr)
      : bytes_max_(bytes_max), wake_pool_(wake_pool), keys_(keys) {}

  // AppliedObserver
  void OnApplied(const CommittedEntry& entry,
                 const ApplyResult& result) override;
  void OnStateReplaced(GroupId group) override;

  // The same of logs that are elsewhere: what one sent when it was asked for
  // the records from `from` on, in order. `has_ended`: nothing may follow, and
  // who waits is to look.
  struct Arrived {
    std::shared_ptr<TailBlock> block;
    bool follows_gap = false;  // The records before it are gone.
  };
  void OnArrived(GroupId group, ShardKey log, Counter from,
                 std::vector<Arrived> blocks, bool has_ended);
  // Nothing more arrives.
  void Forget(ShardKey log);

  enum class Place {
    kHeld,     // `blocks` begin at or before the position.
    kTip,      // Nothing is at or beyond the position yet.
    kBefore,   // The position is older than what is held.
    kUnknown,  // Nothing was applied to the shard since the start.
  };
  struct Found {
    Place place = Place::kUnknown;
    std::vector<std::shared_ptr<TailBlock>> blocks;
    Counter tip = 0;        // One beyond the newest record; not kUnknown.
    int64_t newest_ms = 0;  // Its arrival; not kUnknown.
  };
  // Blocks from the position on, as many as `bytes_max` of them take, at most
  // `blocks_max`.
  Found Find(ShardKey shard, Counter from, size_t bytes_max, size_t blocks_max);

  // The block's records as clients get them; made at the first call. It is of
  // the shard's newest extent.
  absl::StatusOr<EncodedBatch> Encode(TailBlock& block, const Shard& shard,
                                      ReadForm form);

  // Registers `waiter`; false, without registering, when the tail already has
  // something at or beyond `from`. After true, look at the shard's state once
  // more: what was applied before the tail knew the shard wakes nobody.
  bool Wait(ShardKey shard, Counter from, std::shared_ptr<TailWaiter> waiter);
  void StopWaiting(ShardKey shard, const TailWaiter* waiter);

  uint64_t held_bytes() const;

 private:
  struct Tail {
    GroupId group;
    bool known = false;     // `held_from` and `tip` mean something.
    Counter held_from = 0;  // All records from here to `tip` are in `blocks`.
    Counter tip = 0;
    int64_t newest_ms = 0;
    // Its tip when somebody last asked. None: it takes no blocks.
    std::optional<Counter> asked_at;
    std::deque<std::shared_ptr<TailBlock>> blocks;
    std::vector<std::shared_ptr<TailWaiter>> waiters;
  };
  struct Aged {
    ShardKey shard;
    std::shared_ptr<TailBlock> block;
  };
  using Waiters = std::vector<std::shared_ptr<TailWaiter>>;

  // The bytes of the entry that the tails will be charged with.
  size_t ChargedBytesOf(const std::vector<AppliedBatch>& batches) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void OnCommand(const v1::Command& command);
  // Moves the tip behind the records from `first` to `next`, and takes the
  // waiters. The log has no record from `follows` up to `first`. False: they
  // were known.
  static bool Advance(Tail& tail, GroupId group, Counter follows, Counter first,
                      Counter next, int64_t arrival_ms, Waiters* woken);
  void Hold(ShardKey shard, Tail& tail, std::shared_ptr<TailBlock> block)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Forgets what is held of a shard, and takes its waiters.
  void Forget(ShardKey shard, Waiters* woken)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Takes the oldest blocks beyond the bound, to be destroyed unlocked.
  std::vector<Aged> TakeExcess() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Wake(Waiters waiters);

  // Set at construction.
  const uint64_t bytes_max_;
  WorkPool* const wake_pool_;
  const DataKeys* const keys_;

  mutable absl::Mutex mu_;
  absl::flat_hash_map<ShardKey, Tail> tails_ ABSL_GUARDED_BY(mu_);
  std::deque<Aged> by_age_ ABSL_GUARDED_BY(mu_);  // Oldest first.
  uint64_t held_bytes_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_READING_SHARD_TAIL_H_
