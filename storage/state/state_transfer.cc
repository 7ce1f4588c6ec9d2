#include "storage/state/state_transfer.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_cat.h"
#include "storage/base/errors.h"
#include "storage/base/sequence_number.h"
#include "storage/base/status_macros.h"
#include "storage/consumer_groups/consumer_group_rows.h"
#include "storage/state/hole_finder.h"
#include "storage/state/transfer_chunk.h"

namespace trireme {
namespace {

constexpr Counter kNothingWanted = std::numeric_limits<Counter>::max();

// A data group: its claims, its shards, their producers, its objects in the
// tier, then the blocks from what the other side holds.
struct ShardSourceParts {
  const Store* store = nullptr;
  const ShardLog* log = nullptr;  // For shards with blocks in several classes.
  // Null unless it can tell a lost object from the wrong store.
  const TierReader* tier = nullptr;
  std::unique_ptr<Store::Snapshot> snapshot;
  std::vector<PartitionView> partitions;  // Class by class, oldest first.
  std::vector<ShardChange> shards;
  Claims claims;
};

class ShardSource : public StateSource {
 public:
  ShardSource(GroupId group, const AppliedPosition& position,
              ShardSourceParts parts, const HeldShards& held)
      : group_(group),
        position_(position),
        sends_exact_links_(held.contains(kHeldExactLinks)),
        parts_(std::move(parts)) {
    LogIndex lowest = std::numeric_limits<LogIndex>::max();
    if (const auto objects = held.find(kHeldObjects); objects != held.end())
      objects_after_ = objects->second;
    const bool is_for_replica = objects_after_.has_value();
    Counter until = kCounterMax;
    if (const auto entry = held.find(kHeldAcceptsHoles); entry != held.end()) {
      until = entry->second;
      if (parts_.tier != nullptr) holes_.emplace(group, parts_.tier);
    }
    // A backup that asks for the records of a hole has the producers.
    producers_ended_ = until < kCounterMax;
    for (ShardChange& shard : parts_.shards) {
      const auto found = held.find(shard.shard);
      Counter from = found == held.end() ? 0 : found->second;
      const Counter local_from = shard.record.local_from;
      if (is_for_replica) {
        from = std::max(from, local_from);
      } else {
        shard.record.tiered_until = shard.record.local_from = 0;
        trimmed_until_ms_[shard.shard] = shard.record.trimmed_until_ms;
      }
      // Nobody will read a dropped shard's blocks again.
      if (shard.record.dropped || from >= shard.record.next) continue;
      if (shard.record.imported) imported_[shard.shard] = shard.record.next;
      if (!shard.record.elsewhere.empty() || from < local_from) {
        merged_.push_back(
            {shard.shard, from, std::min(until, shard.record.next)});
        continue;
      }
      wanted_[shard.shard] = from;
      lowest = std::min(lowest, shard.record.imported ? 0 : CounterIndex(from));
    }
    std::erase_if(parts_.partitions, [lowest](const PartitionView& partition) {
      return partition.last_index < lowest;
    });
  }

  AppliedPosition position() const override { return position_; }

  absl::StatusOr<std::string> Next() override {
    if (ended_) return holes_.has_value() ? holes_->NextChunk() : std::string();
    TransferChunk chunk(group_);
    skipped_bytes_ = 0;
    if (!begun_) {
      chunk.Begin(position_);
      chunk.AddClaims(parts_.claims);
    }
    begun_ = true;
    for (; shard_ < parts_.shards.size() && !chunk.full(); ++shard_)
      chunk.AddShard(parts_.shards[shard_]);
    if (!producers_ended_ && !chunk.full()) {
      RETURN_IF_ERROR(parts_.store->NoteRead(AddProducers(&chunk)));
    }
    if (objects_after_.has_value() && !chunk.full())
      RETURN_IF_ERROR(parts_.store->NoteRead(AddTierObjects(&chunk)));
    while (partition_ < parts_.partitions.size() && !IsDue(chunk))
      RETURN_IF_ERROR(parts_.store->NoteRead(AddBlocks(&chunk)));
    if (!IsDue(chunk)) {
      // The tier may take days to read, and the rest needs neither of these.
      parts_.snapshot.reset();
      parts_.partitions.clear();
    }
    while (!merged_.empty() && !IsDue(chunk)) {
      const absl::Status added = AddMerged(&chunk);
      if (added.ok()) continue;
      RETURN_IF_ERROR(SkipLostFrame(added));
      // The receiver would time out if many lost frames made no chunk.
      return chunk.Take();
    }
    if (!IsDue(chunk)) {
      chunk.End();
      ended_ = true;
    }
    return chunk.Take();
  }

 private:
  // What is left to send of a log.
  struct MergedLog {
    ShardKey shard;
    Counter from = 0;
    Counter until = 0;
  };

  // Adds rows of producers until the chunk is full or there are no more.
  absl::Status AddProducers(TransferChunk* chunk) {
    const Key group_key = GroupProducersKey(group_);
    const auto rows = parts_.store->NewIterator(
        parts_.store->tables(), group_key.PrefixEnd(), parts_.snapshot.get());
    rows->Seek(resume_.empty() ? group_key.view() : absl::string_view(resume_));
    for (; rows->Valid() && !chunk->full(); rows->Next()) {
      const std::optional<ProducerRowPlace> place =
          DecodeProducerKey(rows->key());
      if (!place) return absl::DataLossError("malformed key of a producer");
      chunk->AddProducer(*place, rows->value());
    }
    RETURN_IF_ERROR(rows->status());
    producers_ended_ = !rows->Valid();
    resume_ = producers_ended_ ? std::string() : std::string(rows->key());
    return absl::OkStatus();
  }

  // The same for the objects that the replica lacks.
  absl::Status AddTierObjects(TransferChunk* chunk) {
    const Key group_key = Key(KeyKind::kTierObject).Then(group_.value());
    const auto rows = parts_.store->NewScan(
        parts_.store->tables(), group_key.PrefixEnd(), parts_.snapshot.get());
    rows->Seek(resume_.empty() ? group_key.view() : absl::string_view(resume_));
    for (; rows->Valid() && !chunk->full(); rows->Next()) {
      ASSIGN_OR_RETURN(const TierObject object,
                       TierObject::Decode(group_, rows->value()));
      if (object.index > objects_after_) chunk->AddTierObject(rows->value());
    }
    RETURN_IF_ERROR(rows->status());
    if (!rows->Valid()) objects_after_.reset();
    resume_ = rows->Valid() ? std::string(rows->key()) : std::string();
    return absl::OkStatus();
  }

  // Adds blocks of the current partition until the chunk is full or the
  // partition ends. The iterator is made anew each time: kept between chunks
  // it would hold on to memory that was flushed long ago.
  absl::Status AddBlocks(TransferChunk* chunk) {
    const Key group_key = GroupBlocksKey(group_);
    const auto blocks =
        parts_.store->NewIterator(parts_.partitions[partition_].family,
                                  group_key.PrefixEnd(), parts_.snapshot.get());
    blocks->Seek(resume_.empty() ? group_key.view()
                                 : absl::string_view(resume_));
    std::string expanded;
    while (blocks->Valid()) {
      if (IsDue(*chunk)) {
        resume_ = std::string(blocks->key());
        return absl::OkStatus();
      }
      const std::optional<BlockId> id = DecodeBlockKey(blocks->key());
      if (!id) return absl::DataLossError("malformed key of a block");
      const Counter from = Wanted(id->shard);
      if (from == kNothingWanted || IsLater(id->shard, id->first)) {
        blocks->Seek(ShardBlocksKey(group_, id->shard).PrefixEnd());
      } else if (id->first < from) {
        blocks->Seek(BlockKey({group_, id->shard, from}).view());
      } else {
        ASSIGN_OR_RETURN(
            const BlockView block,
            ReadStoredBlock(blocks->key(), blocks->value(), &expanded));
        AddBlock(block, chunk);
        blocks->Next();
      }
    }
    RETURN_IF_ERROR(blocks->status());
    resume_.clear();
    ++partition_;
    return absl::OkStatus();
  }

  // The next blocks of the last of the shards whose blocks must be merged, or
  // read from the tier.
  absl::Status AddMerged(TransferChunk* chunk) {
    auto& [shard, from, until] = merged_.back();
    if (from >= until) {
      merged_.pop_back();
      return absl::OkStatus();
    }
    if (holes_.has_value()) {
      ASSIGN_OR_RETURN(const std::optional<Counter> after,
                       holes_->SkipKnown(TieredPartOf(merged_.back()), until));
      from = after.value_or(from);
      if (after.has_value()) return absl::OkStatus();
    }
    ASSIGN_OR_RETURN(
        const std::vector<Block> blocks,
        parts_.log->Read(group_, shard, from, chunk->room(), /*horizon_ms=*/0));
    for (const Block& block : blocks) {
      if (IsLater(shard, block.first) || block.first >= until) break;
      const BlockId id = {group_, shard, block.first};
      std::string value;
      AddBlock(EncodeBlock({id,
                            block.record_count,
                            block.arrival_ms,
                            block.batch,
                            {},
                            block.link},
                           &value),
               chunk);
      from = block.last() + 1;
    }
    const bool ended = blocks.empty() || IsLater(shard, blocks.back().first) ||
                       blocks.back().first >= until;
    if (ended) merged_.pop_back();
    return absl::OkStatus();
  }

  // The receiver would time out if many trimmed blocks made no chunk.
  bool IsDue(const TransferChunk& chunk) const {
    return chunk.full() || skipped_bytes_ >= chunk.room();
  }

  void AddBlock(const BlockView& block, TransferChunk* chunk) {
    const auto trimmed = trimmed_until_ms_.find(block.id.shard);
    if (trimmed != trimmed_until_ms_.end() &&
        block.arrival_ms < trimmed->second) {
      skipped_bytes_ += block.value.size();
      return;
    }
    std::string value;
    chunk->AddBlock(sends_exact_links_ ? block
                                       : WithoutExactLink(block, &value));
  }

  // Returns `failure`, which is of AddMerged, unless a lost frame explains it.
  absl::Status SkipLostFrame(const absl::Status& failure) {
    if (!holes_.has_value() ||
        ReasonOf(failure) != ErrorReason::kTierUnavailable)
      return failure;
    MergedLog& log = merged_.back();
    const auto after = holes_->SkipIfLost(TieredPartOf(log), log.until);
    if (!after.has_value()) return failure;
    log.from = *after;
    return absl::OkStatus();
  }

  TierSpan TieredPartOf(const MergedLog& log) const {
    return {{group_, log.shard},
            log.from,
            parts_.log->LocalFrom(group_, log.shard)};
  }

  // Whether the block came after the moment that this source shows.
  bool IsLater(const ShardKey& shard, Counter first) const {
    const auto imported = imported_.find(shard);
    return imported == imported_.end() ? CounterIndex(first) > position_.index
                                       : first >= imported->second;
  }

  Counter Wanted(const ShardKey& shard) const {
    const auto found = wanted_.find(shard);
    return found == wanted_.end() ? kNothingWanted : found->second;
  }

  const GroupId group_;
  const AppliedPosition position_;
  const bool sends_exact_links_;
  ShardSourceParts parts_;
  HeldShards wanted_;  // Where to begin; shards that are not here are skipped.
  std::vector<MergedLog> merged_;    // The same, of others.
  std::optional<HoleFinder> holes_;  // If the receiver accepts them.
  HeldShards imported_;              // Where the imported ones among them end.
  // Only for a backup, which must not copy records that the user has deleted.
  absl::flat_hash_map<ShardKey, int64_t> trimmed_until_ms_;
  size_t skipped_bytes_ = 0;  // Of trimmed blocks, since the last chunk.
  bool begun_ = false;
  bool ended_ = false;
  size_t shard_ = 0;
  bool producers_ended_ = false;
  // The objects that were registered after this entry are yet to be sent.
  std::optional<LogIndex> objects_after_;
  size_t partition_ = 0;
  // The key to go on from among the producers, the objects, or in the
  // partition.
  std::string resume_;
};

// The meta group: all that it knows. Tables of items are read from the store.
class CatalogSource : public StateSource {
 public:
  // The caller holds the writer's lock.
  CatalogSource(const StoredState& state, uint32_t next_stream_id,
                const AppliedPosition& position)
      : position_(position),
        store_(state.store.get()),
        streams_(state.catalog.List("", state.catalog.stream_count())),
        next_stream_id_(next_stream_id),
        account_(state.catalog.account()),
        groups_(RowsOf(state.leases.groups())) {}

  AppliedPosition position() const override { return position_; }

  absl::StatusOr<std::string> Next() override {
    if (ended_) return std::string();
    TransferChunk chunk(kMetaGroup);
    if (!begun_) {
      chunk.Begin(position_);
      chunk.AddNextStreamId(next_stream_id_);
      chunk.AddAccount(account_);
    }
    begun_ = true;
    for (; stream_ < streams_.size() && !chunk.full(); ++stream_)
      chunk.AddStream(*streams_[stream_]);
    for (; group_row_ < groups_.size() && !chunk.full(); ++group_row_)
      chunk.AddConsumerGroup(groups_[group_row_]);
    if (!tables_ended_ && !chunk.full()) {
      RETURN_IF_ERROR(store_->NoteRead(AddTables(&chunk)));
    }
    if (!chunk.full()) {
      chunk.End();
      ended_ = true;
    }
    return chunk.Take();
  }

 private:
  // Adds rows of tables and items until the chunk is full or there are no more.
  absl::Status AddTables(TransferChunk* chunk) {
    const auto rows = store_->NewIterator(
        store_->tables(), Key(KeyKind::kItem).PrefixEnd(), snapshot_.get());
    const Key first(KeyKind::kItemTable);
    rows->Seek(resume_.empty() ? first.view() : absl::string_view(resume_));
    for (; rows->Valid() && !chunk->full(); rows->Next()) {
      chunk->AddItemTable(rows->key(), rows->value());
    }
    RETURN_IF_ERROR(rows->status());
    tables_ended_ = !rows->Valid();
    resume_ = tables_ended_ ? std::string() : std::string(rows->key());
    return absl::OkStatus();
  }

  const AppliedPosition position_;
  const Store* const store_;
  const std::vector<std::shared_ptr<const Stream>> streams_;
  const uint32_t next_stream_id_;
  const AccountSettings account_;
  const std::vector<ConsumerGroupRowChange> groups_;
  const std::unique_ptr<Store::Snapshot> snapshot_ = store_->NewSnapshot();
  bool begun_ = false;
  bool ended_ = false;
  size_t stream_ = 0;
  size_t group_row_ = 0;
  bool tables_ended_ = false;
  std::string resume_;  // The key to go on from among them.
};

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

}  // namespace

absl::StatusOr<std::unique_ptr<StateSource>> OpenSnapshotSource(
    const StoredState& state, const ShardLog& log, const StateFlusher& flusher,
    StateWriter* writer, GroupId group, absl::string_view held) {
  ASSIGN_OR_RETURN(const HeldShards held_shards, DecodeHeld(held));
  // No writer meanwhile: position, tables and snapshot are of one moment.
  absl::MutexLock lock(&writer->mu);
  const AppliedPosition position = flusher.Applied(group);
  if (group == kMetaGroup) {
    return std::make_unique<CatalogSource>(state, writer->rows().next_stream_id,
                                           position);
  }
  ShardSourceParts parts;
  parts.store = state.store.get();
  parts.log = &log;
  if (!state.options.tier.recorded_marker().empty())
    parts.tier = &state.tier_reader;
  parts.shards = state.shards.List(group);
  parts.claims = writer->rows().claims[group.value()];
  HideBlocksBeyond(position.index, &parts.shards);
  parts.snapshot = state.store->NewSnapshot();
  parts.partitions = state.partitions->PartitionsOf(group);
  return std::make_unique<ShardSource>(group, position, std::move(parts),
                                       held_shards);
}

}  // namespace trireme
