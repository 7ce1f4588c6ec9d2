// Reads the aggregated records of Kinesis's producer library
// (docs/reference/contract.md#aggregated-records).
#ifndef TRIREME_PROTO_COMMON_RECORDS_AGGREGATED_RECORD_H_
#define TRIREME_PROTO_COMMON_RECORDS_AGGREGATED_RECORD_H_

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/numeric/int128.h"
#include "absl/strings/string_view.h"
#include "trireme/v1/aggregated_record.pb.h"

namespace trireme {

inline constexpr absl::string_view kAggregateMagic = "\xF3\x89\x9A\xC2";
// The partition key of every aggregate; its explicit hash key is the hash key
// of its first user record.
inline constexpr char kAggregatePartitionKey[] = "a";
// The magic and the MD5.
inline constexpr uint64_t kAggregateOverheadBytes = 20;
// Bounds on what a record says it holds; one that says more is no aggregate.
inline constexpr int kAggregateRecordsMax = 1 << 20;
inline constexpr uint64_t kAggregateKeyBytesMax = 64 << 20;  // All keys.

struct AggregateMember {
  std::string partition_key;
  std::string explicit_hash_key;  // Empty: none.
  std::string data;
};

// Whether the data begins as an aggregate does.
bool MayBeAggregated(absl::string_view data);

// Nothing if the magic is missing, the MD5 is wrong, the message is malformed,
// or the index of a key is outside its table.
std::optional<std::vector<AggregateMember>> ReadAggregate(
    absl::string_view data);
// Whether its producer puts those members again that a reshard has left in the
// wrong shard. Other libraries use the key of the first member, which may be
// the same.
inline bool IsAggregatedByShard(absl::string_view partition_key,
                                const std::vector<AggregateMember>& members) {
  return partition_key == kAggregatePartitionKey && !members.empty() &&
         members.front().partition_key != kAggregatePartitionKey;
}
// The indices of the keys must be valid.
std::vector<AggregateMember> TakeMembers(v1::AggregatedRecord& message);

// Nothing if OpenSSL has MD5 disabled.
std::optional<std::array<char, 16>> Md5Sum(absl::string_view bytes);
std::optional<absl::uint128> ParseDecimalHashKey(absl::string_view text);

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_RECORDS_AGGREGATED_RECORD_H_
