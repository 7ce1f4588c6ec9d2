// Decompresses bytes from outside, within a limit.
#ifndef TRIREME_PROTO_COMMON_RECORDS_BOUNDED_DECODING_H_
#define TRIREME_PROTO_COMMON_RECORDS_BOUNDED_DECODING_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace trireme {

// What a decoder made of a part of its input.
struct DecoderStep {
  size_t read = 0;
  size_t written = 0;
  bool is_whole = false;  // What was read ends where its content does.
  bool is_damaged = false;
};

using StepDecoder = absl::FunctionRef<DecoderStep(absl::string_view packed,
                                                  char* to, size_t room)>;

// The buffer grows with the content. Errors: InvalidArgument for corrupt data,
// OutOfRange for truncated data, and ResourceExhausted beyond `bytes_max`.
absl::StatusOr<std::string> DecodeAll(StepDecoder decoder,
                                      absl::string_view packed,
                                      uint64_t bytes_max,
                                      size_t first_room = 16 << 10);

// Errors: as above. A window beyond `window_log_max` is ResourceExhausted too.
absl::StatusOr<std::string> DecompressZstd(
    absl::string_view packed, uint64_t bytes_max,
    std::optional<int> window_log_max = std::nullopt);

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_RECORDS_BOUNDED_DECODING_H_
