// ReusedNumbers finds the duplicates of an exactly-once put whose key or data
// differ from the record that their number already names
// (docs/internals/decisions/0009). It reads those records, so that puts without
// duplicates pay nothing, and no digest of encrypted data is stored.
//
// Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_STREAMS_WRITING_REUSED_NUMBERS_H_
#define TRIREME_SERVER_STREAMS_WRITING_REUSED_NUMBERS_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "server/base/api/api.h"
#include "server/base/api/work_pool.h"
#include "server/base/metrics/traffic_metrics.h"
#include "server/streams/reading/shard_extents.h"
#include "server/streams/reading/shard_reader.h"

namespace trireme {

class ReusedNumbers {
 public:
  // The views must stay valid until `done` is called.
  struct Put {
    StreamPtr stream;
    PutProducer producer;
    std::span<const PutEntry> records;
    std::span<PutResult> results;
    absl::AnyInvocable<void()> done;
  };

  // All pointers must outlive it. Jobs of `pool` may wait for another cell.
  ReusedNumbers(FreshShards* fresh_shards, const ShardReader* reader,
                TrafficMetrics* traffic, WorkPool* pool)
      : fresh_shards_(fresh_shards),
        reader_(reader),
        traffic_(traffic),
        pool_(pool) {}

  // Rejects the results that differ, or marks them if the producer keeps first
  // copies. A record that has expired cannot be compared. Its duplicate is a
  // retry if the same epoch wrote it, and otherwise counts as different. One
  // that cannot be read now has an unknown outcome, unless the producer keeps
  // first copies.
  void Check(Put put, absl::Duration timeout);

 private:
  struct Comparison;
  // Places in a put, by the counters of their records in one shard.
  using Duplicates = std::vector<size_t>;

  absl::Status Compare(const Put& put, const Stream& stream,
                       const Duplicates& duplicates);
  void Report(const Put& put, size_t place, absl::string_view stored);
  void ReportExpired(const Put& put, size_t place);

  // Set at construction.
  FreshShards* const fresh_shards_;
  const ShardReader* const reader_;
  TrafficMetrics* const traffic_;
  WorkPool* const pool_;

  std::atomic<uint64_t> count_ = 0;
  std::atomic<uint64_t> failures_ = 0;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_WRITING_REUSED_NUMBERS_H_
