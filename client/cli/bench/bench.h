// `trireme bench` measures the throughput and latency of a cluster
// (docs/reference/performance.md#measure-your-own-cluster).
#ifndef TRIREME_CLIENT_CLI_BENCH_BENCH_H_
#define TRIREME_CLIENT_CLI_BENCH_BENCH_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "client/cli/output/latency.h"
#include "client/cli/session/session.h"

namespace trireme::cli {

struct BenchOptions {
  std::string stream;  // Empty: a temporary one with `shards` shards.
  int shards = 4;
  absl::Duration warm_up = absl::Seconds(1);
  absl::Duration duration = absl::Seconds(10);
  size_t record_bytes = 1'024;
  std::string data = "json";     // Or "random".
  std::string mode = "batched";  // Or "single".
  uint64_t records_per_s = 0;    // 0: as fast as possible.
  uint64_t in_flight = 0;        // 0: the default of the mode.
  bool skips_reading = false;

  bool is_single() const { return mode == "single"; }
  // How many records the target rate asks for while measuring.
  double records_due() const {
    return static_cast<double>(records_per_s) * absl::ToDoubleSeconds(duration);
  }
};

// The acknowledgments, or the deliveries to subscribers.
struct BenchCounts {
  uint64_t total = 0;   // Including the warm-up and what arrived afterwards.
  Latencies latencies;  // Of the records that arrived while measuring.
};

struct BenchResult {
  std::string stream;
  size_t shards = 0;
  BenchCounts acknowledged;
  BenchCounts received;
};

// Stops at the first put or subscription that fails for good, with its error.
absl::StatusOr<BenchResult> RunBench(Session& session, client::Client& client,
                                     const BenchOptions& options);

void PrintBenchResult(Session& session, const BenchOptions& options,
                      const BenchResult& result);

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_BENCH_BENCH_H_
