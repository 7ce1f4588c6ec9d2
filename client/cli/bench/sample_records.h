// Record data for benchmarks. The result depends only on the arguments, so
// that runs and machines can be compared.
#ifndef TRIREME_CLIENT_CLI_BENCH_SAMPLE_RECORDS_H_
#define TRIREME_CLIENT_CLI_BENCH_SAMPLE_RECORDS_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"

namespace trireme::cli {

enum class SampleKind {
  // Events of a web shop. Batches of them compress 3 to 5 times with zstd.
  kJson,
  // Bytes that do not compress.
  kRandom,
};

inline constexpr size_t kJsonSampleBytesMin = 32;

// Immutable, and therefore thread-safe.
class SampleRecords {
 public:
  // Every record has exactly `record_bytes`, which must be at least 1, and at
  // least kJsonSampleBytesMin for JSON.
  SampleRecords(SampleKind kind, size_t record_bytes);

  // Generated records repeat after 16 MiB, which is more than any compressor
  // of a broker looks back.
  absl::string_view operator[](uint64_t number) const {
    return all().substr(number % count_ * record_bytes_, record_bytes_);
  }
  // The distinct records, one after the other.
  absl::string_view all() const { return all_; }
  size_t record_bytes() const { return record_bytes_; }

 private:
  // Set at construction.
  const size_t record_bytes_;
  const size_t count_;
  std::string all_;
};

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_BENCH_SAMPLE_RECORDS_H_
