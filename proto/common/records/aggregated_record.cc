#include "proto/common/records/aggregated_record.h"

#include <openssl/md5.h>

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"

namespace trireme {
namespace {

using Md5Digest = std::array<char, 16>;

constexpr size_t kPartitionKeyBytesMax = 1024;  // 256 characters of UTF-8.

// The record's message; none if it is not one of ours.
std::optional<v1::AggregatedRecord> Parse(absl::string_view data) {
  if (data.size() <= kAggregateOverheadBytes ||
      !absl::StartsWith(data, kAggregateMagic)) {
    return std::nullopt;
  }
  const absl::string_view digest = data.substr(data.size() - sizeof(Md5Digest));
  data.remove_prefix(kAggregateMagic.size());
  data.remove_suffix(digest.size());
  const std::optional<Md5Digest> md5 = Md5Sum(data);
  if (!md5.has_value() ||
      absl::string_view(md5->data(), md5->size()) != digest) {
    return std::nullopt;
  }
  v1::AggregatedRecord message;
  if (!message.ParseFromArray(data.data(), static_cast<int>(data.size()))) {
    return std::nullopt;
  }
  return message;
}

// What all keys of the members come to; none when they cannot be.
std::optional<uint64_t> KeyBytes(const v1::AggregatedRecord& message) {
  const auto& keys = message.partition_key_table();
  const auto& hash_keys = message.explicit_hash_key_table();
  for (const std::string& key : keys) {
    if (key.size() > kPartitionKeyBytesMax) return std::nullopt;
  }
  for (const std::string& key : hash_keys) {
    if (!ParseDecimalHashKey(key).has_value()) return std::nullopt;
  }
  uint64_t bytes = 0;
  for (const auto& member : message.records()) {
    const uint64_t key = member.partition_key_index();
    if (key >= static_cast<uint64_t>(keys.size())) return std::nullopt;
    bytes += keys[static_cast<int>(key)].size();
    if (!member.has_explicit_hash_key_index()) continue;
    const uint64_t hash_key = member.explicit_hash_key_index();
    if (hash_key >= static_cast<uint64_t>(hash_keys.size())) {
      return std::nullopt;
    }
    bytes += hash_keys[static_cast<int>(hash_key)].size();
  }
  return bytes;
}

bool IsSound(const v1::AggregatedRecord& message) {
  if (message.records_size() > kAggregateRecordsMax) return false;
  const auto bytes = KeyBytes(message);
  return bytes.has_value() && *bytes <= kAggregateKeyBytesMax;
}

}  // namespace

bool MayBeAggregated(absl::string_view data) {
  return absl::StartsWith(data, kAggregateMagic);
}

std::optional<std::vector<AggregateMember>> ReadAggregate(
    absl::string_view data) {
  std::optional<v1::AggregatedRecord> message = Parse(data);
  if (!message.has_value() || !IsSound(*message)) return std::nullopt;
  return TakeMembers(*message);
}

std::vector<AggregateMember> TakeMembers(v1::AggregatedRecord& message) {
  std::vector<AggregateMember> members;
  members.reserve(static_cast<size_t>(message.records_size()));
  for (auto& record : *message.mutable_records()) {
    AggregateMember& member = members.emplace_back();
    member.partition_key = message.partition_key_table(
        static_cast<int>(record.partition_key_index()));
    if (record.has_explicit_hash_key_index()) {
      member.explicit_hash_key = message.explicit_hash_key_table(
          static_cast<int>(record.explicit_hash_key_index()));
    }
    member.data = std::move(*record.mutable_data());
  }
  return members;
}

// OpenSSL's newer calls allocate for each digest, which takes longer than to
// hash a key.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
std::optional<Md5Digest> Md5Sum(absl::string_view bytes) {
  MD5_CTX context;
  Md5Digest digest;
  auto* const out = reinterpret_cast<unsigned char*>(digest.data());
  if (MD5_Init(&context) != 1 ||
      MD5_Update(&context, bytes.data(), bytes.size()) != 1 ||
      MD5_Final(out, &context) != 1) {
    return std::nullopt;
  }
  return digest;
}
#pragma GCC diagnostic pop

std::optional<absl::uint128> ParseDecimalHashKey(absl::string_view text) {
  // SimpleAtoi takes signs and spaces too, which the service does not.
  const bool has_zeros = text.size() > 1 && text.front() == '0';
  absl::uint128 key = 0;
  if (has_zeros ||
      !std::all_of(text.begin(), text.end(), absl::ascii_isdigit) ||
      !absl::SimpleAtoi(text, &key)) {
    return std::nullopt;
  }
  return key;
}

}  // namespace trireme
