// StateMachine's side of exactly-once puts: the rows of producers, in the store
// and in memory (docs/internals/decisions/0009).
#include <utility>

#include "storage/base/status_macros.h"
#include "storage/shards/shard_commands.h"
#include "storage/state/state_machine.h"

namespace trireme {

absl::StatusOr<AppliedBatch> StateMachine::Decide(const CommittedEntry& entry,
                                                  const ShardBatch& batch,
                                                  const ShardRecord& shard,
                                                  int64_t stamp_ms) {
  if (batch.stamped.empty()) return AppliedBatch{absl::OkStatus(), batch};
  const auto read = [&](ShardKey key, ProducerRowId id) {
    return ReadProducerRow({entry.group, key, id});
  };
  ASSIGN_OR_RETURN(Producers::Decision decision,
                   producers_[entry.group.value()].Decide(
                       batch, {entry.index, stamp_ms, shard.created_s}, read));
  if (decision.is_full) rejecting_stream_ = batch.shard.stream.value();
  PutProducers(entry.group, std::move(decision.changes));
  return std::move(decision.batch);
}

absl::StatusOr<ApplyResult> StateMachine::ApplyToProducers(
    const CommittedEntry& entry, const v1::Command& command, int64_t stamp_ms) {
  const auto read = [&](ShardKey key, ProducerRowId id) {
    return ReadProducerRow({entry.group, key, id});
  };
  ASSIGN_OR_RETURN(
      Producers::Changes changes,
      DecideProducerCommand(producers_[entry.group.value()],
                            {entry.index, stamp_ms}, command, read));
  PutProducers(entry.group, std::move(changes));
  return ApplyResult();
}

absl::StatusOr<ProducerRow> StateMachine::ReadProducerRow(
    const ProducerRowPlace& place) const {
  const absl::StatusOr<std::optional<std::string>> row =
      store_->Get(*store_->tables(), ProducerKey(place).view());
  RETURN_IF_ERROR(store_->NoteRead(row.status()));
  if (!row->has_value())
    return absl::DataLossError("an archive of producers is missing");
  return DecodeProducerRow(**row);
}

void StateMachine::PutProducers(GroupId group, Producers::Changes changes) {
  for (const PlacedProducerRow& row : changes.rows) {
    // Its id is of the entry that is being applied, or the group's rows have
    // just gone.
    batch_.PutNew(*store_->tables(),
                  ProducerKey({group, row.shard, row.id}).view(),
                  EncodeProducerRow(row.row));
  }
  put_producers_.Append(std::move(changes));
}

absl::Status StateMachine::DeleteProducers(GroupId group) {
  const Key prefix = GroupProducersKey(group);
  const auto rows = store_->NewIterator(store_->tables(), prefix.PrefixEnd());
  for (rows->Seek(prefix.view()); rows->Valid(); rows->Next())
    batch_.Delete(*store_->tables(), rows->key());
  replaces_producers_ = true;
  return rows->status();
}

absl::Status StateMachine::ApplyProducers(GroupId group) {
  Producers& producers = producers_[group.value()];
  if (replaces_producers_) producers = Producers();
  RETURN_IF_ERROR(producers.Apply(std::exchange(put_producers_, {})));
  for (const ShardChange& change : shard_changes_) {
    if (change.record.dropped) producers.Drop(change.shard);
  }
  for (const auto& [shard, id] : producers.TakeDead())
    batch_.Delete(*store_->tables(), ProducerKey({group, shard, id}).view());
  return absl::OkStatus();
}

void StateMachine::InspectProducers(
    GroupId group, absl::FunctionRef<void(const Producers&)> inspect) {
  absl::MutexLock lock(&write_mu_);
  inspect(producers_[group.value()]);
}

std::optional<StreamId> StateMachine::TakeProducerRejection() {
  const uint32_t stream = rejecting_stream_.exchange(0);
  if (stream == 0) return std::nullopt;
  return StreamId(stream);
}

absl::StatusOr<std::vector<ProducerRow>> StateMachine::ProducersOf(
    GroupId group, ShardKey shard) const {
  std::vector<ProducerRow> found;
  const Key prefix = ShardProducersKey(group, shard);
  const auto rows = store_->NewIterator(store_->tables(), prefix.PrefixEnd());
  for (rows->Seek(prefix.view()); rows->Valid(); rows->Next()) {
    ASSIGN_OR_RETURN(found.emplace_back(), DecodeProducerRow(rows->value()));
  }
  RETURN_IF_ERROR(rows->status());
  return found;
}

}  // namespace trireme
