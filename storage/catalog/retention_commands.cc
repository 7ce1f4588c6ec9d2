#include "storage/catalog/retention_commands.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "storage/shards/retention.h"
#include "trireme/internal/command.pb.h"

namespace trireme {

CatalogDecision UpdateRetention(const CatalogState& state,
                                const v1::UpdateRetentionCommand& command) {
  auto found = TakeResting(state, command.stream_id());
  if (!found.ok()) return Refuse(found.status());
  Stream& stream = **found;
  if (command.has_size_limit_bytes())
    stream.size_limit_bytes = command.size_limit_bytes();
  if (command.has_rejects_when_full())
    stream.rejects_when_full = command.rejects_when_full();
  const absl::Duration period = RetentionIn(command);
  if (period != absl::ZeroDuration() && period != stream.retention) {
    stream.status = StreamStatus::kUpdating;
    stream.retention_next = period;
    ++stream.retention_change;
    stream.retention = std::min(period, stream.retention);
  }
  CatalogDecision decision;
  decision.put = *std::move(found);
  return decision;
}

CatalogDecision CompleteRetention(const CatalogState& state,
                                  const v1::CompleteRetentionCommand& command,
                                  int64_t stamp_ms) {
  const auto found = state.catalog.Find(StreamId(command.stream_id()));
  if (found == nullptr) return RefuseUnknown(command.stream_id());
  CatalogDecision decision;
  if (found->status != StreamStatus::kUpdating ||
      !found->retention_next.has_value() ||
      command.change() != found->retention_change)
    return decision;
  auto stream = std::make_shared<Stream>(*found);
  // What has expired by now may be gone on some replicas.
  stream->trimmed_until_ms =
      found->TrimHorizonMs(ExpiryTimeOf(command, *found, stamp_ms));
  stream->retention = *found->retention_next;
  stream->retention_next.reset();
  MakeActive(stream.get());
  decision.put = std::move(stream);
  return decision;
}

CatalogDecision TrimStream(const CatalogState& state,
                           const v1::TrimStreamCommand& command) {
  auto stream = TakeLiving(state, command.stream_id());
  if (!stream.ok()) return Refuse(stream.status());
  CatalogDecision decision;
  const bool is_outdated =
      command.size_limit_bytes() != 0 &&
      (command.size_limit_bytes() != (*stream)->size_limit_bytes ||
       (*stream)->rejects_when_full);
  if (is_outdated || command.before_ms() <= (*stream)->trimmed_until_ms)
    return decision;
  (*stream)->trimmed_until_ms = command.before_ms();
  decision.put = *std::move(stream);
  return decision;
}

}  // namespace trireme
