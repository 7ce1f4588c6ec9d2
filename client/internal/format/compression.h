// Decompresses records whose data a Producer up to release 0.4 has compressed,
// or the user. Readers know them by their first bytes, zstd's frame magic.
#ifndef TRIREME_CLIENT_INTERNAL_FORMAT_COMPRESSION_H_
#define TRIREME_CLIENT_INTERNAL_FORMAT_COMPRESSION_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "proto/common/records/compressed_record.h"

namespace trireme::client {

// The reason of the error (client/error.h).
inline constexpr char kDecompressedTooLarge[] = "DecompressedTooLarge";

// Data that is not one whole zstd frame is returned as it is. Errors:
// ResourceExhausted (DecompressedTooLarge).
absl::StatusOr<std::string> Decompress(std::string data);

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_FORMAT_COMPRESSION_H_
