// StateMachine applies committed entries to the node's RocksDB: records to
// shard logs, commands to the catalogue and the groups' shard tables, each
// atomically with its group's applied index (docs/internals/storage-format.md).
//
// It owns the classes that do the other work on that state, and passes the rest
// of ReplicatedState on to them.
//
// Owned by a Node. Apply is called by the applier; reading is thread-safe.
// After a crash the store holds every group's state at its durable index, and
// the entries behind it are applied again from the segment log.
#ifndef TRIREME_STORAGE_STATE_STATE_MACHINE_H_
#define TRIREME_STORAGE_STATE_STATE_MACHINE_H_

#include <atomic>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "storage/shards/shard_log.h"
#include "storage/shards/stream_sizes.h"
#include "storage/state/partition_mover.h"
#include "storage/state/record_expiry.h"
#include "storage/state/replicated_state.h"
#include "storage/state/snapshot_installer.h"
#include "storage/state/state_flusher.h"
#include "storage/state/state_writer.h"
#include "storage/state/stored_state.h"

namespace trireme {

namespace v1 {
class RestoreShardCommand;
}
struct RecoveredState;

class StateMachine : public ReplicatedState {
 public:
  static absl::StatusOr<std::unique_ptr<StateMachine>> Open(
      const std::string& directory, const StateMachineOptions& options);

  // Whether a serialized command can be parsed. Protobuf serializes text that
  // is not UTF-8, but does not parse it. Errors: kValidation.
  static absl::Status CheckCommand(absl::string_view bytes);

  // ReplicatedState
  absl::StatusOr<ApplyResult> Apply(const CommittedEntry& entry) override;
  AppliedPosition Applied(GroupId group) const override {
    return flusher_.Applied(group);
  }
  AppliedPosition Durable(GroupId group) const override {
    return flusher_.Durable(group);
  }
  absl::Status Flush() override { return flusher_.Flush(); }
  absl::StatusOr<std::string> DescribeHeld(GroupId group) override {
    return installer_.DescribeHeld(group);
  }
  absl::StatusOr<std::unique_ptr<StateSource>> OpenSource(
      GroupId group, absl::string_view held) override;
  absl::Status InstallChunk(GroupId group, absl::string_view chunk) override {
    return installer_.InstallChunk(group, chunk);
  }
  absl::Status FinishInstall(GroupId group,
                             const AppliedPosition& position) override {
    return installer_.FinishInstall(group, position);
  }
  absl::StatusOr<std::unique_ptr<DigestSource>> OpenDigest(
      GroupId group) override;
  absl::Status Distrust(absl::string_view why) override;

  StateFlusher& flusher() { return flusher_; }
  SnapshotInstaller& installer() { return installer_; }
  RecordExpiry& expiry() { return expiry_; }
  PartitionMover& mover() { return mover_; }

  // True when there was no store yet and Open made one.
  bool created() const { return state_->created; }
  const Catalog& catalog() const { return state_->catalog; }
  const LeaseTable& leases() const { return state_->leases; }
  const ItemTableSet& tables() const { return state_->tables; }
  const ShardLog& shard_log() const { return shard_log_; }
  const Store& store() const { return *state_->store; }
  const StreamSizes& stream_sizes() const { return stream_sizes_; }
  const ShardTable& shards() const { return state_->shards; }
  const TierOptions& tier_options() const { return state_->options.tier; }
  const TierReader& tier() const { return state_->tier_reader; }
  // Thread-safe, from memory.
  ShardState GetShardState(GroupId group, ShardKey shard) const {
    return shards().State(group, shard);
  }
  // What is known of those who put to the shard exactly once. Reads the store.
  absl::StatusOr<std::vector<ProducerRow>> ProducersOf(GroupId group,
                                                       ShardKey shard) const;
  // Looks at the producers of a group, between two entries.
  void InspectProducers(GroupId group,
                        absl::FunctionRef<void(const Producers&)> inspect);
  // The last stream of which a shard has had too many producers for a put, if
  // there has been one since the last call.
  std::optional<StreamId> TakeProducerRejection();

  // What Apply has left for a moment in which nobody waits, as in Store.
  absl::Status WriteBlocks() { return state_->store->WriteBlocks(); }
  // For the node's end: a Flush() that waits for space fails, now and later,
  // and so does a read from the tier.
  void StopWaiting();
  // DataLoss once a read has met damaged records.
  absl::Status damage() const { return store().damage(); }
  uint64_t bytes_on_disk() const { return store().bytes_on_disk(); }
  size_t partition_count() const {
    return state_->partitions->partition_count();
  }

 private:
  explicit StateMachine(RecoveredState recovered);
  absl::Status CheckKnown(GroupId group) const;

  // These add to the writer's batch.
  absl::StatusOr<ApplyResult> ApplyPayload(const CommittedEntry& entry,
                                           AppliedPosition* position)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(writer_.mu);
  absl::StatusOr<ApplyResult> ApplyRecords(const CommittedEntry& entry,
                                           const DecodedPayload& payload,
                                           int64_t stamp_ms)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(writer_.mu);
  // What is to be written of a batch, after its producers were heard.
  absl::StatusOr<AppliedBatch> Decide(const CommittedEntry& entry,
                                      const ShardBatch& batch,
                                      const ShardRecord& shard,
                                      int64_t stamp_ms)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(writer_.mu);
  // Batches whose shards go on in partitions of the same class.
  absl::Status PutBatches(const CommittedEntry& entry, RetentionClass retention,
                          std::span<const AppliedBatch* const> batches,
                          int64_t stamp_ms)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(writer_.mu);
  absl::StatusOr<ApplyResult> ExecuteInMetaGroup(const CommittedEntry& entry,
                                                 const v1::Command& command,
                                                 int64_t stamp_ms)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(writer_.mu);
  absl::StatusOr<ApplyResult> ExecuteInDataGroup(const CommittedEntry& entry,
                                                 const v1::Command& command,
                                                 int64_t stamp_ms)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(writer_.mu);
  ApplyResult ApplyToCatalog(LogIndex index, const v1::Command& command,
                             int64_t stamp_ms)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(writer_.mu);
  absl::StatusOr<ApplyResult> RestoreShard(
      const CommittedEntry& entry, const v1::RestoreShardCommand& command,
      int64_t stamp_ms) ABSL_EXCLUSIVE_LOCKS_REQUIRED(writer_.mu);
  absl::StatusOr<ApplyResult> RegisterTierObject(const CommittedEntry& entry,
                                                 absl::string_view row)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(writer_.mu);

  // Set at construction.
  const std::unique_ptr<StoredState> state_;
  const ShardLog shard_log_{&store(), state_->partitions.get(), &shards(),
                            &tier()};
  StreamSizes stream_sizes_{&store(), state_->partitions.get(), &tier(),
                            tier_options().cache_bytes / kTierMemoShare};
  StateFlusher flusher_;
  StateWriter writer_;
  SnapshotInstaller installer_{state_.get(), &flusher_, &writer_};
  RecordExpiry expiry_{state_.get(), &flusher_, &writer_};
  PartitionMover mover_{state_.get(), &flusher_, &writer_, &installer_,
                        &stream_sizes_};

  std::atomic<uint32_t> rejecting_stream_ = 0;  // 0: none.
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_STATE_STATE_MACHINE_H_
