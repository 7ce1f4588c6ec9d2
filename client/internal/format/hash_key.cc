#include "client/hash_key.h"

#include <endian.h>

#include <bit>
#include <cstdint>

#include "absl/strings/str_format.h"
#include "proto/common/records/aggregated_record.h"

namespace trireme::client {

std::optional<Md5Digest> Md5(absl::string_view bytes) { return Md5Sum(bytes); }

std::optional<HashKey> HashKeyOf(absl::string_view partition_key,
                                 absl::string_view explicit_hash_key) {
  if (!explicit_hash_key.empty()) return ParseHashKey(explicit_hash_key);
  const std::optional<Md5Digest> digest = Md5(partition_key);
  if (!digest.has_value()) return std::nullopt;
  const auto halves = std::bit_cast<std::array<uint64_t, 2>>(*digest);
  return absl::MakeUint128(be64toh(halves[0]), be64toh(halves[1]));
}

std::optional<HashKey> ParseHashKey(absl::string_view text) {
  return ParseDecimalHashKey(text);
}

std::string HashKeyText(HashKey key) { return absl::StrFormat("%d", key); }

std::optional<HashKeyRange> ParseHashKeyRange(const v1::HashKeyRange& range) {
  const auto first = ParseHashKey(range.starting_hash_key());
  const auto last = ParseHashKey(range.ending_hash_key());
  if (!first.has_value() || !last.has_value()) return std::nullopt;
  return HashKeyRange{*first, *last};
}

}  // namespace trireme::client
