#include "storage/shards/shard_commands.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/shards/retention.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

ShardDecision Open(const ShardTable& shards, GroupId group, LogIndex index,
                   const v1::OpenShardsCommand& command) {
  ShardDecision decision;
  v1::OpenShardsReply reply;
  reply.set_index(index);
  decision.reply = reply.SerializeAsString();
  absl::flat_hash_set<uint32_t> seen;
  for (const v1::ShardToOpen& shard : command.shards()) {
    if (!seen.insert(shard.shard()).second) continue;
    const ShardKey key{StreamId(command.stream_id()),
                       ShardIndex(shard.shard())};
    // Blocks that an interrupted catch-up brought ahead stay its own.
    ShardRecord record = shards.FindOrNew(group, key);
    if (record.opened || record.dropped) continue;
    record.opened = true;
    record.created_s = shard.created_s();
    record.retention = RetentionIn(command);
    record.retention_change = command.retention_change();
    decision.changes.push_back({key, record});
  }
  return decision;
}

ShardDecision Drop(const ShardTable& shards, GroupId group, int64_t stamp_ms,
                   const v1::DropShardsCommand& command) {
  ShardDecision decision;
  for (const uint32_t shard : command.shards()) {
    const ShardKey key{StreamId(command.stream_id()), ShardIndex(shard)};
    ShardRecord record = shards.FindOrNew(group, key);
    if (record.dropped) continue;
    record.dropped = true;
    record.dropped_ms = stamp_ms;
    decision.changes.push_back({key, record});
  }
  return decision;
}

ShardDecision Forget(const ShardTable& shards, GroupId group,
                     const v1::ForgetLogsCommand& command) {
  ShardDecision decision;
  for (const v1::ForgetLogsCommand::Log& log : command.logs()) {
    const ShardKey key{StreamId(log.stream_id()), ShardIndex(log.shard())};
    const std::optional<ShardRecord> record = shards.Find(group, key);
    if (record && record->dropped)
      decision.changes.push_back({key, *record, /*is_removed=*/true});
  }
  return decision;
}

ShardDecision SetRetention(const ShardTable& shards, GroupId group,
                           const v1::SetRetentionCommand& command) {
  ShardDecision decision;
  for (const uint32_t shard : command.shards()) {
    const ShardKey key{StreamId(command.stream_id()), ShardIndex(shard)};
    std::optional<ShardRecord> record = shards.Find(group, key);
    if (!record || !record->exists()) continue;
    // One of a driver that was deposed may come late.
    if (command.change() < record->retention_change) continue;
    record->retention = RetentionIn(command);
    record->retention_change = command.change();
    decision.changes.push_back({key, *std::move(record)});
  }
  return decision;
}

ShardDecision TrimLogs(const ShardTable& shards, GroupId group,
                       const v1::TrimLogsCommand& command) {
  ShardDecision decision;
  for (const uint32_t log : command.logs()) {
    const ShardKey key{StreamId(command.stream_id()), ShardIndex(log)};
    std::optional<ShardRecord> record = shards.Find(group, key);
    if (!record || !record->exists() ||
        record->trimmed_until_ms >= command.before_ms())
      continue;
    record->trimmed_until_ms = command.before_ms();
    decision.changes.push_back({key, *std::move(record)});
  }
  return decision;
}

ShardDecision Seal(const ShardTable& shards, const Producers& producers,
                   GroupId group, LogIndex index,
                   const v1::SealShardsCommand& command) {
  ShardDecision decision;
  v1::SealShardsReply reply;
  for (const uint32_t shard : command.shards()) {
    const ShardKey key{StreamId(command.stream_id()), ShardIndex(shard)};
    std::optional<ShardRecord> record = shards.Find(group, key);
    if (!record || !record->exists()) {
      decision.changes.clear();
      decision.status = ShardNotOpen(key);
      return decision;
    }
    if (!record->end) {
      record->end = MakeCounter(index, 0);
      decision.changes.push_back({key, *record});
    }
    reply.add_end_counters(*record->end);
    reply.add_next_counters(record->next);
    if (record->next == 0) reply.add_without_records(key.shard.value());
    if (producers.Knows(key)) reply.add_with_producers(key.shard.value());
  }
  decision.reply = reply.SerializeAsString();
  return decision;
}

absl::StatusOr<Producers::Changes> ChangesOfImport(
    const Producers& producers, ShardKey key, LogIndex index,
    const v1::ImportProducersCommand& command) {
  if (!command.archives().empty()) {
    ASSIGN_OR_RETURN(std::vector<ProducerRow> archives,
                     ArchivesOfImport(command));
    return producers.ImportArchives(key, std::move(archives), index);
  }
  // Come again: it knows more by now. Nothing is put to it before it is told.
  Producers::Changes changes;
  if (producers.Knows(key)) return changes;
  ASSIGN_OR_RETURN(changes.rows, DecodeImport(command, index));
  return changes;
}

ShardDecision ImportProducers(const ShardTable& shards,
                              const Producers& producers, GroupId group,
                              LogIndex index,
                              const v1::ImportProducersCommand& command) {
  ShardDecision decision;
  const ShardKey key{StreamId(command.stream_id()),
                     ShardIndex(command.shard())};
  const std::optional<ShardRecord> record = shards.Find(group, key);
  if (!record || !(record->opened || record->dropped)) {
    decision.status = ShardNotOpen(key);
    return decision;
  }
  if (record->dropped) return decision;
  auto rows = ChangesOfImport(producers, key, index, command);
  if (rows.ok()) {
    decision.producers = *std::move(rows);
  } else {
    decision.status =
        MakeError(ErrorReason::kInvalidArgument, rows.status().message());
  }
  return decision;
}

}  // namespace

absl::Status ShardNotOpen(const ShardKey& key) {
  return MakeError(ErrorReason::kResourceNotFound,
                   absl::StrCat("shard ", key.shard.value(),
                                " of stream number ", key.stream.value(),
                                " is not open in this replication group"));
}

bool IsShardCommand(const v1::Command& command) {
  switch (command.command_case()) {
    case v1::Command::kOpenShards:
    case v1::Command::kDropShards:
    case v1::Command::kSealShards:
    case v1::Command::kSetRetention:
    case v1::Command::kClaimShards:
    case v1::Command::kImportProducers:
    case v1::Command::kReleaseProducer:
    case v1::Command::kSweepProducers:
    case v1::Command::kRestoreShard:
    case v1::Command::kForgetLogs:
    case v1::Command::kTrimLogs:
    case v1::Command::kRegisterTierObject:
      return true;
    default:
      return false;
  }
}

ShardDecision DecideShardCommand(const ShardTable& shards,
                                 const Producers& producers, GroupId group,
                                 LogIndex index, int64_t stamp_ms,
                                 const v1::Command& command) {
  switch (command.command_case()) {
    case v1::Command::kOpenShards:
      return Open(shards, group, index, command.open_shards());
    case v1::Command::kDropShards:
      return Drop(shards, group, stamp_ms, command.drop_shards());
    case v1::Command::kForgetLogs:
      return Forget(shards, group, command.forget_logs());
    case v1::Command::kSealShards:
      return Seal(shards, producers, group, index, command.seal_shards());
    case v1::Command::kImportProducers:
      return ImportProducers(shards, producers, group, index,
                             command.import_producers());
    case v1::Command::kTrimLogs:
      return TrimLogs(shards, group, command.trim_logs());
    case v1::Command::kSetRetention:
      return SetRetention(shards, group, command.set_retention());
    default: {
      ShardDecision decision;
      decision.status = MakeError(
          ErrorReason::kInvalidArgument,
          "a replication group for shards does not support this command");
      return decision;
    }
  }
}

absl::StatusOr<Producers::Changes> DecideProducerCommand(
    const Producers& producers, const Producers::EntryPlace& place,
    const v1::Command& command, Producers::ReadRow read) {
  Producers::Changes all;
  // Each decision is about the state before the entry, so a shard gets one.
  absl::flat_hash_set<ShardKey> seen;
  const v1::ReleaseProducerCommand& release = command.release_producer();
  for (const uint32_t shard : release.shards()) {
    const ShardKey key{StreamId(release.stream_id()), ShardIndex(shard)};
    if (!seen.insert(key).second) continue;
    ASSIGN_OR_RETURN(Producers::Changes changes,
                     producers.Release(key, release.producer(), release.epoch(),
                                       place, read));
    all.Append(std::move(changes));
  }
  for (const auto& encoded : command.sweep_producers().sweeps()) {
    const Producers::Sweep sweep = {
        {StreamId(encoded.stream_id()), ShardIndex(encoded.shard())},
        encoded.archives_through(),
        encoded.forgets_idle_before_ms(),
        encoded.forgets_released_before_ms(),
        encoded.forgets_transient_before_ms()};
    if (!seen.insert(sweep.shard).second) continue;
    ASSIGN_OR_RETURN(Producers::Changes changes,
                     producers.DecideSweep(sweep, place.index, read));
    all.Append(std::move(changes));
  }
  return all;
}

ShardDecision DecideTierObject(const ShardTable& shards, GroupId group,
                               const TierObject& object) {
  ShardDecision decision;
  for (const TierRange& range : object.ranges) {
    const ShardKey log = object.PlaceOf(range).log;
    std::optional<ShardRecord> record = shards.Find(group, log);
    if (!record || !record->exists() || record->tiered_until != range.from()) {
      return {MakeError(
          ErrorReason::kResourceInUse,
          absl::StrCat("object ", object.name().ToString(),
                       " does not continue log ", range.log.value()))};
    }
    record->tiered_until = range.until();
    record->local_from = std::max(record->local_from, range.until());
    decision.changes.push_back({log, *std::move(record)});
  }
  return decision;
}

v1::Command SweepCommandOf(std::span<const Producers::Sweep> sweeps) {
  v1::Command command;
  v1::SweepProducersCommand& all = *command.mutable_sweep_producers();
  for (const Producers::Sweep& sweep : sweeps) {
    v1::SweepProducersCommand::Sweep& encoded = *all.add_sweeps();
    encoded.set_stream_id(sweep.shard.stream.value());
    encoded.set_shard(sweep.shard.shard.value());
    encoded.set_archives_through(sweep.archives_through);
    encoded.set_forgets_idle_before_ms(sweep.forgets_idle_before_ms);
    encoded.set_forgets_released_before_ms(sweep.forgets_released_before_ms);
    encoded.set_forgets_transient_before_ms(sweep.forgets_transient_before_ms);
  }
  return command;
}

}  // namespace trireme
