// Records whose data is one zstd frame, as the Producer writes them.
#ifndef TRIREME_PROTO_COMMON_RECORDS_COMPRESSED_RECORD_H_
#define TRIREME_PROTO_COMMON_RECORDS_COMPRESSED_RECORD_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace trireme {

// What a record's data may come to when it is decompressed, and at most so many
// times what it was: a small record must not fill a reader's memory.
inline constexpr uint64_t kDecompressedBytesMax = 64 << 20;
inline constexpr uint64_t kCompressionRatioMax = 1000;
uint64_t DecompressedBytesMax(uint64_t compressed_bytes);

// An empty raw block that is not the last. A frame may begin with one, but no
// zstd library writes it (docs/reference/contract.md#aggregated-records).
inline constexpr absl::string_view kProducerMark("\0\0\0", 3);

// Begins as a zstd frame does.
bool MayBeCompressed(absl::string_view data);
// Tells a frame of a Producer from one that the user made. Releases up to 0.3
// did not write the mark.
bool HasProducerMark(absl::string_view data);
// Whether a Producer has compressed the record, and not the user. Of the
// unmarked frames up to release 0.3, it recognizes only the aggregates.
bool IsProducerFrame(absl::string_view partition_key, absl::string_view data);

// Data that is not one whole zstd frame is returned as it is. Errors:
// ResourceExhausted.
absl::StatusOr<std::string> DecompressRecord(std::string data);

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_RECORDS_COMPRESSED_RECORD_H_
