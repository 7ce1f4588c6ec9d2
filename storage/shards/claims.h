// Claims are how one subscription at a time gets a shard for a registered
// consumer, over the whole cluster (docs/internals/decisions/0007): what a data
// group knows of the newest, and what a command does to it, as a pure function.
#ifndef TRIREME_STORAGE_SHARDS_CLAIMS_H_
#define TRIREME_STORAGE_SHARDS_CLAIMS_H_

#include <compare>
#include <cstdint>
#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/base/ids.h"

namespace trireme {

namespace v1 {
class ClaimShardsCommand;
class ShardClaim;
}  // namespace v1

// What is claimed: a shard, for a consumer of its stream.
struct ClaimKey {
  ShardKey shard;
  uint32_t consumer = 0;  // Consumer::number

  friend auto operator<=>(const ClaimKey&, const ClaimKey&) = default;
};

struct Claim {
  uint64_t subscription = 0;
  int64_t stamp_ms = 0;  // Of the entry that granted it.
};

// Those that still hold against others, of one group.
using Claims = std::map<ClaimKey, Claim>;

ClaimKey KeyOf(const v1::ShardClaim& claim);

struct ClaimsDecision {
  std::string reply;  // ClaimShardsReply
  Claims claims;
};
ClaimsDecision DecideClaims(const Claims& held,
                            const v1::ClaimShardsCommand& command,
                            int64_t stamp_ms);

// A ClaimsRow (proto/trireme/internal/command.proto). Errors: DataLoss.
std::string EncodeClaims(const Claims& claims);
absl::StatusOr<Claims> DecodeClaims(absl::string_view row);

}  // namespace trireme

#endif  // TRIREME_STORAGE_SHARDS_CLAIMS_H_
