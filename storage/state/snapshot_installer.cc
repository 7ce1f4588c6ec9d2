#include "storage/state/snapshot_installer.h"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "proto/common/check.h"
#include "storage/base/status_macros.h"
#include "storage/shards/retention.h"
#include "storage/tables/table_rows.h"

namespace trireme {
namespace {

// Whether the source has dropped one of our logs and removed its row since. An
// interrupted transfer from a newer source may have brought logs that it has
// yet to open.
bool WasForgotten(const ShardChange& own, bool is_of_deleted_stream,
                  const GroupInstall& install) {
  const ShardRecord theirs = install.RecordOf(own.shard);
  if (theirs.opened || theirs.dropped) return false;
  return own.record.opened || own.record.dropped || is_of_deleted_stream ||
         (!own.record.imported &&
          CounterIndex(own.record.next) <= install.position().index);
}

}  // namespace

std::string SnapshotInstaller::DescribeHeld(GroupId group) const {
  // Before the logs, because it must not claim more than they have.
  const LogIndex applied = flusher_->Applied(group).index;
  std::vector<ShardChange> logs = state_->shards.List(group);
  if (group == kMetaGroup) return EncodeHeld(logs);
  logs.push_back({kHeldObjects, {.next = applied}});
  return WithExactLinks(EncodeHeld(logs));
}

absl::Status SnapshotInstaller::InstallChunk(GroupId group,
                                             absl::string_view chunk) {
  CHECK(group.value() < kGroupCountMax, "no such group here");
  absl::MutexLock lock(&writer_->mu);
  RETURN_IF_ERROR(flusher_->CheckMemory());
  std::vector<BlockView> blocks;
  const absl::Status added = installs_[group].Add(group, chunk, &blocks);
  // Damaged where it came from, or on its way: not on this disk.
  if (!added.ok()) return absl::InvalidArgumentError(added.message());
  RETURN_IF_ERROR(InstallTiered(group, blocks));
  return InstallBlocks(group, blocks);
}

// A source leaves out the blocks that are in the tier. The transfer may end at
// any chunk, so readers must know that before they can see the later blocks.
absl::Status SnapshotInstaller::InstallTiered(
    GroupId group, std::span<const BlockView> blocks) {
  const GroupInstall& install = installs_[group];
  std::map<ShardKey, ShardRecord> changes;
  writer_->Begin();
  for (const TierObject& object : install.tier_objects()) {
    RETURN_IF_ERROR(state_->tier_index.Add(object, &writer_->batch()));
    // The objects of a log without a row would count as dead.
    for (const TierRange& range : object.ranges) {
      const ShardKey log = object.PlaceOf(range).log;
      if (install.RecordOf(log).exists() && !state_->shards.Find(group, log))
        changes[log] = ShardRecord();
    }
  }
  for (const BlockView& block : blocks) {
    const ShardKey log = block.id.shard;
    const Counter local_from = install.RecordOf(log).local_from;
    if (local_from == 0) continue;
    ShardRecord record = state_->shards.FindOrNew(group, log);
    if (record.local_from >= local_from) continue;
    record.local_from = local_from;
    changes[log] = std::move(record);
  }
  for (const auto& [log, record] : changes)
    writer_->PutShard(group, {log, record});
  return writer_->batch().bytes() == 0 ? absl::OkStatus()
                                       : writer_->Commit(group);
}

absl::Status SnapshotInstaller::InstallBlocks(
    GroupId group, std::span<const BlockView> blocks) {
  // Shards of the chunk as they will be. Whether they are open, sealed or
  // dropped is not touched before FinishInstall: entries between our position
  // and the source's may still come through the log instead.
  const GroupInstall& install = installs_[group];
  absl::flat_hash_map<ShardKey, ShardRecord> shards;
  std::array<std::vector<BlockView>, kRetentionClasses.size()> wanted;
  for (const BlockView& block : blocks) {
    auto [at, is_new] = shards.try_emplace(block.id.shard);
    if (is_new) at->second = state_->shards.FindOrNew(group, block.id.shard);
    ShardRecord& record = at->second;
    if (block.id.first < record.next || record.dropped) continue;
    const ShardRecord source = install.RecordOf(block.id.shard);
    const RetentionClass retention = ClassOfRetention(source.retention);
    record.imported = source.imported;
    record.GoOnIn(retention);
    record.next = block.last() + 1;
    record.last_arrival_ms = std::max(record.last_arrival_ms, block.arrival_ms);
    wanted[PlaceOf(retention)].push_back(block);
  }
  writer_->Begin();
  for (const RetentionClass retention : kRetentionClasses)
    RETURN_IF_ERROR(PutBlocks(group, retention, wanted[PlaceOf(retention)]));
  for (const auto& [shard, record] : shards)
    writer_->PutShard(group, {shard, record});
  return writer_->Commit(group);
}

absl::Status SnapshotInstaller::PutBlocks(GroupId group,
                                          RetentionClass retention,
                                          std::span<const BlockView> blocks) {
  writer_->mu.AssertHeld();
  const auto found = installs_.find(group);
  const GroupInstall* const install =
      found == installs_.end() ? nullptr : &found->second;
  return writer_->PutBlocks(group, retention, blocks, [&](ShardKey shard) {
    const ShardRecord record = state_->shards.FindOrNew(group, shard);
    return record.opened || install == nullptr
               ? record.imported
               : install->RecordOf(shard).imported;
  });
}

absl::Status SnapshotInstaller::FinishInstall(GroupId group,
                                              const AppliedPosition& position) {
  CHECK(group.value() < kGroupCountMax, "no such group here");
  {
    absl::MutexLock lock(&writer_->mu);
    const auto install = installs_.find(group);
    if (install == installs_.end() || !install->second.complete() ||
        install->second.position().index != position.index) {
      return absl::FailedPreconditionError(
          absl::StrCat("the snapshot transfer of group ", group.value(),
                       " to index ", position.index, " is incomplete"));
    }
    // A source behind us has nothing to give.
    if (position.index > flusher_->Applied(group).index) {
      writer_->Begin();
      if (group == kMetaGroup) {
        InstallCatalog(install->second);
      } else {
        RETURN_IF_ERROR(InstallShards(group, install->second));
      }
      AppliedPosition installed = position;
      installed.installed = position.index;
      RETURN_IF_ERROR(writer_->CommitAt(group, installed));
    }
    installs_.erase(install);
  }
  return flusher_->Flush();
}

absl::Status SnapshotInstaller::InstallShards(GroupId group,
                                              const GroupInstall& install) {
  for (ShardChange& own : state_->shards.List(group)) {
    const StreamId stream = own.shard.stream;
    const bool is_deleted = stream.value() < writer_->rows().next_stream_id &&
                            state_->catalog.Find(stream) == nullptr;
    own.is_removed = WasForgotten(own, is_deleted, install);
    if (own.is_removed) writer_->PutShard(group, own);
  }
  for (const ShardChange& shard : install.shards()) {
    ShardChange merged = shard;
    // Where the source has its blocks is its own affair.
    merged.record.newest_in = ShardRecord().newest_in;
    merged.record.elsewhere.clear();
    if (const auto held = state_->shards.Find(group, shard.shard)) {
      // HideBlocksBeyond has cut the source's end, which the next block's link
      // needs. The blocks that have arrived show it.
      const bool is_cut = !shard.record.imported && held->next != 0 &&
                          CounterPosition(shard.record.next) == 0 &&
                          held->next >= shard.record.local_from;
      if (is_cut) {
        merged.record.next = held->next;
        merged.record.last_arrival_ms = held->last_arrival_ms;
      }
      // An earlier pull from a source further ahead may have brought more.
      merged.record.next = std::max(merged.record.next, held->next);
      merged.record.last_arrival_ms =
          std::max(merged.record.last_arrival_ms, held->last_arrival_ms);
      merged.record.local_from =
          std::max(shard.record.local_from, held->local_from);
      // Only a restore moves this boundary during an installation.
      merged.record.tiered_until =
          std::max(shard.record.tiered_until, held->tiered_until);
      merged.record.newest_in = held->newest_in;
      merged.record.elsewhere = held->elsewhere;
    }
    const Counter lost_until = install.LostUntil(shard.shard);
    if (lost_until > merged.record.next)
      merged.record.next = merged.record.lost_until = lost_until;
    writer_->PutShard(group, merged);
  }
  writer_->PutClaims(group, install.claims());
  RETURN_IF_ERROR(writer_->DeleteProducers(group));
  writer_->PutProducers(group, {.rows = {install.producers().begin(),
                                         install.producers().end()}});
  return absl::OkStatus();
}

void SnapshotInstaller::InstallCatalog(const GroupInstall& install) {
  absl::flat_hash_set<StreamId> kept;
  for (const auto& stream : install.streams()) kept.insert(stream->id);
  for (const auto& stream :
       state_->catalog.List("", state_->catalog.stream_count())) {
    if (!kept.contains(stream->id)) writer_->RemoveStream(stream->id);
  }
  for (const auto& stream : install.streams()) writer_->PutStream(stream);
  writer_->PutNextStreamId(install.next_stream_id());
  writer_->PutAccount(install.account());
  writer_->ReplaceConsumerGroups(install.groups());
  writer_->PutTables(Difference(state_->tables.tables(), install.tables()));
}

absl::Status SnapshotInstaller::RestoreTierObject(const TierObject& object,
                                                  absl::Duration retention) {
  const GroupId group = object.id.place.group;
  absl::MutexLock lock(&writer_->mu);
  writer_->Begin();
  RETURN_IF_ERROR(state_->tier_index.Add(object, &writer_->batch()));
  for (const TierRange& range : object.ranges) {
    const ShardKey log = object.PlaceOf(range).log;
    ShardRecord record = state_->shards.FindOrNew(group, log);
    record.tiered_until = record.local_from = range.until();
    if (record.next == 0) record.GoOnIn(ClassOfRetention(retention));
    // The log's local blocks may have been installed already.
    record.next = std::max(record.next, range.until());
    record.last_arrival_ms = std::max(record.last_arrival_ms, range.last_ms());
    writer_->PutShard(group, {log, record});
  }
  return writer_->Commit(group);
}

absl::Status SnapshotInstaller::SkipTo(LogIndex index) {
  for (uint32_t number = 0; number < state_->catalog.group_count(); ++number) {
    const GroupId group(number);
    absl::MutexLock lock(&writer_->mu);
    AppliedPosition position = flusher_->Applied(group);
    if (position.index >= index) continue;
    position.index = position.installed = index;
    writer_->Begin();
    RETURN_IF_ERROR(writer_->CommitAt(group, position));
  }
  return flusher_->Flush();
}

}  // namespace trireme
