#include "storage/base/shard_id.h"

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/base/validation.h"

namespace trireme {
namespace {

constexpr absl::string_view kShardIdPrefix = "shardId-";

absl::Status NoSuchShard(absl::string_view text) {
  return MakeError(ErrorReason::kResourceNotFound,
                   absl::StrCat("Could not find shard ", text, "."));
}

}  // namespace

std::string ShardIdToString(ShardIndex shard) {
  return absl::StrCat(kShardIdPrefix,
                      absl::Dec(shard.value(), absl::kZeroPad12));
}

absl::StatusOr<ShardIndex> ParseShardId(absl::string_view text,
                                        absl::string_view member) {
  RETURN_IF_ERROR(CheckResourceName(member, text));
  // Any word may stand before the number, as with Kinesis.
  const absl::string_view digits = text.substr(text.find('-') + 1);
  if (digits.empty() || text.front() == '-') return NoSuchShard(text);
  uint64_t index = 0;
  for (const char c : digits) {
    if (!absl::ascii_isdigit(static_cast<unsigned char>(c)))
      return NoSuchShard(text);
    index = index * 10 + static_cast<uint64_t>(c - '0');
    if (index > kShardIndexMax) return NoSuchShard(text);
  }
  return ShardIndex(static_cast<uint32_t>(index));
}

}  // namespace trireme
