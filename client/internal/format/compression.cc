#include "client/internal/format/compression.h"

#include <utility>

#include "client/error.h"
#include "client/internal/format/aggregation.h"

namespace trireme::client {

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
