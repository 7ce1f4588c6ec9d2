// BenchTally is the clock and the counters of one run of `trireme bench`.
//
// A record's partition key holds the run's ID and the time at which the record
// was due, so no table of send times is needed. With a target rate, that time
// comes from the schedule: a stall counts for every record that it delays.
//
// Thread-safe.
#ifndef TRIREME_CLIENT_CLI_BENCH_BENCH_TALLY_H_
#define TRIREME_CLIENT_CLI_BENCH_BENCH_TALLY_H_

#include <atomic>
#include <chrono>
#include <cstdint>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "client/cli/bench/bench.h"

namespace trireme::cli {

class BenchTally {
 public:
  BenchTally(const BenchOptions& options, absl::string_view run_id);

  // Restarts the clock, before the first put.
  void Start() { start_ = Clock::now(); }
  absl::Duration elapsed() const {
    return absl::FromChrono(Clock::now() - start_.load());
  }
  absl::Duration end() const { return end_; }

  std::string KeyFor(absl::Duration due) const;
  void OnAcknowledged(absl::Duration due);
  // Ignores the records of other producers.
  void OnReceived(absl::string_view key);
  // Keeps the first error.
  void OnFailure(const absl::Status& status);

  bool has_failed() const { return has_failed_; }
  absl::Status failure() const;
  uint64_t acknowledged() const;
  uint64_t received() const;
  void MoveCountsTo(BenchResult& result);

 private:
  using Clock = std::chrono::steady_clock;

  void Count(absl::Duration due, BenchCounts& counts)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  // Set at construction.
  const std::string key_prefix_;
  const absl::Duration begin_;  // Of the measurement.
  const absl::Duration end_;

  std::atomic<Clock::time_point> start_ = Clock::now();
  std::atomic<bool> has_failed_ = false;

  mutable absl::Mutex mu_;
  BenchCounts acknowledged_ ABSL_GUARDED_BY(mu_);
  BenchCounts received_ ABSL_GUARDED_BY(mu_);
  absl::Status failure_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_BENCH_BENCH_TALLY_H_
