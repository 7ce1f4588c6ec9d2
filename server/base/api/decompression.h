// Decompresses bytes from outside, within a limit.
#ifndef TRIREME_SERVER_BASE_API_DECOMPRESSION_H_
#define TRIREME_SERVER_BASE_API_DECOMPRESSION_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace trireme {

enum class CompressedFormat { kGzip, kDeflate, kZstd };

// Errors: InvalidArgument for damaged data, OutOfRange for data that is cut
// off, and ResourceExhausted for more than `bytes_max`.
absl::StatusOr<std::string> Decompress(CompressedFormat format,
                                       absl::string_view packed,
                                       uint64_t bytes_max);

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_API_DECOMPRESSION_H_
