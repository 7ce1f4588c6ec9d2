// Compression of record batches by the server
// (docs/internals/decisions/0021-compression.md). A compressed batch is one
// zstd frame that has its content size and a checksum.
#ifndef TRIREME_STORAGE_BASE_BATCH_COMPRESSION_H_
#define TRIREME_STORAGE_BASE_BATCH_COMPRESSION_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "storage/base/ids.h"

struct ZSTD_CCtx_s;
struct ZSTD_DDict_s;

namespace trireme {

inline constexpr int kZstdLevel = 1;
// A smaller batch compresses much better together with its neighbors, when the
// store is flushed.
inline constexpr size_t kCompressedBatchBytesMin = 8 << 10;
// Larger than any batch that a request can produce.
inline constexpr size_t kExpandedBatchBytesMax = 32 << 20;

// Not thread-safe. It allocates its memory at the first use.
class Compressor {
 public:
  enum class Use {
    // A frame has a checksum, and saves an eighth or more.
    kStorage,
    // The cipher protects it, and nothing can compress it later.
    kEncryption,
  };

  Compressor() = default;
  explicit Compressor(Use use) : use_(use) {}

  // Returns the frame, which is in `room`. Empty if compression would save too
  // little.
  absl::string_view Compress(absl::string_view bytes, std::string* room);

 private:
  struct FreeContext {
    void operator()(ZSTD_CCtx_s* context) const;
  };

  Use use_ = Use::kStorage;
  std::unique_ptr<ZSTD_CCtx_s, FreeContext> context_;
};

// Decides which of a leader's batches are worth compressing. Not thread-safe.
class BatchCompressor {
 public:
  // After a batch that did not compress, this many of the same stream are not
  // tried, so that random data costs almost nothing.
  static constexpr int kSkippedBatches = 31;

  explicit BatchCompressor(size_t bytes_min = kCompressedBatchBytesMin)
      : bytes_min_(bytes_min) {}

  bool Takes(size_t bytes) const {
    return bytes >= bytes_min_ && bytes <= kExpandedBatchBytesMax;
  }
  // Compresses the batch that consists of `pieces`. Empty if the batch is to be
  // stored as it is.
  std::string Compress(StreamId stream,
                       std::span<const absl::string_view> pieces);

 private:
  bool Skips(StreamId stream);

  const size_t bytes_min_;
  Compressor compressor_;
  std::string joined_;
  std::string room_;
  absl::flat_hash_map<StreamId, int> skips_left_;
};

// The size of the batch, or nothing if the frame's header is invalid or exceeds
// kExpandedBatchBytesMax.
std::optional<uint32_t> ExpandedBytes(absl::string_view compressed);

// Writes the batch to `out`, from `offset` to its new end. Errors: DataLoss.
// Thread-safe.
absl::Status ExpandBatch(absl::string_view compressed, std::string* out,
                         size_t offset = 0,
                         const ZSTD_DDict_s* dictionary = nullptr);

}  // namespace trireme

#endif  // TRIREME_STORAGE_BASE_BATCH_COMPRESSION_H_
