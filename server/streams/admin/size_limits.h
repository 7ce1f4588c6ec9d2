// SizeLimits keeps streams within their size limits
// (docs/guides/streams.md#limit-the-size). Every node measures the limited
// streams and rejects their puts if it must. The meta group's leader also trims
// those that drop their oldest records. Both decisions rest on a lower bound of
// the size, so an error of the measurement never costs a record or a put.
//
// Owned by the Broker; thread-safe. Nothing survives a crash.
#ifndef TRIREME_SERVER_STREAMS_ADMIN_SIZE_LIMITS_H_
#define TRIREME_SERVER_STREAMS_ADMIN_SIZE_LIMITS_H_

#include <atomic>
#include <cstdint>
#include <optional>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "server/base/api/task.h"
#include "server/base/api/timers.h"
#include "server/streams/admin/retention_operations.h"
#include "server/streams/reading/stream_usage.h"

namespace trireme {

class SizeLimits {
 public:
  // All must outlive it.
  struct Parts {
    const Catalog* catalog = nullptr;
    const StreamUsageMeter* usage = nullptr;
    const WriteMeter* written = nullptr;  // Null: only measurements count.
    RetentionOperations* retention = nullptr;
    Replicas* replicas = nullptr;
    WorkPool* pool = nullptr;  // Waits for the disk and for other cells.
    Timers* timers = nullptr;
    Clock* clock = nullptr;
  };

  explicit SizeLimits(const Parts& parts) : parts_(parts) {}

  // Begins to enforce the limits, every second.
  void Start();

  // Whether a stream with a limit takes a put. Nothing if it has to be
  // measured first. Errors: LimitExceeded, ProvisionedThroughputExceeded.
  std::optional<absl::Status> CheckPut(const Stream& stream) const;
  // Continues on the pool, once CheckPut has a result.
  Task<> MeasureFirst(StreamPtr stream);
  // Nothing if the last measurement has failed, or there was none.
  std::optional<uint64_t> SizeOf(StreamId stream) const;

 private:
  // The last measurement, plus what this node has applied since.
  struct Estimate {
    uint64_t bytes = 0;
    uint64_t bytes_min = 0;
    uint64_t disk_bytes = 0;
    uint64_t written = 0;   // WriteMeter::TotalBytesOf, at the measurement.
    bool is_known = false;  // Otherwise the last measurement was incomplete.
    // Both are monotonic.
    absl::Duration measured;
    absl::Duration last_known = -absl::InfiniteDuration();
    int64_t known_horizon_ms = 0;  // The stream's, at `last_known`.
    // The stream's, at the last measurement.
    int64_t trimmed_until_ms = 0;
    absl::Duration retention;
  };

  void RunRound();
  std::optional<Estimate> EstimateOf(StreamId stream) const;
  bool IsDue(const Stream& stream) const;
  // Whether records may have left the stream since the last measurement.
  bool IsOutdated(const Stream& stream, const Estimate& estimate) const;
  // Whether the last complete measurement may stand in for an incomplete one.
  bool StillHolds(const Stream& stream, const Estimate& estimate) const;
  void Measure(const StreamUsageMeter::Streams& streams);
  bool CrowdsDisk(const Stream& stream, const Estimate& estimate) const;
  StreamUsage UsageFrom(const Stream& stream, int64_t time_ms) const;
  // The time before which a trim leaves about nine tenths of the limit.
  std::optional<int64_t> FindCut(const Stream& stream) const;
  absl::Status DropOldest(const Stream& stream);

  const Parts parts_;  // Set at construction.
  std::atomic<bool> disk_is_low_ = false;

  mutable absl::Mutex mu_;
  absl::flat_hash_map<StreamId, Estimate> measured_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_ADMIN_SIZE_LIMITS_H_
