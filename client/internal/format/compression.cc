#include "client/internal/format/compression.h"

#include <zstd.h>

#include <utility>

#include "client/error.h"
#include "client/internal/format/aggregation.h"

namespace trireme::client {
namespace {

// In blocks so small that readers take it, however well it compresses.
std::string CompressInSmallBlocks(ZSTD_CCtx* context, absl::string_view data,
                                  int level) {
  constexpr size_t kBlock = 2 << 10;  // A block is at least 3 bytes.
  ZSTD_CCtx_reset(context, ZSTD_reset_session_and_parameters);
  ZSTD_CCtx_setParameter(context, ZSTD_c_compressionLevel, level);
  const size_t blocks = data.size() / kBlock + 1;
  std::string compressed(blocks * ZSTD_compressBound(kBlock), '\0');
  ZSTD_outBuffer out{compressed.data(), compressed.size(), 0};
  for (size_t block = 0; block < blocks; ++block) {
    const absl::string_view part = data.substr(block * kBlock, kBlock);
    ZSTD_inBuffer in{part.data(), part.size(), 0};
    ZSTD_compressStream2(context, &out, &in,
                         block + 1 < blocks ? ZSTD_e_flush : ZSTD_e_end);
  }
  compressed.resize(out.pos);
  return compressed;
}

}  // namespace

Compressor::Compressor(int level)
    : level_(level), context_(ZSTD_createCCtx()) {}

Compressor::~Compressor() { ZSTD_freeCCtx(context_); }

std::optional<std::string> Compressor::Compress(absl::string_view data) {
  std::string compressed(ZSTD_compressBound(data.size()), '\0');
  const size_t bytes =
      ZSTD_compressCCtx(context_, compressed.data(), compressed.size(),
                        data.data(), data.size(), level_);
  if (ZSTD_isError(bytes)) return std::nullopt;
  const bool is_readable = data.size() <= DecompressedBytesMax(bytes);
  const bool is_better =
      bytes + kProducerMark.size() < data.size() && is_readable;
  if (!is_better && !MayBeCompressed(data)) return std::nullopt;
  if (!is_readable)
    return WithProducerMark(CompressInSmallBlocks(context_, data, level_));
  return WithProducerMark({compressed.data(), bytes});
}

absl::StatusOr<std::string> Decompress(std::string data) {
  absl::StatusOr<std::string> content = DecompressRecord(std::move(data));
  if (content.ok()) return content;
  return MakeError(content.status().code(), kDecompressedTooLarge, "Decompress",
                   content.status().message());
}

bool IsProducerFrame(absl::string_view partition_key, absl::string_view data) {
  if (!MayBeCompressed(data)) return false;
  if (HasProducerMark(data)) return true;
  return partition_key == kAggregatePartitionKey &&
         MayBeAggregated(Decompress(std::string(data)).value_or(""));
}

}  // namespace trireme::client
