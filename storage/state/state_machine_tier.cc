// StateMachine's side of the tier: objects are registered through the log, and
// each node removes their rows when they expire, as it does with its blocks
// (docs/internals/storage-format.md#the-tiers-rows).
#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/state/state_machine.h"

namespace trireme {

absl::StatusOr<ApplyResult> StateMachine::RegisterTierObject(
    const CommittedEntry& entry, absl::string_view row) {
  ApplyResult result;
  absl::StatusOr<TierObject> object = TierObject::Decode(entry.group, row);
  if (!object.ok()) {
    result.status =
        MakeError(ErrorReason::kInvalidArgument, object.status().message());
    return result;
  }
  std::vector<ShardChange> changes;
  for (const TierRange& range : object->ranges) {
    const ShardKey log = object->PlaceOf(range).log;
    std::optional<ShardRecord> record = shards_.Find(entry.group, log);
    if (!record || !record->exists() || record->tiered_until != range.from()) {
      result.status =
          MakeError(ErrorReason::kResourceInUse,
                    absl::StrCat("object ", object->name().ToString(),
                                 " does not continue log ", range.log.value()));
      return result;
    }
    record->tiered_until = range.until();
    record->local_from = std::max(record->local_from, range.until());
    changes.push_back({log, *std::move(record)});
  }
  object->index = entry.index;
  RETURN_IF_ERROR(tier_index_.Add(*object, &batch_));
  for (const ShardChange& change : changes) PutShard(entry.group, change);
  return result;
}

// A source leaves out the blocks that are in the tier. The transfer may end at
// any chunk, so readers must know that before they can see the later blocks.
absl::Status StateMachine::InstallTiered(GroupId group,
                                         std::span<const BlockView> blocks) {
  const GroupInstall& install = installs_[group];
  std::map<ShardKey, ShardRecord> changes;
  BeginBatch();
  for (const TierObject& object : install.tier_objects()) {
    RETURN_IF_ERROR(tier_index_.Add(object, &batch_));
    // The objects of a log without a row would count as dead.
    for (const TierRange& range : object.ranges) {
      const ShardKey log = object.PlaceOf(range).log;
      if (install.RecordOf(log).exists() && !shards_.Find(group, log))
        changes[log] = ShardRecord();
    }
  }
  for (const BlockView& block : blocks) {
    const ShardKey log = block.id.shard;
    const Counter local_from = install.RecordOf(log).local_from;
    if (local_from == 0) continue;
    ShardRecord record = shards_.Find(group, log).value_or(ShardRecord());
    if (record.local_from >= local_from) continue;
    record.local_from = local_from;
    changes[log] = std::move(record);
  }
  for (const auto& [log, record] : changes) PutShard(group, {log, record});
  return batch_.bytes() == 0 ? absl::OkStatus() : WriteBatch(group);
}

absl::Status StateMachine::RestoreTierObject(const TierObject& object,
                                             absl::Duration retention) {
  const GroupId group = object.id.place.group;
  absl::MutexLock lock(&write_mu_);
  BeginBatch();
  RETURN_IF_ERROR(tier_index_.Add(object, &batch_));
  for (const TierRange& range : object.ranges) {
    const ShardKey log = object.PlaceOf(range).log;
    ShardRecord record = shards_.Find(group, log).value_or(ShardRecord());
    record.tiered_until = record.local_from = range.until();
    if (record.next == 0) record.GoOnIn(ClassOfRetention(retention));
    // The log's local blocks may have been installed already.
    record.next = std::max(record.next, range.until());
    record.last_arrival_ms = std::max(record.last_arrival_ms, range.last_ms());
    PutShard(group, {log, record});
  }
  return WriteBatch(group);
}

absl::Status StateMachine::DropTiered(const ExpiryTime& now) {
  absl::MutexLock lock(&write_mu_);
  RETURN_IF_ERROR(CheckMemory());
  BeginBatch();
  RETURN_IF_ERROR(tier_index_.RemoveDead(LockedHorizonsAt(now), &batch_));
  if (batch_.bytes() == 0) return absl::OkStatus();
  unflushed_bytes_.fetch_add(batch_.bytes(), std::memory_order_relaxed);
  return store_->Write(&batch_);
}

}  // namespace trireme
