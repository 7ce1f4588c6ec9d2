// Latencies of one phase: percentiles and a histogram people can read. One
// thread, or the caller's lock.
#ifndef TRIREME_CLIENT_CLI_OUTPUT_LATENCY_H_
#define TRIREME_CLIENT_CLI_OUTPUT_LATENCY_H_

#include <cstdint>
#include <ostream>
#include <random>
#include <string>
#include <vector>

namespace trireme::cli {

class Latencies {
 public:
  // Beyond this many, percentiles come from a uniform sample. The buckets and
  // the maximum are always exact.
  static constexpr size_t kSamplesMax = 1 << 20;

  struct Bucket {
    double up_to_ms = 0;
    uint64_t count = 0;
  };

  void Add(int64_t nanoseconds);
  size_t size() const { return size_; }

  // In milliseconds; the smallest value that `fraction` of all do not exceed.
  // 0 when there are none.
  double Percentile(double fraction) const;

  // From the first bucket that is not empty to the last.
  std::vector<Bucket> Buckets() const;
  // Bars over classes that double: up to 0.25 ms, 0.5 ms, 1 ms...
  void PrintHistogram(std::ostream& out, bool utf8) const;

 private:
  std::vector<int64_t> nanoseconds_;
  std::vector<uint64_t> counts_;  // By class.
  size_t size_ = 0;
  int64_t max_ns_ = 0;
  std::mt19937_64 random_;
};

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_OUTPUT_LATENCY_H_
