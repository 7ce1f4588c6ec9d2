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
#include <span>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "server/base/api/api.h"
#include "server/base/api/work_pool.h"
#include "server/base/metrics/traffic_metrics.h"
#include "server/streams/reading/shard_extents.h"
#include "server/streams/reading/shard_reader.h"

namespace trireme {

class ReusedNumbers {
 public:
  struct Put {
    StreamPtr stream;
    PutProducer producer;
    std::span<const PutEntry> records;
    std::span<PutResult> results;
  };

  // All must outlive it.
  struct Parts {
    FreshShards* fresh_shards = nullptr;
    const ShardReader* reader = nullptr;
    TrafficMetrics* traffic = nullptr;
    WorkPool* pool = nullptr;  // Its jobs may wait for another cell.
  };

  explicit ReusedNumbers(const Parts& parts) : parts_(parts) {}

  // Rejects the results that differ, or marks them if the producer keeps first
  // copies. A record that has expired cannot be compared. Its duplicate is a
  // retry if the same epoch wrote it, and otherwise counts as different. One
  // that cannot be read now has an unknown outcome, unless the producer keeps
  // first copies.
  Task<> Check(const Put& put, RequestContext context);

 private:
  // Places in a put, by the counters of their records in one shard.
  using Duplicates = std::vector<size_t>;

  Task<absl::Status> CompareFresh(const Put& put, const Duplicates& duplicates,
                                  RequestContext context);
  Task<> CheckShard(const Put& put, const Duplicates& duplicates,
                    RequestContext context);
  absl::Status Compare(const Put& put, const Stream& stream,
                       const Duplicates& duplicates);
  void Report(const Put& put, size_t place, absl::string_view stored);
  void ReportExpired(const Put& put, size_t place);

  const Parts parts_;  // Set at construction.

  std::atomic<uint64_t> count_ = 0;
  std::atomic<uint64_t> failures_ = 0;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_WRITING_REUSED_NUMBERS_H_
