#include "storage/state/state_machine.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/str_cat.h"
#include "proto/common/check.h"
#include "storage/base/entry_payload.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/catalog/catalog_commands.h"
#include "storage/consumer_groups/consumer_group_commands.h"
#include "storage/shards/retention.h"
#include "storage/shards/shard_commands.h"
#include "storage/state/restored_shard.h"
#include "storage/state/state_recovery.h"
#include "storage/state/state_transfer.h"
#include "storage/state/watched_digest.h"
#include "storage/tables/table_commands.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

// The shard that a batch of the entry at `index` may be written to.
absl::StatusOr<ShardRecord> AdmitBatch(const ShardTable& shards, GroupId group,
                                       const ShardKey& shard, LogIndex index) {
  std::optional<ShardRecord> record = shards.Find(group, shard);
  if (!record || !record->exists()) return ShardNotOpen(shard);
  if (record->imported ||
      (record->end && MakeCounter(index, 0) >= *record->end)) {
    return MakeError(ErrorReason::kShardSealed,
                     absl::StrCat("shard ", shard.shard.value(), " of stream ",
                                  shard.stream.value(), " is closed"));
  }
  return *std::move(record);
}

// Returns a Producers::ReadRow for the group.
auto ProducerRowReader(const Store& store, GroupId group) {
  return [&store, group](ShardKey shard,
                         ProducerRowId id) -> absl::StatusOr<ProducerRow> {
    const absl::StatusOr<std::optional<std::string>> row =
        store.Get(*store.tables(), ProducerKey({group, shard, id}).view());
    RETURN_IF_ERROR(store.NoteRead(row.status()));
    if (!row->has_value())
      return absl::DataLossError("an archive of producers is missing");
    return DecodeProducerRow(**row);
  };
}

bool ParseCommand(absl::string_view bytes, v1::Command* command) {
  return command->ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
}

template <typename Decision>
ApplyResult TakeApplyResult(Decision* decision) {
  return {.status = std::move(decision->status),
          .reply = std::move(decision->reply)};
}

// For a command that the entry's group cannot execute.
absl::StatusOr<ApplyResult> RejectCommand(const CommittedEntry& entry,
                                          const v1::Command& command) {
  if (IsCatalogCommand(command) || IsShardCommand(command) ||
      command.has_consumer_groups() || command.has_tables()) {
    return ApplyResult{MakeError(
        ErrorReason::kInvalidArgument,
        "the command was sent to the wrong kind of replication group")};
  }
  // Skipping it would make this replica differ from its peers for good.
  return absl::UnimplementedError(
      absl::StrCat("entry ", entry.index, " of group ", entry.group.value(),
                   " holds a command that this version does not know; "
                   "upgrade this node"));
}

}  // namespace

StateMachine::StateMachine(RecoveredState recovered)
    : state_(std::move(recovered.stored)),
      flusher_(state_.get(), recovered.positions),
      writer_(state_.get(), &flusher_, std::move(recovered.writer_rows)) {}

absl::StatusOr<std::unique_ptr<StateMachine>> StateMachine::Open(
    const std::string& directory, const StateMachineOptions& options) {
  ASSIGN_OR_RETURN(RecoveredState recovered, OpenState(directory, options));
  return std::unique_ptr<StateMachine>(new StateMachine(std::move(recovered)));
}

absl::StatusOr<ApplyResult> StateMachine::Apply(const CommittedEntry& entry) {
  CHECK(entry.group.value() < kGroupCountMax, "no such group here");
  absl::MutexLock lock(&writer_.mu);
  AppliedPosition position = Applied(entry.group);
  if (entry.index <= position.index) return ApplyResult();
  CHECK(entry.index == position.index + 1,
        absl::StrCat("group ", entry.group.value(), " applies entry ",
                     entry.index, " after ", position.index));
  RETURN_IF_ERROR(flusher_.CheckMemory());
  position.index = entry.index;
  position.term = entry.term;
  if (entry.membership != nullptr) position.membership = entry.membership;
  writer_.Begin();
  ApplyResult result;
  if (entry.has_payload) {
    ASSIGN_OR_RETURN(result, ApplyPayload(entry, &position));
  }
  if (entry.group == kMetaGroup) writer_.batch().MarkSelfContained();
  RETURN_IF_ERROR(writer_.CommitAt(entry.group, position));
  return result;
}

absl::StatusOr<ApplyResult> StateMachine::ApplyPayload(
    const CommittedEntry& entry, AppliedPosition* position) {
  if (entry.payload == nullptr)
    return absl::InvalidArgumentError("a committed entry has no payload");
  ASSIGN_OR_RETURN(const DecodedPayload payload, DecodePayload(*entry.payload));
  // The proposers' stamps never go back; that shards are in order of time must
  // not hang on it.
  position->stamp_ms = std::max(position->stamp_ms, payload.stamp_ms);
  if (payload.kind != PayloadKind::kCommand)
    return ApplyRecords(entry, payload, position->stamp_ms);
  const auto command = std::make_shared<v1::Command>();
  if (!ParseCommand(payload.command, command.get()))
    return absl::DataLossError("an entry holds a malformed command");
  ASSIGN_OR_RETURN(
      ApplyResult result,
      entry.group == kMetaGroup
          ? ExecuteInMetaGroup(entry, *command, position->stamp_ms)
          : ExecuteInDataGroup(entry, *command, position->stamp_ms));
  result.command = command;
  return result;
}

// --- records ---

absl::StatusOr<ApplyResult> StateMachine::ApplyRecords(
    const CommittedEntry& entry, const DecodedPayload& payload,
    int64_t stamp_ms) {
  ApplyResult result;
  result.stamp_ms = stamp_ms;
  result.batches.reserve(payload.batches.size());
  std::array<std::vector<const AppliedBatch*>, kRetentionClasses.size()>
      admitted;
  for (const ShardBatch& batch : payload.batches) {
    absl::StatusOr<ShardRecord> record =
        AdmitBatch(shards(), entry.group, batch.shard, entry.index);
    if (!record.ok()) {
      result.batches.push_back({record.status(), {batch.shard}});
      continue;
    }
    ASSIGN_OR_RETURN(result.batches.emplace_back(),
                     Decide(entry, batch, *record, stamp_ms));
    const ShardBatch& written = result.batches.back().written;
    const Counter first = MakeCounter(entry.index, 0);
    result.batches.back().follows = std::min(record->next, first);
    // An interrupted catch-up may have brought the block already.
    if (record->next > first || written.record_count == 0) continue;
    const auto retention = ClassOfRetention(record->retention);
    record->GoOnIn(retention);
    record->next = first + written.record_count;
    record->last_arrival_ms = stamp_ms;
    writer_.PutShard(entry.group, {batch.shard, *std::move(record)});
    admitted[PlaceOf(retention)].push_back(&result.batches.back());
  }
  for (const RetentionClass retention : kRetentionClasses) {
    RETURN_IF_ERROR(
        PutBatches(entry, retention, admitted[PlaceOf(retention)], stamp_ms));
  }
  return result;
}

absl::StatusOr<AppliedBatch> StateMachine::Decide(const CommittedEntry& entry,
                                                  const ShardBatch& batch,
                                                  const ShardRecord& shard,
                                                  int64_t stamp_ms) {
  if (batch.stamped.empty()) return AppliedBatch{absl::OkStatus(), batch};
  const auto read = ProducerRowReader(store(), entry.group);
  ASSIGN_OR_RETURN(Producers::Decision decision,
                   writer_.rows().producers[entry.group.value()].Decide(
                       batch, {entry.index, stamp_ms, shard.created_s}, read));
  if (decision.is_full) rejecting_stream_ = batch.shard.stream.value();
  writer_.PutProducers(entry.group, std::move(decision.changes));
  return std::move(decision.batch);
}

absl::Status StateMachine::PutBatches(
    const CommittedEntry& entry, RetentionClass retention,
    std::span<const AppliedBatch* const> batches, int64_t stamp_ms) {
  if (batches.empty()) return absl::OkStatus();
  uint64_t bytes = 0;
  for (const AppliedBatch* batch : batches)
    bytes += batch->written.batch.size();
  ASSIGN_OR_RETURN(
      const Store::FamilyRef family,
      state_->partitions->of(retention).Place(
          {entry.group, entry.index, entry.index, stamp_ms, stamp_ms, bytes},
          &writer_.batch()));
  for (const AppliedBatch* applied : batches) {
    const ShardBatch& batch = applied->written;
    const Key key =
        BlockKey({entry.group, batch.shard, MakeCounter(entry.index, 0)});
    const auto header =
        MakeBlockHeader(key.view(), batch.record_count, stamp_ms, batch.batch,
                        batch.is_compressed(), BlockLink::To(applied->follows));
    writer_.batch().PutBlock(
        *family,
        {.key = key,
         .header = header,
         .records = batch.batch,
         .owner = applied->OwnerOr(entry.payload),
         .is_encrypted = !batch.is_compressed() && BeginsSealed(batch.batch)});
  }
  return absl::OkStatus();
}

// --- commands ---

absl::Status StateMachine::CheckCommand(absl::string_view bytes) {
  v1::Command command;
  if (ParseCommand(bytes, &command)) return absl::OkStatus();
  return MakeError(ErrorReason::kValidation,
                   "cannot store the request; check that all of its text is "
                   "valid UTF-8");
}

absl::StatusOr<ApplyResult> StateMachine::ExecuteInMetaGroup(
    const CommittedEntry& entry, const v1::Command& command, int64_t stamp_ms) {
  if (IsCatalogCommand(command))
    return ApplyToCatalog(entry.index, command, stamp_ms);
  if (command.has_consumer_groups()) {
    ConsumerGroupsDecision decision = DecideConsumerGroups(
        {leases().groups(), catalog(), entry.index}, command.consumer_groups());
    writer_.PutConsumerGroups(std::move(decision.changes));
    return TakeApplyResult(&decision);
  }
  if (!command.has_tables()) return RejectCommand(entry, command);
  TablesDecision decision = DecideTables(
      {tables().tables(), entry.index, stamp_ms}, command.tables());
  writer_.PutTables(std::move(decision.changes));
  return TakeApplyResult(&decision);
}

ApplyResult StateMachine::ApplyToCatalog(LogIndex index,
                                         const v1::Command& command,
                                         int64_t stamp_ms) {
  ConsumerGroups restored;
  if (command.has_restore_stream()) {
    const absl::Status decoded =
        DecodeRestoredGroups(command.restore_stream(), index, &restored);
    if (!decoded.ok()) return {decoded};
  }
  CatalogDecision decision = DecideCatalogCommand(
      {catalog(), writer_.rows().next_stream_id, catalog().group_count()},
      command, stamp_ms);
  if (decision.next_stream_id)
    writer_.PutNextStreamId(*decision.next_stream_id);
  if (decision.put != nullptr) {
    if (command.has_forget_shards()) {
      writer_.PutConsumerGroups(
          ForgetLeases(leases().groups(), catalog(), *decision.put, index));
    }
    writer_.PutStream(decision.put);
    if (command.has_restore_stream()) {
      writer_.PutConsumerGroups(
          RestoreConsumerGroups(restored, decision.put->id, index));
    }
  }
  if (decision.remove) {
    writer_.RemoveStream(*decision.remove);
    writer_.PutConsumerGroups(
        RemoveConsumerGroupsOf(leases().groups(), *decision.remove));
  }
  if (decision.account) writer_.PutAccount(*decision.account);
  return TakeApplyResult(&decision);
}

absl::StatusOr<ApplyResult> StateMachine::ExecuteInDataGroup(
    const CommittedEntry& entry, const v1::Command& command, int64_t stamp_ms) {
  const GroupId group = entry.group;
  if (command.has_claim_shards()) {
    ClaimsDecision decision = DecideClaims(writer_.rows().claims[group.value()],
                                           command.claim_shards(), stamp_ms);
    writer_.PutClaims(group, std::move(decision.claims));
    return ApplyResult{.reply = std::move(decision.reply)};
  }
  if (command.has_restore_shard())
    return RestoreShard(entry, command.restore_shard(), stamp_ms);
  if (command.has_register_tier_object())
    return RegisterTierObject(entry, command.register_tier_object());
  const Producers& producers = writer_.rows().producers[group.value()];
  if (command.has_release_producer() || command.has_sweep_producers()) {
    ASSIGN_OR_RETURN(
        Producers::Changes changes,
        DecideProducerCommand(producers, {entry.index, stamp_ms}, command,
                              ProducerRowReader(store(), group)));
    writer_.PutProducers(group, std::move(changes));
    return ApplyResult();
  }
  if (!IsShardCommand(command)) return RejectCommand(entry, command);
  ShardDecision decision = DecideShardCommand(shards(), producers, group,
                                              entry.index, stamp_ms, command);
  for (const ShardChange& change : decision.changes)
    writer_.PutShard(group, change);
  writer_.PutProducers(group, std::move(decision.producers));
  return TakeApplyResult(&decision);
}

absl::StatusOr<ApplyResult> StateMachine::RestoreShard(
    const CommittedEntry& entry, const v1::RestoreShardCommand& command,
    int64_t stamp_ms) {
  RestoredShard restored;
  const absl::Status decided =
      DecideRestoredShard(shards(), entry, command, stamp_ms, &restored);
  if (!decided.ok()) return ApplyResult{decided};
  const ShardRecord& record = restored.change.record;
  writer_.PutShard(entry.group, restored.change);
  RETURN_IF_ERROR(writer_.PutBlocks(
      entry.group, ClassOfRetention(record.retention), restored.blocks,
      [&](ShardKey) { return record.imported; }));
  return ApplyResult();
}

absl::StatusOr<ApplyResult> StateMachine::RegisterTierObject(
    const CommittedEntry& entry, absl::string_view row) {
  absl::StatusOr<TierObject> object = TierObject::Decode(entry.group, row);
  if (!object.ok()) {
    return ApplyResult{
        MakeError(ErrorReason::kInvalidArgument, object.status().message())};
  }
  const ShardDecision decision =
      DecideTierObject(shards(), entry.group, *object);
  if (!decision.status.ok()) return ApplyResult{decision.status};
  object->index = entry.index;
  RETURN_IF_ERROR(state_->tier_index.Add(*object, &writer_.batch()));
  for (const ShardChange& change : decision.changes)
    writer_.PutShard(entry.group, change);
  return ApplyResult();
}

// --- access to the state ---

// One that was added is known once the catalogue here tells of it.
absl::Status StateMachine::CheckKnown(GroupId group) const {
  if (group.value() < catalog().group_count()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "replication group ", group.value(), " does not exist on this node"));
}

absl::StatusOr<std::unique_ptr<StateSource>> StateMachine::OpenSource(
    GroupId group, absl::string_view held) {
  RETURN_IF_ERROR(CheckKnown(group));
  return OpenSnapshotSource(*state_, shard_log_, flusher_, &writer_, group,
                            held);
}

absl::StatusOr<std::unique_ptr<DigestSource>> StateMachine::OpenDigest(
    GroupId group) {
  RETURN_IF_ERROR(CheckKnown(group));
  return OpenWatchedDigest(state_.get(), &writer_, group);
}

absl::Status StateMachine::Distrust(absl::string_view why) {
  // As every read of records that finds damage.
  state_->store->NoteRead(absl::DataLossError(why)).IgnoreError();
  return absl::OkStatus();
}

void StateMachine::StopWaiting() {
  state_->store->StopWaiting();
  if (TierCache* const cache = tier().cache()) cache->Stop();
}

void StateMachine::InspectProducers(
    GroupId group, absl::FunctionRef<void(const Producers&)> inspect) {
  absl::MutexLock lock(&writer_.mu);
  inspect(writer_.rows().producers[group.value()]);
}

std::optional<StreamId> StateMachine::TakeProducerRejection() {
  const uint32_t stream = rejecting_stream_.exchange(0);
  if (stream == 0) return std::nullopt;
  return StreamId(stream);
}

absl::StatusOr<std::vector<ProducerRow>> StateMachine::ProducersOf(
    GroupId group, ShardKey shard) const {
  std::vector<ProducerRow> found;
  RETURN_IF_ERROR(store().ForEachRow(
      ShardProducersKey(group, shard), [&](auto, auto value) {
        ASSIGN_OR_RETURN(found.emplace_back(), DecodeProducerRow(value));
        return absl::OkStatus();
      }));
  return found;
}

}  // namespace trireme
