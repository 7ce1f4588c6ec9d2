// StateMachine applies committed entries to the node's RocksDB: records to
// shard logs, commands to the catalogue and the groups' shard tables, each
// atomically with its group's applied index (docs/internals/storage-format.md).
//
// Owned by a Node. Apply is called by the applier; reading is thread-safe.
// After a crash the store holds every group's state at its durable index, and
// the entries behind it are applied again from the segment log.
#ifndef TRIREME_STORAGE_STATE_STATE_MACHINE_H_
#define TRIREME_STORAGE_STATE_STATE_MACHINE_H_

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "storage/base/ids.h"
#include "storage/catalog/catalog.h"
#include "storage/consumer_groups/consumer_group.h"
#include "storage/consumer_groups/lease_table.h"
#include "storage/shards/claims.h"
#include "storage/shards/partition_table.h"
#include "storage/shards/producers.h"
#include "storage/shards/reclaimer.h"
#include "storage/shards/shard_log.h"
#include "storage/shards/shard_table.h"
#include "storage/shards/stream_sizes.h"
#include "storage/state/replicated_state.h"
#include "storage/state/state_transfer.h"
#include "storage/store/block.h"
#include "storage/store/store.h"
#include "storage/tables/item_table_set.h"
#include "storage/tier/tier_index.h"
#include "storage/tier/tier_reader.h"
#include "storage/tier/tier_store.h"

namespace trireme {

namespace v1 {
class ClaimShardsCommand;
class Command;
class GroupCommand;
class RestoreShardCommand;
class TableCommand;
}  // namespace v1
struct DecodedPayload;
struct ConsumerGroupRowChange;
struct ShardBatch;
class StateWatch;

struct StateMachineOptions {
  // With which the cluster was formed, the meta group included; at least 2.
  uint32_t group_count = 9;
  std::vector<NodeId> nodes = {};  // That formed the cluster.
  // Applied bytes held in memory: a flush is due at half of it, so that what
  // is being flushed and what arrives meanwhile fit.
  uint64_t memtable_bytes_max = 256u << 20;
  uint64_t cache_bytes = 64u << 20;
  bool compresses = true;                            // The same.
  bool opens_corrupt_files = false;                  // The same.
  std::shared_ptr<FolderLimit> folder_limit;         // The same.
  std::shared_ptr<rocksdb::FileSystem> file_system;  // The same.
  // Asked while Open waits for space on a full disk; once true, Open fails.
  std::function<bool()> stop_opening;
  // Time partitions of streams with up to a day of retention
  // (docs/internals/design.md#time-partitions).
  int64_t partition_ms = 15 * 60 * 1000;
  uint64_t partition_bytes_max = 4ull << 30;
  TierOptions tier;
};

class StateMachine : public ReplicatedState {
 public:
  static absl::StatusOr<std::unique_ptr<StateMachine>> Open(
      const std::string& directory, const StateMachineOptions& options);
  ~StateMachine() override;

  // Whether a serialized command can be parsed. Protobuf serializes text that
  // is not UTF-8, but does not parse it. Errors: kValidation.
  static absl::Status CheckCommand(absl::string_view bytes);

  // ReplicatedState
  absl::StatusOr<ApplyResult> Apply(const CommittedEntry& entry) override;
  AppliedPosition Applied(GroupId group) const override;
  AppliedPosition Durable(GroupId group) const override;
  absl::Status Flush() override;
  absl::StatusOr<std::string> DescribeHeld(GroupId group) override;
  absl::StatusOr<std::unique_ptr<StateSource>> OpenSource(
      GroupId group, absl::string_view held) override;
  absl::Status InstallChunk(GroupId group, absl::string_view chunk) override;
  absl::Status FinishInstall(GroupId group,
                             const AppliedPosition& position) override;
  absl::StatusOr<std::unique_ptr<DigestSource>> OpenDigest(
      GroupId group) override;
  absl::Status Distrust(absl::string_view why) override;

  // Moves every group of a restored store forward to `index`, durably. Only for
  // a node that has never started.
  absl::Status SkipTo(LogIndex index);

  // True when there was no store yet and Open made one.
  bool created() const { return created_; }

  const Catalog& catalog() const;
  const LeaseTable& leases() const { return leases_; }
  const ItemTableSet& tables() const { return tables_; }
  const ShardLog& shard_log() const;
  const Store& store() const { return *store_; }
  const StreamSizes& stream_sizes() const { return *stream_sizes_; }
  const ShardTable& shards() const { return shards_; }
  const TierOptions& tier_options() const { return options_.tier; }
  const TierReader& tier() const { return tier_reader_; }
  // See TierIndex. It waits until their rows are gone from the store.
  std::set<StreamPlace> TakeShrunkStreams() {
    absl::MutexLock lock(&write_mu_);
    return tier_index_.TakeShrunkStreams();
  }
  // Adds an object of a restore, while its group is being installed.
  absl::Status RestoreTierObject(const TierObject& object,
                                 absl::Duration retention);
  // Thread-safe, from memory.
  ShardState GetShardState(GroupId group, ShardKey shard) const;
  // What is known of those who put to the shard exactly once. Reads the store.
  absl::StatusOr<std::vector<ProducerRow>> ProducersOf(GroupId group,
                                                       ShardKey shard) const;
  // Looks at the producers of a group, between two entries.
  void InspectProducers(GroupId group,
                        absl::FunctionRef<void(const Producers&)> inspect);
  // The last stream of which a shard has had too many producers for a put, if
  // there has been one since the last call.
  std::optional<StreamId> TakeProducerRejection();

  // Drops time partitions whose every record is older than its stream's
  // retention at `now`, and the rows of such objects in the tier. Called now
  // and then by the node's upkeep thread, even while a flush waits for space:
  // this may make some. kDiskFull when there is not even space to note it down.
  absl::Status DropExpired(const ExpiryTime& now);
  // True when DropExpired would drop something.
  bool HasExpired(const ExpiryTime& now);
  // Moves what outlives one partition, since the retention of its stream was
  // raised, to partitions that are longer, so that the partition can go.
  // Flushes; called by whoever may wait for that, as long as HasRaised. It
  // leaves a partition alone if the copies would take most of `free_bytes`.
  absl::Status KeepRaised(const ExpiryTime& now,
                          uint64_t free_bytes = UINT64_MAX);
  // True when KeepRaised would move something.
  bool HasRaised(const ExpiryTime& now, uint64_t free_bytes = UINT64_MAX);
  // Lets records be removed by the trims that the previous call found in the
  // catalog. The delay gives other nodes' readers time to learn of a trim. True
  // if more can be removed now.
  bool AdoptTrims();
  // See ShardTable.
  std::vector<ShardKey> DroppedBefore(GroupId group, int64_t time_ms,
                                      size_t count_max) const {
    return shards_.DroppedBefore(group, time_ms, count_max);
  }
  // One step of the Reclaimer. `disk.free` is what is free now.
  absl::StatusOr<bool> Reclaim(const ExpiryTime& now, Reclaimer::Disk disk,
                               Reclaimer::Confirm confirm);
  // For the thread that calls Reclaim. See Reclaimer.
  const std::string& reclaim_obstacle() const { return reclaimer_->obstacle(); }
  // What Apply has left for a moment in which nobody waits, as in Store.
  bool BlocksAreDue() const { return store_->BlocksAreDue(); }
  absl::Status WriteBlocks() { return store_->WriteBlocks(); }
  // True when so much is applied but not flushed that a flush should start.
  bool FlushDue() const;
  // A Flush that nobody waits for, which lets puts have the disk first.
  absl::Status FlushAtLeisure();
  // True while what is applied cannot be flushed because the disk is full.
  bool waits_for_space() const { return store_->waits_for_space(); }
  // For the node's end: a Flush() that waits for space fails, now and later,
  // and so does a read from the tier.
  void StopWaiting();
  // DataLoss once a read has met damaged records.
  absl::Status damage() const { return store_->damage(); }
  uint64_t bytes_on_disk() const;
  size_t partition_count() const { return partitions_->partition_count(); }

 private:
  StateMachine(std::unique_ptr<Store> store,
               const StateMachineOptions& options);

  // --- state_machine_open.cc ---
  absl::Status Load();
  absl::Status CheckFormat();
  absl::Status LoadPositions();
  absl::Status LoadShards();
  absl::Status LoadStreams();
  absl::Status LoadClaims();
  absl::Status LoadProducers();
  absl::Status LoadAccount();
  absl::Status LoadConsumerGroups();
  absl::Status LoadTables();
  void ResumePartitions();

  // --- state_machine.cc ---
  // kDiskFull when a flush is due behind one that waits for space.
  absl::Status CheckMemory() const;
  // These add to batch_ and to the changes that are published after it.
  absl::StatusOr<ApplyResult> ApplyPayload(const CommittedEntry& entry,
                                           AppliedPosition* position)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  absl::StatusOr<ApplyResult> ApplyRecords(const CommittedEntry& entry,
                                           const DecodedPayload& payload,
                                           int64_t stamp_ms)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  // Batches whose shards go on in partitions of the same class.
  absl::Status PutBatches(const CommittedEntry& entry, RetentionClass retention,
                          std::span<const AppliedBatch* const> batches,
                          int64_t stamp_ms)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  absl::StatusOr<ApplyResult> ApplyCommand(const CommittedEntry& entry,
                                           absl::string_view bytes,
                                           int64_t stamp_ms)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  absl::StatusOr<ApplyResult> Execute(const CommittedEntry& entry,
                                      const v1::Command& command,
                                      int64_t stamp_ms)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  ApplyResult ApplyToCatalog(LogIndex index, const v1::Command& command,
                             int64_t stamp_ms)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  ApplyResult ApplyToShards(const CommittedEntry& entry,
                            const v1::Command& command, int64_t stamp_ms)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  ApplyResult ApplyClaims(GroupId group, const v1::ClaimShardsCommand& command,
                          int64_t stamp_ms)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  // The shard that a batch of the entry at `index` may be written to.
  absl::StatusOr<ShardRecord> Admit(GroupId group, const ShardKey& shard,
                                    LogIndex index) const;
  void PutShard(GroupId group, const ShardChange& change)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  void PutStream(std::shared_ptr<const Stream> stream)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  void RemoveStream(StreamId id) ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  void PutClaims(GroupId group, Claims claims)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  void PutNextStreamId(uint32_t id) ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  void PutAccount(const AccountSettings& account)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  void BeginBatch() ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  void PutPosition(GroupId group, const AppliedPosition& position)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  // Writes batch_, then shows readers the changes that are in it.
  absl::Status WriteBatch(GroupId group)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  void PublishPosition(GroupId group, const AppliedPosition& position)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);

  // --- state_machine_producers.cc ---
  // What is to be written of a batch, after its producers were heard.
  absl::StatusOr<AppliedBatch> Decide(const CommittedEntry& entry,
                                      const ShardBatch& batch,
                                      const ShardRecord& shard,
                                      int64_t stamp_ms)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  absl::StatusOr<ApplyResult> ApplyToProducers(const CommittedEntry& entry,
                                               const v1::Command& command,
                                               int64_t stamp_ms)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  absl::StatusOr<ProducerRow> ReadProducerRow(
      const ProducerRowPlace& place) const;
  void PutProducers(GroupId group, Producers::Changes changes)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  // Adds to batch_ what makes the rows of the group go.
  absl::Status DeleteProducers(GroupId group)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  // Makes what is in batch_ known, and adds to it that rows which mean nothing
  // any more go: a start finds what is known now, and not more.
  absl::Status ApplyProducers(GroupId group)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);

  // --- state_machine_consumer_groups.cc ---
  ApplyResult ApplyToConsumerGroups(LogIndex index,
                                    const v1::GroupCommand& command)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  void PutConsumerGroups(std::vector<ConsumerGroupChange> changes)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  void PutConsumerGroupRows(std::span<const ConsumerGroupRowChange> rows)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  void InstallConsumerGroups(const ConsumerGroups& installed)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  void PublishConsumerGroups() ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);

  // --- state_machine_tables.cc ---
  ApplyResult ApplyToTables(LogIndex index, const v1::TableCommand& command,
                            int64_t stamp_ms)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  void PutTables(std::vector<TableChange> changes)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);

  // --- state_machine_restore.cc ---
  ApplyResult RestoreStream(LogIndex index, const v1::Command& command,
                            int64_t stamp_ms)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  absl::StatusOr<ApplyResult> RestoreShard(
      const CommittedEntry& entry, const v1::RestoreShardCommand& command,
      int64_t stamp_ms) ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);

  // --- state_machine_tier.cc ---
  absl::StatusOr<ApplyResult> RegisterTierObject(const CommittedEntry& entry,
                                                 absl::string_view row)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  // Writes what a chunk says of the tier. It must precede the chunk's blocks.
  absl::Status InstallTiered(GroupId group, std::span<const BlockView> blocks)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  absl::Status DropTiered(const ExpiryTime& now) ABSL_LOCKS_EXCLUDED(write_mu_);

  // --- state_machine_expiry.cc ---
  // Adds blocks of one group, in any order, to batch_.
  absl::Status PutBlocks(GroupId group, RetentionClass retention,
                         std::span<const BlockView* const> blocks)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  ShardRecord RecordOnceWritten(GroupId group, const ShardKey& shard) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  LogHorizons HorizonsAt(const ExpiryTime& now) ABSL_LOCKS_EXCLUDED(write_mu_);
  LogHorizons LockedHorizonsAt(const ExpiryTime& now) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  std::vector<TimePartitions::Expired> TakeExpired(const ExpiryTime& now)
      ABSL_LOCKS_EXCLUDED(write_mu_);
  absl::Status Drop(std::span<const TimePartitions::Expired> partitions);
  // The oldest partition of the class that no stream is kept in for long
  // enough, if any.
  std::optional<TimePartitions::Sealed> FindRaised(RetentionClass retention,
                                                   const ExpiryTime& now,
                                                   uint64_t free_bytes)
      ABSL_LOCKS_EXCLUDED(write_mu_);
  // Copies what is still wanted at `now` of the partition.
  absl::Status Copy(const TimePartitions::Sealed& partition,
                    RetentionClass target, const ExpiryTime& now);
  absl::Status CopyGroup(GroupId group, const TimePartitions::Sealed& partition,
                         RetentionClass target, const ExpiryTime& now);
  // Blocks in the order of keys.
  absl::Status WriteCopies(GroupId group, RetentionClass target,
                           std::span<const BlockView> blocks);

  // --- state_machine_transfer.cc ---
  absl::Status CheckKnown(GroupId group) const;
  // Those that hold blocks of the group: class by class, oldest first.
  std::vector<PartitionView> PartitionsOf(GroupId group) const;
  absl::Status InstallBlocks(GroupId group, std::span<const BlockView> blocks)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  absl::Status InstallShards(GroupId group, const GroupInstall& install)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  void InstallCatalog(const GroupInstall& install)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);

  // --- state_machine_digest.cc ---
  class Digest;
  // The store stands after entry `index` of the group.
  void TellWatches(GroupId group, LogIndex index)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  // Before partitions are dropped that a watch may need.
  void KeepForWatches(std::span<const TimePartitions::Expired> partitions)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);

  // Set at construction.
  const StateMachineOptions options_;
  const std::unique_ptr<Store> store_;
  bool created_ = false;                        // Set by Open.
  std::unique_ptr<PartitionTable> partitions_;  // Set by Open.
  ShardTable shards_;
  Catalog catalog_;
  LeaseTable leases_;
  ItemTableSet tables_;
  TierIndex tier_index_{store_.get(),
                        options_.tier.cache_bytes / kTierMemoShare};
  const TierReader tier_reader_{&options_.tier, &tier_index_};
  std::unique_ptr<ShardLog> shard_log_;        // Set by Open.
  std::unique_ptr<StreamSizes> stream_sizes_;  // Set by Open.
  std::unique_ptr<Reclaimer> reclaimer_;       // Set by Open.

  // The writer: the applier mostly, sometimes a catch-up. Under it only
  // the locks inside the objects above are taken, each on its own.
  absl::Mutex write_mu_;
  Store::Batch batch_ ABSL_GUARDED_BY(write_mu_);
  std::vector<ShardChange> shard_changes_ ABSL_GUARDED_BY(write_mu_);
  std::vector<std::shared_ptr<const Stream>> put_streams_
      ABSL_GUARDED_BY(write_mu_);
  std::vector<StreamId> removed_streams_ ABSL_GUARDED_BY(write_mu_);
  std::optional<Claims> put_claims_ ABSL_GUARDED_BY(write_mu_);
  // By group; what is published of them.
  std::vector<Claims> claims_ ABSL_GUARDED_BY(write_mu_);
  Producers::Changes put_producers_ ABSL_GUARDED_BY(write_mu_);
  std::atomic<uint32_t> rejecting_stream_ = 0;  // 0: none.
  bool replaces_producers_ ABSL_GUARDED_BY(write_mu_) = false;
  // By group. The writer's alone.
  std::vector<Producers> producers_ ABSL_GUARDED_BY(write_mu_);
  std::optional<AccountSettings> put_account_ ABSL_GUARDED_BY(write_mu_);
  std::vector<ConsumerGroupChange> consumer_group_changes_
      ABSL_GUARDED_BY(write_mu_);
  // Instead of what there was.
  std::optional<ConsumerGroups> installed_consumer_groups_
      ABSL_GUARDED_BY(write_mu_);
  std::vector<TableChange> table_changes_ ABSL_GUARDED_BY(write_mu_);
  uint32_t next_stream_id_ ABSL_GUARDED_BY(write_mu_) = 1;
  absl::flat_hash_map<GroupId, GroupInstall> installs_
      ABSL_GUARDED_BY(write_mu_);
  LogHorizons::Trims trims_ ABSL_GUARDED_BY(write_mu_);
  LogHorizons::Trims next_trims_ ABSL_GUARDED_BY(write_mu_);
  // Those of digests that are being made.
  std::vector<std::weak_ptr<StateWatch>> watches_ ABSL_GUARDED_BY(write_mu_);

  mutable absl::Mutex positions_mu_;
  std::vector<AppliedPosition> applied_ ABSL_GUARDED_BY(positions_mu_);
  std::vector<AppliedPosition> durable_ ABSL_GUARDED_BY(positions_mu_);
  // Only these blocks may leave the disk. After a crash, the node would
  // otherwise look for them here until it had applied its log again.
  std::shared_ptr<const LogHorizons::Tiered> durably_tiered_
      ABSL_GUARDED_BY(positions_mu_);

  // One flush at a time, so that unflushed_bytes_ is what RocksDB holds in
  // memory besides what is being flushed.
  absl::Mutex flush_mu_ ABSL_ACQUIRED_BEFORE(positions_mu_);
  std::atomic<uint64_t> unflushed_bytes_ = 0;
  std::atomic<uint64_t> flushing_bytes_ = 0;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_STATE_STATE_MACHINE_H_
