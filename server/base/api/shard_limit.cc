#include "server/base/api/shard_limit.h"

#include "absl/strings/str_cat.h"
#include "server/base/limits/limits.h"
#include "storage/base/errors.h"

namespace trireme {

uint64_t ShardsMax(const Catalog& catalog) {
  return catalog.cells().ServingCount() * kShardsOfCellMax;
}

absl::Status CheckShardLimit(const Catalog& catalog, uint64_t more,
                             const Account& account) {
  const uint64_t open = catalog.open_shard_count();
  const uint64_t limit = ShardsMax(catalog);
  if (open + more <= limit) return absl::OkStatus();
  return MakeError(
      ErrorReason::kLimitExceeded,
      absl::StrCat("This request would exceed the shard limit for the account ",
                   account.id, " in ", account.region,
                   ". Current shard count for the account: ", open,
                   ". Limit: ", limit,
                   ". Number of additional shards that would have resulted "
                   "from this request: ",
                   more, "."));
}

}  // namespace trireme
