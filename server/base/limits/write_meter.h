// WriteMeter counts what is written to this node's groups, whoever leads them:
// by log, to balance their load, and by stream, for rates and size limits.
//
// Owned by a FrontEnd, told by the applier. Thread-safe; nothing survives a
// crash.
#ifndef TRIREME_SERVER_BASE_LIMITS_WRITE_METER_H_
#define TRIREME_SERVER_BASE_LIMITS_WRITE_METER_H_

#include <atomic>
#include <cstdint>
#include <map>
#include <optional>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "replication/applier.h"
#include "storage/base/ids.h"

namespace trireme {

class WriteMeter : public AppliedObserver {
 public:
  // Loads are of one to two of them.
  static constexpr absl::Duration kPeriod = absl::Seconds(30);
  // What a record costs besides its bytes, in bytes
  // (docs/reference/performance.md).
  static constexpr uint64_t kRecordCost = 300;

  // By log, a second; those that took nothing are not in it. `now_ms` in Unix
  // milliseconds, by the stamps of entries.
  absl::flat_hash_map<ShardKey, double> Loads(int64_t now_ms) const;

  // A stream to which nothing is written for so long is told of no more.
  static constexpr absl::Duration kKept = absl::Hours(1);

  struct Rate {  // A second.
    double bytes = 0;
    double records = 0;
  };
  using Rates = absl::flat_hash_map<StreamId, Rate>;
  using RatesByCell = std::map<uint32_t, Rates>;  // The first cell is 1.

  // Since the last time; none the first time, when a node has applied anew what
  // it had before it started. `now` never goes back.
  void Measure(absl::Duration now);
  // As measured last.
  Rates rates() const;
  // False until a first period has been measured.
  bool has_rates() const;

  // It grows with each put, and begins at 0 again after kKept without one.
  uint64_t TotalBytesOf(StreamId stream) const;

  // Streams do not count entries with an earlier stamp, in Unix milliseconds. A
  // starting node applies old entries, which would look like a burst of writes.
  void CountFrom(int64_t stamp_ms) { first_stamp_ms_ = stamp_ms; }

  // AppliedObserver
  void OnApplied(const CommittedEntry& entry,
                 const ApplyResult& result) override;
  void OnStateReplaced(GroupId /*group*/) override {}

 private:
  struct Period {
    int64_t number = 0;  // Since 1970.
    absl::flat_hash_map<ShardKey, uint64_t> taken;
  };

  struct Written {
    uint64_t bytes = 0;
    uint64_t records = 0;
    uint64_t total_bytes = 0;
    absl::Duration last;  // When there was something.
  };

  std::atomic<int64_t> first_stamp_ms_ = 0;

  mutable absl::Mutex mu_;
  std::optional<int64_t> first_ms_ ABSL_GUARDED_BY(mu_);
  Period now_ ABSL_GUARDED_BY(mu_);
  Period before_ ABSL_GUARDED_BY(mu_);
  absl::flat_hash_map<StreamId, Written> written_ ABSL_GUARDED_BY(mu_);
  std::optional<absl::Duration> measured_ ABSL_GUARDED_BY(mu_);  // When.
  Rates rates_ ABSL_GUARDED_BY(mu_);
  bool has_rates_ ABSL_GUARDED_BY(mu_) = false;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_LIMITS_WRITE_METER_H_
