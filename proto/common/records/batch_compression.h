// Compression of record batches, by producers and by nodes
// (docs/internals/decisions/0021-compression.md). A compressed batch is one
// zstd frame that has its content size.
#ifndef TRIREME_PROTO_COMMON_RECORDS_BATCH_COMPRESSION_H_
#define TRIREME_PROTO_COMMON_RECORDS_BATCH_COMPRESSION_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"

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
  explicit Compressor(Use use, int level = kZstdLevel)
      : use_(use), level_(level) {}

  // Returns the frame, which is in `room`. Empty if compression would save too
  // little.
  absl::string_view Compress(absl::string_view bytes, std::string* room);

 private:
  struct FreeContext {
    void operator()(ZSTD_CCtx_s* context) const;
  };

  Use use_ = Use::kStorage;
  int level_ = kZstdLevel;
  std::unique_ptr<ZSTD_CCtx_s, FreeContext> context_;
};

// Decides which batches are worth compressing. Not thread-safe.
class BatchCompressor {
 public:
  // After a batch that did not compress, this many of the same stream are not
  // tried, so that random data costs almost nothing.
  static constexpr int kSkippedBatches = 31;

  explicit BatchCompressor(size_t bytes_min = kCompressedBatchBytesMin,
                           int level = kZstdLevel)
      : bytes_min_(bytes_min), compressor_(Compressor::Use::kStorage, level) {}

  bool Takes(size_t bytes) const {
    return bytes >= bytes_min_ && bytes <= kExpandedBatchBytesMax;
  }
  // Compresses the batch that consists of `pieces`. Empty if the batch is to be
  // stored as it is.
  std::string Compress(uint32_t stream,
                       std::span<const absl::string_view> pieces);

 private:
  bool Skips(uint32_t stream);

  const size_t bytes_min_;
  Compressor compressor_;
  std::string joined_;
  std::string room_;
  absl::flat_hash_map<uint32_t, int> skips_left_;
};

// The size of the batch, or nothing if the frame's header is invalid or exceeds
// kExpandedBatchBytesMax.
std::optional<uint32_t> ExpandedBytes(absl::string_view compressed);

// Whether the bytes are one frame that the decoder of every library takes: it
// needs no dictionary, and no window above kExpandedBatchBytesMax.
bool IsPortableFrame(absl::string_view compressed);

// Fills `out`, which has the batch's size. Errors: DataLoss. Thread-safe.
absl::Status ExpandBatch(absl::string_view compressed, std::span<char> out,
                         const ZSTD_DDict_s* dictionary = nullptr);
// The same into `out`, from `offset` to its new end.
absl::Status ExpandBatch(absl::string_view compressed, std::string* out,
                         size_t offset = 0,
                         const ZSTD_DDict_s* dictionary = nullptr);

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_RECORDS_BATCH_COMPRESSION_H_
