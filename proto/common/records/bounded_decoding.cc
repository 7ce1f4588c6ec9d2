#include "proto/common/records/bounded_decoding.h"

#include <zstd.h>
#include <zstd_errors.h>

#include <algorithm>
#include <memory>

namespace trireme {

absl::StatusOr<std::string> DecodeAll(StepDecoder decoder,
                                      absl::string_view packed,
                                      uint64_t bytes_max, size_t first_room) {
  std::string content;
  size_t bytes = 0;
  DecoderStep step{.is_whole = packed.empty()};
  while (!packed.empty() || (!step.is_whole && bytes == content.size())) {
    if (bytes == content.size()) {
      // One byte more than allowed shows that there is more.
      content.resize(
          std::min<uint64_t>(std::max(2 * bytes, first_room), bytes_max + 1));
    }
    step = decoder(packed, content.data() + bytes, content.size() - bytes);
    packed.remove_prefix(step.read);
    bytes += step.written;
    if (step.is_damaged) return absl::InvalidArgumentError("corrupt");
    if (bytes > bytes_max) return absl::ResourceExhaustedError("too large");
  }
  if (!step.is_whole) return absl::OutOfRangeError("truncated");
  content.resize(bytes);
  return content;
}

absl::StatusOr<std::string> DecompressZstd(absl::string_view packed,
                                           uint64_t bytes_max,
                                           std::optional<int> window_log_max) {
  const std::unique_ptr<ZSTD_DCtx, size_t (*)(ZSTD_DCtx*)> context(
      ZSTD_createDCtx(), ZSTD_freeDCtx);
  ZSTD_DCtx_setParameter(context.get(), ZSTD_d_windowLogMax,
                         window_log_max.value_or(0));
  size_t left = 0;
  const auto decoder = [&](absl::string_view rest, char* to, size_t room) {
    ZSTD_inBuffer in{rest.data(), rest.size(), 0};
    ZSTD_outBuffer out{to, room, 0};
    left = ZSTD_decompressStream(context.get(), &out, &in);
    return DecoderStep{in.pos, out.pos, left == 0, ZSTD_isError(left) != 0};
  };
  // zstd needs no buffer of its own if the whole content fits.
  const size_t first_room = std::clamp<uint64_t>(
      ZSTD_getFrameContentSize(packed.data(), packed.size()), 1,
      ZSTD_DStreamOutSize());
  absl::StatusOr<std::string> content =
      DecodeAll(decoder, packed, bytes_max, first_room);
  if (window_log_max.has_value() &&
      ZSTD_getErrorCode(left) == ZSTD_error_frameParameter_windowTooLarge)
    return absl::ResourceExhaustedError("too large");
  return content;
}

}  // namespace trireme
