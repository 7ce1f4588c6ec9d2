// The cluster's limit of open shards, in the service's words
// (docs/reference/grpc-api.md#streams-service, LimitExceededException).
#ifndef TRIREME_SERVER_BASE_API_SHARD_LIMIT_H_
#define TRIREME_SERVER_BASE_API_SHARD_LIMIT_H_

#include <cstdint>

#include "absl/status/status.h"
#include "server/base/api/resource_names.h"
#include "storage/catalog/catalog.h"

namespace trireme {

// How many the cluster may have: so many for each cell that gets shards.
uint64_t ShardsMax(const Catalog& catalog);
// Whether `more` open shards fit. Commands that come at the same time meet the
// limit again where they are applied (storage/catalog/catalog_decision.h).
absl::Status CheckShardLimit(const Catalog& catalog, uint64_t more,
                             const Account& account);

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_API_SHARD_LIMIT_H_
