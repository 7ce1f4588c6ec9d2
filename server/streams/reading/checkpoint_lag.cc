#include "server/streams/reading/checkpoint_lag.h"

#include <algorithm>

#include "server/streams/reading/tiered_backlog.h"
#include "storage/base/status_macros.h"

namespace trireme {

absl::StatusOr<std::optional<int64_t>> MillisBehind(
    const ShardReader& reader, const Stream& stream, const Shard& shard,
    const LeasePosition& checkpoint, absl::Time now, bool* has_missed,
    Counter* oldest) {
  Counter next = 0;
  int64_t since_ms = absl::ToUnixMillis(reader.ExpiredBefore(stream));
  switch (checkpoint.kind) {
    case LeasePositionKind::kTrimHorizon:
      break;
    case LeasePositionKind::kAtTimestamp:
      since_ms = std::max(since_ms, checkpoint.timestamp_ms);
      break;
    case LeasePositionKind::kSequenceNumber:
      next = checkpoint.counter + 1;
      break;
    case LeasePositionKind::kLatest:
    case LeasePositionKind::kShardEnd:
      return std::nullopt;
  }
  const int64_t now_ms = absl::ToUnixMillis(now);
  const bool tells_missed =
      has_missed != nullptr &&
      checkpoint.kind == LeasePositionKind::kSequenceNumber;
  ASSIGN_OR_RETURN(
      const std::optional<TieredBacklog> tiered,
      FindTieredBacklog(reader.logs(), stream.id, shard, next, since_ms));
  if (tiered.has_value()) {
    if (tells_missed) *has_missed = tiered->has_missed;
    return std::max<int64_t>(1, now_ms - tiered->oldest_ms);
  }
  if (checkpoint.kind == LeasePositionKind::kAtTimestamp) {
    ASSIGN_OR_RETURN(
        next, reader.FindTime(stream, shard,
                              absl::FromUnixMillis(checkpoint.timestamp_ms)));
  }
  constexpr RunLimits kOneRecord = {1, 1};
  ASSIGN_OR_RETURN(const ShardRead read,
                   reader.Read(stream, shard, next, kOneRecord));
  if (read.outcome == ReadOutcome::kNotHereYet) return std::nullopt;
  if (tells_missed) *has_missed = read.skipped_expired;
  if (read.outcome != ReadOutcome::kRecords) {
    if (reader.IsStale(shard, read)) return std::nullopt;
    return 0;
  }
  if (oldest != nullptr) *oldest = read.run.next - 1;
  return std::max<int64_t>(1, now_ms - read.run.last_arrival_ms);
}

}  // namespace trireme
