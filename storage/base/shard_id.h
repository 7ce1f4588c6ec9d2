// A shard's id as clients write it ("shardId-000000000007"): only another
// spelling of its index (docs/reference/contract.md#names-and-values,
// docs/reference/contract.md#hash-keys).
#ifndef TRIREME_STORAGE_BASE_SHARD_ID_H_
#define TRIREME_STORAGE_BASE_SHARD_ID_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/base/ids.h"

namespace trireme {

// "shardId-" and 12 digits.
std::string ShardIdToString(ShardIndex shard);
// Also takes "7" and "shardId-7". Validation error for what no shard id may
// hold, ResourceNotFound for a name that is no shard's.
absl::StatusOr<ShardIndex> ParseShardId(absl::string_view text,
                                        absl::string_view member = "shardId");

}  // namespace trireme

#endif  // TRIREME_STORAGE_BASE_SHARD_ID_H_
