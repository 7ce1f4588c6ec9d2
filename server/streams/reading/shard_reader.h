// ShardReader reads committed records of a shard: from the tail in memory or
// from the shard log (docs/internals/decisions/0001), wherever that is. One
// that was moved is read on from extent to extent. Owned by the Broker;
// thread-safe.
#ifndef TRIREME_SERVER_STREAMS_READING_SHARD_READER_H_
#define TRIREME_SERVER_STREAMS_READING_SHARD_READER_H_

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "server/base/api/record_encoding.h"
#include "server/streams/reading/shard_logs.h"
#include "server/streams/reading/shard_tail.h"
#include "server/streams/reading/trim_horizons.h"
#include "storage/base/clock.h"
#include "storage/catalog/catalog.h"

namespace trireme {

// What a read found at its position. The absence of records on this replica
// never means that they have expired or that the shard has ended: only the
// catalog decides that (docs/internals/read-path.md#what-a-read-returns).
enum class ReadOutcome {
  // The run has at least one record.
  kRecords,
  // This replica has nothing newer yet, and the catalog knows of nothing newer.
  kCaughtUp,
  // The catalog names a log that this replica lacks, wholly or in part, or the
  // catalog here is too old to say that the next record has expired. Read again
  // later, or on another node.
  kNotHereYet,
  // Every record before `run.next` has expired according to the catalog, and
  // this replica has nothing newer yet.
  kExpired,
  // The catalog says that the shard is closed, and no unexpired record is left.
  kEnd,
};

struct ShardRead {
  ReadOutcome outcome = ReadOutcome::kNotHereYet;
  // With every outcome it is safe to continue at `run.next`.
  RecordRun run;
  bool at_tip = false;  // This replica had nothing beyond the run.
  // The shard is closed and read to its end: with kEnd, or with its last
  // records. The stream that was passed to the read has its children.
  bool at_end = false;
  // The newest log takes no more records. Without `at_end`, the catalog is yet
  // to say whether the shard was closed or moved.
  bool is_sealed = false;
  int64_t millis_behind_latest = 0;
  // The read has passed over records that have expired or were trimmed.
  bool skipped_expired = false;

  // The replica cannot know the lag, so it must not report that there is none.
  void MarkStale() {
    millis_behind_latest = std::max(millis_behind_latest,
                                    absl::ToInt64Milliseconds(kStalenessMax));
  }
};

// The retryable error for a caller that cannot wait for a lagging replica.
absl::Status NotHereYet(const Stream& stream, const Shard& shard);

// Whether `position` is beyond the shard's `state` on this replica, and so high
// that only a restored shard can have issued it.
bool MayBeFromOtherRestore(const Shard& shard, const ShardState& state,
                           Counter position);

// A read AFTER this sequence number continues at `next`, where `run` has ended.
// Without records the counter stays and the time moves, so that progress is
// seen (docs/reference/grpc-api.md#subscribetoshardevent).
std::string ContinuationOf(const Shard& shard, Counter next,
                           const RecordRun& run, absl::Time now);

class ShardReader {
 public:
  // `keys` as in EncodeRecords. All pointers must outlive it.
  ShardReader(const ShardLogs* logs, ShardTails* tails, Clock* clock,
              const DataKeys* keys = nullptr)
      : logs_(logs),
        tails_(tails),
        clock_(clock),
        keys_(keys),
        horizons_(&logs->catalog(), logs->replicas(), clock) {}

  // Reads without touching the disk; nullopt when the position is not in
  // memory and ReadLog must be asked.
  absl::StatusOr<std::optional<ShardRead>> ReadMemory(
      const Stream& stream, const Shard& shard, Counter from,
      const RunLimits& limits) const;
  // Reads from the shard log; blocks on the disk. InternalFailure when an
  // unexpired record that the replica should have is missing.
  absl::StatusOr<ShardRead> ReadLog(const Stream& stream, const Shard& shard,
                                    Counter from,
                                    const RunLimits& limits) const;
  // ReadMemory, or else ReadLog.
  absl::StatusOr<ShardRead> Read(const Stream& stream, const Shard& shard,
                                 Counter from, const RunLimits& limits) const;
  // The first position whose record arrived at or after `time`; blocks.
  // Errors: NotHereYet.
  absl::StatusOr<Counter> FindTime(const Stream& stream, const Shard& shard,
                                   absl::Time time) const;

  absl::Time ExpiredBefore(const Stream& stream) const {
    return absl::FromUnixMillis(horizons_.Of(stream).certain_ms);
  }

  // The same for the records at `position`, whose log may know of a later trim.
  absl::Time ExpiredBefore(const Stream& stream, const Shard& shard,
                           Counter position) const {
    return std::max(
        ExpiredBefore(stream),
        absl::FromUnixMillis(
            StateOf(stream, shard.ExtentAt(position)).trimmed_until_ms));
  }
  // Whether the catalog here was current a few seconds ago.
  bool HasRecentCatalog() const { return horizons_.IsRecent(); }

  // As the shard counts.
  ShardState StateOf(const Stream& stream, const Shard& shard) const;
  // Of one extent, as its log counts.
  ShardState StateOf(const Stream& stream, const Extent& extent) const;
  // Whether a reader at `position` would skip the new records of a restored
  // shard. Call it after a read barrier. Errors: NotHereYet, if no node has
  // reported the state of the shard's group.
  absl::StatusOr<bool> IsFromOtherRestore(const Stream& stream,
                                          const Shard& shard,
                                          Counter position) const;
  // See Replicas::StalenessOf.
  absl::Duration StalenessOf(GroupId group) const {
    return logs_->replicas()->StalenessOf(group);
  }
  // Whether the shard may have had records for seconds that `read` could not
  // see.
  bool IsStale(const Shard& shard, const ShardRead& read) const {
    // Only the catalog says where a sealed log continues.
    return !read.at_end &&
           StalenessOf(read.is_sealed ? kMetaGroup : shard.group) >
               kStalenessMax;
  }
  // To read from there on may take another node's answer.
  bool IsElsewhere(const Shard& shard, Counter from) const;
  // The pool for a read from there on, if it may wait for the tier or for
  // another node. Otherwise `near`.
  WorkPool* PoolFor(StreamId stream, const Shard& shard, Counter from,
                    WorkPool* near, WorkPool* far) const;
  // Waits for the download that such a read needs first, if any.
  absl::Status AwaitTier(const Stream& stream, const Shard& shard,
                         Counter from) const;
  const ShardLogs& logs() const { return *logs_; }
  // See ShardLogs; of the shard's newest extent.
  std::shared_ptr<void> Follow(const Stream& stream, const Shard& shard) const;

  // Call it every second, so that reads seldom have to wait for it.
  void ConfirmHorizons() const { horizons_.Confirm(); }
  uint64_t placement_version() const { return logs_->placement_version(); }

  // Since the node started: reads that ended with kNotHereYet, and reads that
  // failed because a record was missing.
  uint64_t not_here_yet_count() const { return not_here_yet_count_; }
  uint64_t gap_count() const { return gap_count_; }

 private:
  // What a read of one extent has found.
  struct ExtentRead {
    RecordRun run;
    ShardState log;  // Where the extent's log stood before the read.
    // Whether the next record has expired depends on a newer catalog. The run
    // is empty.
    bool is_in_doubt = false;
    bool skipped_expired = false;
  };

  // Nothing: the horizon must be confirmed first.
  absl::StatusOr<std::optional<ShardRead>> ReadExtents(
      const Stream& stream, const Shard& shard, Counter from,
      const RunLimits& limits, const TrimHorizon& horizon,
      bool* skipped_expired) const;
  absl::StatusOr<ExtentRead> ReadExtent(const Stream& stream,
                                        const Shard& shard,
                                        const Extent& extent, Counter from,
                                        const RunLimits& limits,
                                        const TrimHorizon& horizon) const;
  // The first one that has records in the tier at `from` or later.
  std::optional<Extent> TieredExtent(StreamId stream, const Shard& shard,
                                     Counter from) const;
  ShardRead Lagging(Counter next) const;
  absl::Status ReportGap(const Stream& stream, const Shard& shard,
                         Counter from) const;

  // Set at construction.
  const ShardLogs* const logs_;
  ShardTails* const tails_;
  Clock* const clock_;
  const DataKeys* const keys_;
  const TrimHorizons horizons_;

  mutable std::atomic<uint64_t> not_here_yet_count_ = 0;
  mutable std::atomic<uint64_t> gap_count_ = 0;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_READING_SHARD_READER_H_
