#include "server/streams/reading/checkpoint_lag.h"

#include <algorithm>

#include "storage/base/status_macros.h"

namespace trireme {

absl::StatusOr<std::optional<int64_t>> MillisBehind(
    const ShardReader& reader, const Stream& stream, const Shard& shard,
    const LeasePosition& checkpoint, absl::Time now, bool* has_missed,
    Counter* oldest) {
  Counter next = 0;
  switch (checkpoint.kind) {
    case LeasePositionKind::kTrimHorizon:
      break;
    case LeasePositionKind::kAtTimestamp: {
      ASSIGN_OR_RETURN(
          next, reader.FindTime(stream, shard,
                                absl::FromUnixMillis(checkpoint.timestamp_ms)));
      break;
    }
    case LeasePositionKind::kSequenceNumber:
      next = checkpoint.counter + 1;
      break;
    case LeasePositionKind::kLatest:
    case LeasePositionKind::kShardEnd:
      return std::nullopt;
  }
  constexpr RunLimits kOneRecord = {1, 1};
  ASSIGN_OR_RETURN(const ShardRead read,
                   reader.Read(stream, shard, next, kOneRecord));
  if (read.outcome == ReadOutcome::kNotHereYet) return std::nullopt;
  if (has_missed != nullptr &&
      checkpoint.kind == LeasePositionKind::kSequenceNumber)
    *has_missed = read.skipped_expired;
  if (read.outcome != ReadOutcome::kRecords) {
    if (reader.IsStale(shard, read)) return std::nullopt;
    return 0;
  }
  if (oldest != nullptr) *oldest = read.run.next - 1;
  const int64_t now_ms = absl::ToUnixMillis(now);
  return std::max<int64_t>(1, now_ms - read.run.last_arrival_ms);
}

}  // namespace trireme
