#include "storage/state/state_writer.h"

#include <algorithm>
#include <utility>

#include "storage/base/fixed_ints.h"
#include "storage/base/status_macros.h"
#include "storage/catalog/catalog_tables.h"
#include "storage/consumer_groups/consumer_group_rows.h"
#include "storage/tables/table_rows.h"
#include "trireme/internal/log_rows.pb.h"

namespace trireme {

void StateWriter::Begin() {
  batch_.Clear();
  shard_changes_.clear();
  changes_ = {};
}

void StateWriter::SetRow(absl::string_view key,
                         std::optional<absl::string_view> value) {
  if (value.has_value()) {
    batch_.Put(*state_->store->tables(), key, *value);
  } else {
    batch_.Delete(*state_->store->tables(), key);
  }
}

void StateWriter::PutShard(GroupId group, const ShardChange& change) {
  const Key key = ShardStateKey({group, change.shard});
  if (change.is_removed) {
    SetRow(key.view(), std::nullopt);
  } else {
    SetRow(key.view(), EncodeShardRecord(change.record));
  }
  shard_changes_.push_back(change);
}

absl::Status StateWriter::PutBlocks(
    GroupId group, RetentionClass retention, std::span<const BlockView> blocks,
    absl::FunctionRef<bool(ShardKey)> is_imported) {
  if (blocks.empty()) return absl::OkStatus();
  Arrival arrival;
  arrival.group = group;
  std::optional<LogIndex> first_index;
  arrival.first_ms = blocks.front().arrival_ms;
  arrival.last_ms = blocks.front().arrival_ms;
  for (const BlockView& block : blocks) {
    arrival.first_ms = std::min(arrival.first_ms, block.arrival_ms);
    arrival.last_ms = std::max(arrival.last_ms, block.arrival_ms);
    arrival.bytes += block.value.size();
    if (is_imported(block.id.shard)) continue;
    const LogIndex index = CounterIndex(block.id.first);
    first_index = std::min(first_index.value_or(index), index);
    arrival.last_index = std::max(arrival.last_index, index);
  }
  arrival.first_index = first_index.value_or(0);
  ASSIGN_OR_RETURN(const Store::FamilyRef family,
                   state_->partitions->of(retention).Place(arrival, &batch_));
  for (const BlockView& block : blocks)
    batch_.Put(*family, BlockKey(block.id).view(), block.value);
  return absl::OkStatus();
}

void StateWriter::PutClaims(GroupId group, Claims claims) {
  SetRow(ClaimsKey(group).view(), EncodeClaims(claims));
  changes_.claims = std::move(claims);
}

void StateWriter::PutProducers(GroupId group, Producers::Changes changes) {
  for (const PlacedProducerRow& row : changes.rows) {
    // Its id is of the entry that is being applied, or the group's rows have
    // just gone.
    batch_.PutNew(*state_->store->tables(),
                  ProducerKey({group, row.shard, row.id}).view(),
                  EncodeProducerRow(row.row));
  }
  changes_.producers.Append(std::move(changes));
}

absl::Status StateWriter::DeleteProducers(GroupId group) {
  changes_.replaces_producers = true;
  return state_->store->ForEachRow(GroupProducersKey(group),
                                   [this](auto key, auto)
                                       ABSL_NO_THREAD_SAFETY_ANALYSIS {
                                         SetRow(key, std::nullopt);
                                         return absl::OkStatus();
                                       });
}

void StateWriter::PutStream(std::shared_ptr<const Stream> stream) {
  SetRow(StreamKey(stream->id).view(), EncodeStream(*stream));
  changes_.streams.push_back(std::move(stream));
}

void StateWriter::RemoveStream(StreamId id) {
  SetRow(StreamKey(id).view(), std::nullopt);
  changes_.removed_streams.push_back(id);
}

void StateWriter::PutNextStreamId(uint32_t id) {
  rows_.next_stream_id = id;
  std::string value;
  AppendLittle(id, &value);
  SetRow(NextStreamIdKey().view(), value);
}

void StateWriter::PutAccount(const AccountSettings& account) {
  SetRow(AccountKey().view(), EncodeAccount(account));
  changes_.account = account;
}

void StateWriter::PutConsumerGroups(std::vector<ConsumerGroupChange> changes) {
  for (ConsumerGroupChange& change : changes) {
    for (const auto& [key, row] : RowChangesOf(state_->leases.groups(), change))
      SetRow(key, row);
    changes_.consumer_groups.push_back(std::move(change));
  }
}

void StateWriter::ReplaceConsumerGroups(const ConsumerGroups& groups) {
  const ConsumerGroups& before = state_->leases.groups();
  for (const auto& [id, group] : before) {
    for (const auto& [key, row] : RowChangesOf(before, {id, /*removed=*/true}))
      SetRow(key, row);
  }
  for (const auto& [key, row] : RowsOf(groups)) SetRow(key, row);
  changes_.replaced_consumer_groups = groups;
}

void StateWriter::PutTables(std::vector<TableChange> changes) {
  for (TableChange& change : changes) {
    ForRowsOf(state_->tables.tables(), change,
              [this](auto key, const auto& row)
                  ABSL_NO_THREAD_SAFETY_ANALYSIS { SetRow(key, row); });
    changes_.tables.push_back(std::move(change));
  }
}

absl::Status StateWriter::ApplyProducers(GroupId group) {
  Producers& producers = rows_.producers[group.value()];
  if (changes_.replaces_producers) producers = Producers();
  RETURN_IF_ERROR(producers.Apply(std::exchange(changes_.producers, {})));
  for (const ShardChange& change : shard_changes_) {
    if (change.record.dropped) producers.Drop(change.shard);
  }
  for (const auto& [shard, id] : producers.TakeDead())
    SetRow(ProducerKey({group, shard, id}).view(), std::nullopt);
  return absl::OkStatus();
}

absl::Status StateWriter::Commit(GroupId group) {
  // Nothing fails from here on but what stops the node.
  RETURN_IF_ERROR(ApplyProducers(group));
  RETURN_IF_ERROR(state_->store->Write(&batch_));
  flusher_->NoteWritten(batch_.bytes());
  state_->shards.Publish(group, shard_changes_);
  for (const StreamId id : changes_.removed_streams) state_->catalog.Remove(id);
  for (auto& stream : changes_.streams) state_->catalog.Put(std::move(stream));
  if (changes_.claims)
    rows_.claims[group.value()] = *std::move(changes_.claims);
  if (changes_.account) state_->catalog.PutAccount(*changes_.account);
  if (changes_.replaced_consumer_groups)
    state_->leases.Replace(*std::move(changes_.replaced_consumer_groups));
  state_->leases.Publish(changes_.consumer_groups);
  state_->tables.Publish(changes_.tables);
  return absl::OkStatus();
}

absl::Status StateWriter::CommitAt(GroupId group,
                                   const AppliedPosition& position) {
  v1::GroupRow row;
  row.set_applied_index(position.index);
  row.set_applied_term(position.term);
  row.set_stamp_ms(position.stamp_ms);
  row.set_installed_index(position.installed);
  if (position.membership != nullptr) row.set_membership(*position.membership);
  SetRow(GroupKey(group).view(), row.SerializeAsString());
  RETURN_IF_ERROR(Commit(group));
  flusher_->NoteApplied(group, position);
  std::erase_if(watches_, [&](const std::weak_ptr<StateWatch>& held) {
    const std::shared_ptr<StateWatch> watch = held.lock();
    if (watch == nullptr) return true;
    if (watch->group() == group)
      watch->OnApplied(position.index, *state_->store);
    return false;
  });
  return absl::OkStatus();
}

std::shared_ptr<StateWatch> StateWriter::Watch(GroupId group) {
  absl::MutexLock lock(&mu);
  auto watch = std::make_shared<StateWatch>(
      group, flusher_->Applied(group).index, state_->store->NewSnapshot());
  watches_.push_back(watch);
  return watch;
}

void StateWriter::KeepForWatches(
    std::span<const TimePartitions::Expired> partitions) {
  for (const std::weak_ptr<StateWatch>& held : watches_) {
    const std::shared_ptr<StateWatch> watch = held.lock();
    if (watch == nullptr) continue;
    for (const TimePartitions::Expired& partition : partitions)
      watch->Keep(partition.family);
  }
}

absl::Status StateWriter::DropPartitions(
    std::span<const TimePartitions::Expired> partitions) {
  if (partitions.empty()) return absl::OkStatus();
  // Families first: if we stop in between, a row without a family is
  // forgotten at the next start, while data without a row would stay.
  for (const TimePartitions::Expired& partition : partitions)
    RETURN_IF_ERROR(state_->store->DropFamily(partition.family));
  absl::MutexLock lock(&mu);
  Begin();
  for (const TimePartitions::Expired& partition : partitions)
    SetRow(PartitionKey(partition.id).view(), std::nullopt);
  return state_->store->Write(&batch_);
}

}  // namespace trireme
