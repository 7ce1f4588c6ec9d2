#include "proto/common/records/batch_compression.h"

#include <zstd.h>
#include <zstd_errors.h>

#include "absl/strings/str_cat.h"
#include "proto/common/check.h"
#include "proto/common/records/compressed_record.h"

namespace trireme {
namespace {

// Deleted streams would otherwise stay in the table.
constexpr size_t kSkippedStreamsMax = 4'096;

ZSTD_DCtx* ThreadDecompressor() {
  thread_local const std::unique_ptr<ZSTD_DCtx, size_t (*)(ZSTD_DCtx*)> context(
      ZSTD_createDCtx(), &ZSTD_freeDCtx);
  CHECK(context != nullptr, "out of memory");
  return context.get();
}

// A hash table that fits the L1 cache saves a tenth of level 1's time, for 1 to
// 6% more bytes. Smaller inputs are faster with zstd's own choice.
void ChooseMatchFinder(ZSTD_CCtx* context, int level, size_t bytes) {
  constexpr size_t kLargeBytesMin = 32 << 10;
  constexpr int kHashLog = 12;
  constexpr int kMatchBytesMin = 7;
  constexpr int kLevelDefault = 0;
  // A frame that did not fit its buffer is still open.
  ZSTD_CCtx_reset(context, ZSTD_reset_session_only);
  const bool is_fast = level == kZstdLevel && bytes >= kLargeBytesMin;
  ZSTD_CCtx_setParameter(context, ZSTD_c_hashLog,
                         is_fast ? kHashLog : kLevelDefault);
  ZSTD_CCtx_setParameter(context, ZSTD_c_minMatch,
                         is_fast ? kMatchBytesMin : kLevelDefault);
}

absl::Status CannotExpand(absl::string_view why) {
  return absl::DataLossError(
      absl::StrCat("cannot decompress a batch of records: ", why));
}

}  // namespace

void Compressor::FreeContext::operator()(ZSTD_CCtx* context) const {
  ZSTD_freeCCtx(context);
}

absl::string_view Compressor::Compress(absl::string_view bytes,
                                       std::string* room) {
  if (bytes.empty()) return {};
  if (context_ == nullptr) {
    context_.reset(ZSTD_createCCtx());
    CHECK(context_ != nullptr, "out of memory");
    ZSTD_CCtx_setParameter(context_.get(), ZSTD_c_compressionLevel, level_);
    ZSTD_CCtx_setParameter(context_.get(), ZSTD_c_checksumFlag,
                           use_ == Use::kStorage ? 1 : 0);
  }
  ChooseMatchFinder(context_.get(), level_, bytes.size());
  const size_t capacity =
      bytes.size() - (use_ == Use::kStorage ? bytes.size() / 8 : 1);
  if (room->size() < capacity) room->resize(capacity);
  const size_t size = ZSTD_compress2(context_.get(), room->data(), capacity,
                                     bytes.data(), bytes.size());
  if (ZSTD_getErrorCode(size) == ZSTD_error_dstSize_tooSmall) return {};
  CHECK(!ZSTD_isError(size), ZSTD_getErrorName(size));
  return {room->data(), size};
}

bool BatchCompressor::Skips(uint32_t stream) {
  const auto found = skips_left_.find(stream);
  if (found == skips_left_.end()) return false;
  if (--found->second == 0) skips_left_.erase(found);
  return true;
}

std::string BatchCompressor::Compress(
    uint32_t stream, std::span<const absl::string_view> pieces) {
  if (Skips(stream)) return {};
  absl::string_view batch = pieces.front();
  if (pieces.size() > 1) {
    joined_.clear();
    for (const absl::string_view piece : pieces)
      joined_.append(piece.data(), piece.size());
    batch = joined_;
  }
  const absl::string_view frame = compressor_.Compress(batch, &room_);
  if (frame.empty()) {
    if (skips_left_.size() >= kSkippedStreamsMax) skips_left_.clear();
    skips_left_[stream] = kSkippedBatches;
  }
  return std::string(frame);
}

std::optional<uint32_t> ExpandedBytes(absl::string_view compressed) {
  // The values for "unknown" and "error" are above the limit as well.
  const uint64_t bytes =
      ZSTD_getFrameContentSize(compressed.data(), compressed.size());
  if (bytes == 0 || bytes > kExpandedBatchBytesMax) return std::nullopt;
  return static_cast<uint32_t>(bytes);
}

// RFC 8878, section 3.1.1.1.
bool IsPortableFrame(absl::string_view compressed) {
  if (!MayBeCompressed(compressed) ||
      ZSTD_findFrameCompressedSize(compressed.data(), compressed.size()) !=
          compressed.size())
    return false;
  constexpr uint8_t kSingleSegment = 0x20;  // The window is the content's size.
  constexpr uint8_t kDictionaryBits = 0x03;
  const auto descriptor = static_cast<uint8_t>(compressed[4]);
  if ((descriptor & kDictionaryBits) != 0) return false;
  if ((descriptor & kSingleSegment) != 0) return true;
  const auto window = static_cast<uint8_t>(compressed[5]);
  const uint64_t base = uint64_t{1024} << (window >> 3U);
  return base + base / 8 * (window & 7U) <= kExpandedBatchBytesMax;
}

absl::Status ExpandBatch(absl::string_view compressed, std::span<char> out,
                         const ZSTD_DDict* dictionary) {
  const size_t size = ZSTD_decompress_usingDDict(
      ThreadDecompressor(), out.data(), out.size(), compressed.data(),
      compressed.size(), dictionary);
  if (ZSTD_isError(size)) return CannotExpand(ZSTD_getErrorName(size));
  return size == out.size() ? absl::OkStatus() : CannotExpand("wrong size");
}

absl::Status ExpandBatch(absl::string_view compressed, std::string* out,
                         size_t offset, const ZSTD_DDict* dictionary) {
  const std::optional<uint32_t> bytes = ExpandedBytes(compressed);
  if (!bytes.has_value()) return CannotExpand("invalid header");
  out->resize(offset + *bytes);
  return ExpandBatch(compressed, std::span(*out).subspan(offset), dictionary);
}

}  // namespace trireme
