// Subscribers of shards by gRPC: count and time the records of RunPaced that
// are pushed to them. Thread-safe.
#ifndef TRIREME_TESTS_BENCH_SUBSCRIBERS_H_
#define TRIREME_TESTS_BENCH_SUBSCRIBERS_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "client/subscriber.h"

namespace trireme::bench {

class Subscribers {
 public:
  struct Wanted {
    std::string shard;
    std::string consumer_arn;  // Empty: none is registered.
  };

  // The records of a backlog have no latency worth keeping.
  enum class Timing { kEachRecord, kNone };

  // Counts records of that size only: not the short ones that opened the
  // shards. `client` must outlive them.
  Subscribers(client::Client& client, const std::string& stream,
              const std::vector<Wanted>& wanted, uint32_t record_bytes,
              Timing timing = Timing::kEachRecord);

  // Stops the run if none comes for 30 seconds.
  void AwaitRecords(uint64_t count);

  std::vector<double> Latencies();  // Of each record, in milliseconds.
  int64_t last();                   // When the last one came.
  double bytes();

 private:
  void OnRecords(const client::RecordViews& records);
  bool Enough() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    return records_ >= awaited_;
  }

  // Set at construction.
  const uint32_t record_bytes_;
  const Timing timing_;

  absl::Mutex mu_;
  uint64_t records_ ABSL_GUARDED_BY(mu_) = 0;
  uint64_t awaited_ ABSL_GUARDED_BY(mu_) = 0;
  int64_t last_ ABSL_GUARDED_BY(mu_) = 0;
  std::vector<double> latencies_ms_ ABSL_GUARDED_BY(mu_);
  std::vector<std::unique_ptr<client::Subscriber>> subscribers_;  // Last.
};

}  // namespace trireme::bench

#endif  // TRIREME_TESTS_BENCH_SUBSCRIBERS_H_
