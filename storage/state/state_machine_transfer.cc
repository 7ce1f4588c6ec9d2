// StateMachine's side of catch-up: giving a group's state to a replica that is
// too far behind, and taking it from one
// (docs/internals/replication.md#catch-up).
#include <algorithm>
#include <array>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "proto/common/check.h"
#include "storage/base/status_macros.h"
#include "storage/consumer_groups/consumer_group_rows.h"
#include "storage/shards/retention.h"
#include "storage/state/state_machine.h"
#include "storage/tables/table_rows.h"

namespace trireme {
namespace {

// What an interrupted catch-up of our own left beyond our position is not ours
// to give: a receiver would take our counters for blocks that it never gets.
void HideBlocksBeyond(LogIndex index, std::vector<ShardChange>* shards) {
  std::erase_if(*shards, [](const ShardChange& shard) {
    return !shard.record.opened && !shard.record.dropped;
  });
  for (ShardChange& shard : *shards) {
    if (shard.record.imported) continue;
    shard.record.next = std::min(shard.record.next, MakeCounter(index + 1, 0));
  }
}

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

// One that was added is known once the catalogue here tells of it.
absl::Status StateMachine::CheckKnown(GroupId group) const {
  if (group.value() < catalog_.group_count()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "replication group ", group.value(), " does not exist on this node"));
}

absl::StatusOr<std::string> StateMachine::DescribeHeld(GroupId group) {
  // Before the logs, because it must not claim more than they have.
  const LogIndex applied = Applied(group).index;
  std::vector<ShardChange> logs = shards_.List(group);
  if (group == kMetaGroup) return EncodeHeld(logs);
  logs.push_back({kHeldObjects, {.next = applied}});
  return WithExactLinks(EncodeHeld(logs));
}

absl::StatusOr<std::unique_ptr<StateSource>> StateMachine::OpenSource(
    GroupId group, absl::string_view held) {
  RETURN_IF_ERROR(CheckKnown(group));
  ASSIGN_OR_RETURN(const HeldShards held_shards, DecodeHeld(held));
  // No writer meanwhile: position, tables and snapshot are of one moment.
  absl::MutexLock lock(&write_mu_);
  const AppliedPosition position = Applied(group);
  if (group == kMetaGroup) {
    CatalogSourceParts parts;
    parts.streams = catalog_.List("", catalog_.stream_count());
    parts.next_stream_id = next_stream_id_;
    parts.account = catalog_.account();
    parts.groups = RowsOf(leases_.groups());
    parts.store = store_.get();
    parts.snapshot = store_->NewSnapshot();
    return MakeCatalogSource(group, position, std::move(parts));
  }
  ShardSourceParts parts;
  parts.store = store_.get();
  parts.log = shard_log_.get();
  if (!options_.tier.recorded_marker().empty()) parts.tier = &tier_reader_;
  parts.shards = shards_.List(group);
  parts.claims = claims_[group.value()];
  HideBlocksBeyond(position.index, &parts.shards);
  parts.snapshot = store_->NewSnapshot();
  parts.partitions = PartitionsOf(group);
  return MakeShardSource(group, position, std::move(parts), held_shards);
}

std::vector<PartitionView> StateMachine::PartitionsOf(GroupId group) const {
  std::vector<PartitionView> all;
  for (const RetentionClass retention : kRetentionClasses) {
    const TimePartitions& partitions = partitions_->of(retention);
    for (auto partition = partitions.FirstFrom(group, 0); partition;
         partition = partitions.After(group, partition->number))
      all.push_back(*partition);
  }
  return all;
}

absl::Status StateMachine::InstallChunk(GroupId group,
                                        absl::string_view chunk) {
  CHECK(group.value() < kGroupCountMax, "no such group here");
  absl::MutexLock lock(&write_mu_);
  RETURN_IF_ERROR(CheckMemory());
  std::vector<BlockView> blocks;
  const absl::Status added = installs_[group].Add(group, chunk, &blocks);
  // Damaged where it came from, or on its way: not on this disk.
  if (!added.ok()) return absl::InvalidArgumentError(added.message());
  RETURN_IF_ERROR(InstallTiered(group, blocks));
  return InstallBlocks(group, blocks);
}

absl::Status StateMachine::InstallBlocks(GroupId group,
                                         std::span<const BlockView> blocks) {
  // Shards of the chunk as they will be. Whether they are open, sealed or
  // dropped is not touched before FinishInstall: entries between our position
  // and the source's may still come through the log instead.
  const GroupInstall& install = installs_[group];
  absl::flat_hash_map<ShardKey, ShardRecord> shards;
  std::array<std::vector<const BlockView*>, kRetentionClasses.size()> wanted;
  for (const BlockView& block : blocks) {
    auto [at, is_new] = shards.try_emplace(block.id.shard);
    if (is_new) {
      at->second = shards_.Find(group, block.id.shard).value_or(ShardRecord());
    }
    ShardRecord& record = at->second;
    if (block.id.first < record.next || record.dropped) continue;
    const ShardRecord source = install.RecordOf(block.id.shard);
    const RetentionClass retention = ClassOfRetention(source.retention);
    record.imported = source.imported;
    record.GoOnIn(retention);
    record.next = block.last() + 1;
    record.last_arrival_ms = std::max(record.last_arrival_ms, block.arrival_ms);
    wanted[PlaceOf(retention)].push_back(&block);
  }
  BeginBatch();
  for (const RetentionClass retention : kRetentionClasses)
    RETURN_IF_ERROR(PutBlocks(group, retention, wanted[PlaceOf(retention)]));
  for (const auto& [shard, record] : shards) PutShard(group, {shard, record});
  return WriteBatch(group);
}

absl::Status StateMachine::FinishInstall(GroupId group,
                                         const AppliedPosition& position) {
  CHECK(group.value() < kGroupCountMax, "no such group here");
  {
    absl::MutexLock lock(&write_mu_);
    const auto install = installs_.find(group);
    if (install == installs_.end() || !install->second.complete() ||
        install->second.position().index != position.index) {
      return absl::FailedPreconditionError(
          absl::StrCat("the snapshot transfer of group ", group.value(),
                       " to index ", position.index, " is incomplete"));
    }
    // A source behind us has nothing to give.
    if (position.index > Applied(group).index) {
      BeginBatch();
      if (group == kMetaGroup) {
        InstallCatalog(install->second);
      } else {
        RETURN_IF_ERROR(InstallShards(group, install->second));
      }
      AppliedPosition installed = position;
      installed.installed = position.index;
      PutPosition(group, installed);
      RETURN_IF_ERROR(WriteBatch(group));
      PublishPosition(group, installed);
    }
    installs_.erase(install);
  }
  return Flush();
}

absl::Status StateMachine::SkipTo(LogIndex index) {
  for (uint32_t number = 0; number < catalog_.group_count(); ++number) {
    const GroupId group(number);
    absl::MutexLock lock(&write_mu_);
    AppliedPosition position = Applied(group);
    if (position.index >= index) continue;
    position.index = position.installed = index;
    BeginBatch();
    PutPosition(group, position);
    RETURN_IF_ERROR(WriteBatch(group));
    PublishPosition(group, position);
  }
  return Flush();
}

absl::Status StateMachine::InstallShards(GroupId group,
                                         const GroupInstall& install) {
  for (ShardChange& own : shards_.List(group)) {
    const StreamId stream = own.shard.stream;
    const bool is_deleted =
        stream.value() < next_stream_id_ && catalog_.Find(stream) == nullptr;
    own.is_removed = WasForgotten(own, is_deleted, install);
    if (own.is_removed) PutShard(group, own);
  }
  for (const ShardChange& shard : install.shards()) {
    ShardChange merged = shard;
    // Where the source has its blocks is its own affair.
    merged.record.newest_in = ShardRecord().newest_in;
    merged.record.elsewhere.clear();
    if (const auto held = shards_.Find(group, shard.shard)) {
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
    PutShard(group, merged);
  }
  PutClaims(group, install.claims());
  RETURN_IF_ERROR(DeleteProducers(group));
  PutProducers(group, {.rows = {install.producers().begin(),
                                install.producers().end()}});
  return absl::OkStatus();
}

void StateMachine::InstallCatalog(const GroupInstall& install) {
  absl::flat_hash_set<StreamId> kept;
  for (const auto& stream : install.streams()) kept.insert(stream->id);
  for (const auto& stream : catalog_.List("", catalog_.stream_count())) {
    if (!kept.contains(stream->id)) RemoveStream(stream->id);
  }
  for (const auto& stream : install.streams()) PutStream(stream);
  PutNextStreamId(install.next_stream_id());
  PutAccount(install.account());
  InstallConsumerGroups(install.groups());
  PutTables(Difference(tables_.tables(), install.tables()));
}

}  // namespace trireme
