// Counts the partition keys of a stream's newest records (SampleHotKeys).
#ifndef TRIREME_SERVER_CLUSTER_INSPECTION_HOT_KEYS_H_
#define TRIREME_SERVER_CLUSTER_INSPECTION_HOT_KEYS_H_

#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/streams/reading/shard_reader.h"
#include "storage/catalog/catalog.h"
#include "trireme/v1/inspection.pb.h"

namespace trireme {

// Samples each of `shards`, or all open shards if there are none. The logs
// must be fresh. The sample ends early once `is_late`. Blocks.
absl::StatusOr<v1::SampleHotKeysResponse> CountHotKeys(
    const ShardReader& reader, const Stream& stream,
    const std::vector<const Shard*>& shards, absl::Time now,
    absl::FunctionRef<bool()> is_late);

}  // namespace trireme

#endif  // TRIREME_SERVER_CLUSTER_INSPECTION_HOT_KEYS_H_
