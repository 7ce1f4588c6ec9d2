// LoadMeter measures what is written to each shard, and where in its hash key
// range: from the entries this node applies, of all groups of its cell, so that
// whoever decides about them needs no reports of others.
//
// It decompresses and decrypts records, so it measures only the streams that
// are looked at. WriteMeter counts all streams, from the sizes of batches.
//
// Owned by a LifecycleDriver. Thread-safe; nothing survives a crash.
#ifndef TRIREME_SERVER_BASE_LIMITS_LOAD_METER_H_
#define TRIREME_SERVER_BASE_LIMITS_LOAD_METER_H_

#include <atomic>
#include <cstdint>
#include <deque>
#include <span>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "replication/applier.h"
#include "storage/base/hash_key.h"
#include "storage/base/ids.h"

namespace trireme {

class DataKeys;

// One shard's, over the window before some moment.
struct ShardLoad {
  double bytes_per_second = 0;  // Data and partition keys.
  double records_per_second = 0;
  // Hash keys of records, one for every kSampleBytes or kSampleRecords: where
  // the load sits. In no order.
  std::vector<HashKey> samples;
};

class LoadMeter : public AppliedObserver {
 public:
  static constexpr absl::Duration kWindow = absl::Seconds(60);
  static constexpr uint64_t kSampleBytes = 32u << 10;
  static constexpr uint64_t kSampleRecords = 64;
  // A stream that nobody looked at for so long is measured no more.
  static constexpr absl::Duration kInterest = absl::Minutes(2);

  // `keys` open records that are encrypted, whose hash keys are in them; null:
  // there are none. They must outlive this.
  explicit LoadMeter(const DataKeys* keys = nullptr) : keys_(keys) {}

  // Measures these streams too from now on; `now` in Unix milliseconds, by the
  // stamps of entries.
  void Look(std::span<const StreamId> streams, int64_t now_ms);
  // For how long it has measured the stream. What is told of it before a whole
  // window has passed is too little.
  absl::Duration SeenFor(StreamId stream, int64_t now_ms) const;
  // By its log.
  ShardLoad LoadOf(ShardKey shard, int64_t now_ms) const;

  // AppliedObserver
  void OnApplied(const CommittedEntry& entry,
                 const ApplyResult& result) override;
  void OnStateReplaced(GroupId group) override;

 private:
  struct Interest {
    int64_t since_ms = 0;
    int64_t last_ms = 0;  // That somebody looked.
  };
  // A part of the window.
  struct Slice {
    int64_t begin_ms = 0;
    uint64_t bytes = 0;
    uint64_t records = 0;
    std::vector<HashKey> samples;
  };
  struct Meter {
    std::deque<Slice> slices;  // Oldest first.
    uint64_t bytes_unsampled = 0;
    uint64_t records_unsampled = 0;
  };

  void Prune(int64_t now_ms) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Add(const ShardBatch& batch, int64_t stamp_ms, Meter* meter) const;

  // Set at construction.
  const DataKeys* const keys_;

  std::atomic<bool> measures_ = false;
  mutable absl::Mutex mu_;
  int64_t pruned_ms_ ABSL_GUARDED_BY(mu_) = 0;
  absl::flat_hash_map<StreamId, Interest> interests_ ABSL_GUARDED_BY(mu_);
  absl::flat_hash_map<ShardKey, Meter> meters_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_LIMITS_LOAD_METER_H_
