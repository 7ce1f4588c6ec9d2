// FlushCompression estimates how well the blocks in the memtables compress, by
// compressing a sample of them. RocksDB would otherwise try every block, also
// of data that is encrypted or compressed already
// (docs/internals/decisions/0021-compression.md).
//
// Owned by the Store; thread-safe.
#ifndef TRIREME_STORAGE_STORE_FLUSH_COMPRESSION_H_
#define TRIREME_STORAGE_STORE_FLUSH_COMPRESSION_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"

namespace trireme {

class FlushCompression {
 public:
  // One sample is taken of every kSamplePeriodBytes.
  static constexpr size_t kSampleBytes = 8 << 10;
  static constexpr size_t kSamplePeriodBytes = 2 << 20;
  static constexpr size_t kSamplesMax = 64;

  struct Estimate {
    bool is_worthwhile = true;
    double ratio = 1;  // Bytes in memory for each byte in the file.
  };

  // Called with all bytes that are written, and with how many of them belong to
  // blocks of encrypted records. Only copies.
  void Add(absl::string_view written, size_t encrypted_bytes = 0);
  // Of what was added since the last call. A small flush is always
  // worthwhile, because trying costs little.
  Estimate TakeEstimate();

 private:
  absl::Mutex mu_;
  size_t bytes_ ABSL_GUARDED_BY(mu_) = 0;
  size_t encrypted_bytes_ ABSL_GUARDED_BY(mu_) = 0;
  size_t position_ ABSL_GUARDED_BY(mu_) = 0;  // In the current period.
  std::string sample_ ABSL_GUARDED_BY(mu_);   // Not complete yet.
  std::vector<std::string> samples_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_STORE_FLUSH_COMPRESSION_H_
