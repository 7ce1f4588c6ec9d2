// How far a checkpoint is behind in its shard.
#ifndef TRIREME_SERVER_STREAMS_READING_CHECKPOINT_LAG_H_
#define TRIREME_SERVER_STREAMS_READING_CHECKPOINT_LAG_H_

#include <cstdint>
#include <optional>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/streams/reading/shard_reader.h"
#include "storage/catalog/catalog.h"
#include "storage/consumer_groups/lease_table.h"

namespace trireme {

// The age of the oldest record after `checkpoint`, or 0 if there is none.
// Nothing at LATEST, at the shard's end, and while this replica lags. Blocks.
// `has_missed` is set if records after a sequence number are gone, and
// `oldest` to the counter of the oldest record if it is on a disk.
absl::StatusOr<std::optional<int64_t>> MillisBehind(
    const ShardReader& reader, const Stream& stream, const Shard& shard,
    const LeasePosition& checkpoint, absl::Time now, bool* has_missed = nullptr,
    Counter* oldest = nullptr);

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_READING_CHECKPOINT_LAG_H_
