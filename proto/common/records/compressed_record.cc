#include "proto/common/records/compressed_record.h"

#include <zstd.h>

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "proto/common/records/aggregated_record.h"
#include "proto/common/records/bounded_decoding.h"

namespace trireme {
namespace {

constexpr absl::string_view kZstdMagic = "\x28\xB5\x2F\xFD";
// 64 MiB: of frames that do not say how long their content is.
constexpr int kWindowLogMax = 26;

// RFC 8878, section 3.1.1.1. The frame has at least its descriptor.
size_t FrameHeaderBytes(absl::string_view frame) {
  const auto descriptor = static_cast<unsigned char>(frame[kZstdMagic.size()]);
  const bool is_single_segment = (descriptor & 0x20U) != 0;
  const unsigned size_flag = descriptor >> 6U;
  const size_t window_bytes = is_single_segment ? 0 : 1;
  const size_t size_bytes =
      size_flag > 0 || is_single_segment ? 1U << size_flag : 0;
  const size_t dictionary_bytes = (1U << (descriptor & 3U)) / 2;
  return kZstdMagic.size() + 1 + window_bytes + dictionary_bytes + size_bytes;
}

}  // namespace

uint64_t DecompressedBytesMax(uint64_t compressed_bytes) {
  return std::min(kDecompressedBytesMax,
                  compressed_bytes * kCompressionRatioMax);
}

bool MayBeCompressed(absl::string_view data) {
  return absl::StartsWith(data, kZstdMagic);
}

bool IsProducerFrame(absl::string_view partition_key, absl::string_view data) {
  if (!MayBeCompressed(data)) return false;
  if (HasProducerMark(data)) return true;
  return partition_key == kAggregatePartitionKey &&
         MayBeAggregated(DecompressRecord(std::string(data)).value_or(""));
}

bool HasProducerMark(absl::string_view data) {
  return MayBeCompressed(data) && data.size() > kZstdMagic.size() &&
         absl::StartsWith(absl::ClippedSubstr(data, FrameHeaderBytes(data)),
                          kProducerMark);
}

absl::StatusOr<std::string> DecompressRecord(std::string data) {
  if (!MayBeCompressed(data)) return data;
  const uint64_t bytes_max = DecompressedBytesMax(data.size());
  const uint64_t known = ZSTD_getFrameContentSize(data.data(), data.size());
  // The codes for an unknown size and for errors are the highest numbers.
  if (known <= bytes_max || known >= ZSTD_CONTENTSIZE_ERROR) {
    const size_t first = ZSTD_findFrameCompressedSize(data.data(), data.size());
    absl::StatusOr<std::string> content = DecompressZstd(
        absl::string_view(data).substr(0, first), bytes_max, kWindowLogMax);
    if (content.ok() && first == data.size()) return content;
    if (!absl::IsResourceExhausted(content.status())) return data;
  }
  return absl::ResourceExhaustedError(absl::StrCat(
      "cannot decompress a record of ", data.size(),
      " bytes: the result exceeds the limit of ", bytes_max, " bytes"));
}

}  // namespace trireme
