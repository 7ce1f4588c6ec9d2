#include "client/internal/format/compression.h"

#include <utility>

#include "client/error.h"

namespace trireme::client {

absl::StatusOr<std::string> Decompress(std::string data) {
  absl::StatusOr<std::string> content = DecompressRecord(std::move(data));
  if (content.ok()) return content;
  return MakeError(content.status().code(), kDecompressedTooLarge, "Decompress",
                   content.status().message());
}

}  // namespace trireme::client
