// FunctionStats counts what a function's worker does, for its progress lines
// and its Prometheus metrics (docs/guides/lambda.md#metrics).
//
// Thread-safe. Owned by the worker, and outlives the shards' functions.
#ifndef TRIREME_CLIENT_CLI_LAMBDA_FUNCTION_STATS_H_
#define TRIREME_CLIENT_CLI_LAMBDA_FUNCTION_STATS_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "client/consumer.h"
#include "client/failure_destination.h"
#include "proto/common/processes/function_pool.h"

namespace trireme::cli {

enum class InvocationError {
  kFunction,
  kTimeout,
  kResponseTooLarge,
  kInvalidResponse,
  kBatchItemFailures,
};

class FunctionStats {
 public:
  static constexpr std::array<double, 14> kBucketSeconds = {
      0.001, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25,
      0.5,   1,     2.5,  10,    60,   300, 900};

  struct Totals {
    uint64_t invocations = 0;
    std::array<uint64_t, 5> errors = {};  // By InvocationError.
    // Not cumulative. Longer invocations are in no bucket.
    std::array<uint64_t, kBucketSeconds.size()> durations = {};
    absl::Duration duration;
    uint64_t records = 0;
    uint64_t filtered = 0;
    std::array<uint64_t, 2> discarded = {};  // By DiscardReason.
    uint64_t destination_failures = 0;

    uint64_t all_errors() const;
    uint64_t all_discarded() const { return discarded[0] + discarded[1]; }
  };
  struct Shard {
    // The age of the oldest unfinished record. Infinite: not known yet.
    absl::Duration lag;
    absl::Duration stuck;  // How long a batch has been failing.
    std::string error;     // Its last failure.
  };
  struct Snapshot {
    Totals totals;
    std::map<std::string, Shard> shards;
  };
  // Any address that identifies one lane of a shard.
  using LaneId = const void*;

  void CountInvocation(absl::Duration duration,
                       std::optional<InvocationError> error);
  void CountFiltered(uint64_t records);
  void CountDiscard(const client::DiscardedBatch& batch, bool sent);

  void OnBatch(LaneId lane, absl::string_view shard, absl::Time first_arrival);
  void OnFailure(LaneId lane, absl::string_view shard, std::string error,
                 absl::Time now);
  // The lane has made progress, or has ended.
  void OnFinished(LaneId lane, uint64_t records);

  Snapshot Read(const client::ConsumerMetrics& consumer, absl::Time now) const;

 private:
  struct Lane {
    std::string shard;
    absl::Time first_arrival = absl::InfiniteFuture();
    absl::Time failing_since = absl::InfiniteFuture();
    std::string error;
  };

  // Guarded by mu_.
  mutable absl::Mutex mu_;
  Totals totals_ ABSL_GUARDED_BY(mu_);
  std::map<LaneId, Lane> lanes_ ABSL_GUARDED_BY(mu_);  // Those with a batch.
};

// Prometheus's text format. Every sample gets `labels`, as in a="b",c="d".
std::string MetricsPage(const FunctionStats::Snapshot& stats,
                        const FunctionPool::Counts& pool,
                        absl::string_view labels);

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_LAMBDA_FUNCTION_STATS_H_
