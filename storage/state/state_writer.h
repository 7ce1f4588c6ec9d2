// StateWriter changes the StoredState in atomic batches. A caller takes `mu`,
// calls Begin, adds changes and commits them. Readers see a change in memory
// only after the store has it.
//
// Owned by the StateMachine. Mostly the applier writes, and sometimes a
// snapshot transfer or expiry.
#ifndef TRIREME_STORAGE_STATE_STATE_WRITER_H_
#define TRIREME_STORAGE_STATE_STATE_WRITER_H_

#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "absl/synchronization/mutex.h"
#include "storage/shards/claims.h"
#include "storage/shards/producers.h"
#include "storage/state/state_flusher.h"
#include "storage/state/state_watch.h"
#include "storage/state/stored_state.h"

namespace trireme {

// The copies of rows that are read only under the writer's lock.
struct WriterRows {
  // Both are by group.
  std::vector<Claims> claims = std::vector<Claims>(kGroupCountMax);
  std::vector<Producers> producers = std::vector<Producers>(kGroupCountMax);
  uint32_t next_stream_id = 1;
};

class StateWriter {
 public:
  StateWriter(StoredState* state, StateFlusher* flusher, WriterRows rows)
      : state_(state), flusher_(flusher), rows_(std::move(rows)) {}

  const WriterRows& rows() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu) {
    return rows_;
  }

  void Begin() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);
  // For rows and blocks that Commit does not have to publish.
  Store::Batch& batch() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu) { return batch_; }
  void PutShard(GroupId group, const ShardChange& change)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);
  // Blocks of one group, in any order. `is_imported` tells what their logs'
  // ShardRecord::imported will be.
  absl::Status PutBlocks(GroupId group, RetentionClass retention,
                         std::span<const BlockView> blocks,
                         absl::FunctionRef<bool(ShardKey)> is_imported)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);
  void PutClaims(GroupId group, Claims claims)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);
  void PutProducers(GroupId group, Producers::Changes changes)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);
  absl::Status DeleteProducers(GroupId group) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);
  void PutStream(std::shared_ptr<const Stream> stream)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);
  void RemoveStream(StreamId id) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);
  void PutNextStreamId(uint32_t id) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);
  void PutAccount(const AccountSettings& account)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);
  void PutConsumerGroups(std::vector<ConsumerGroupChange> changes)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);
  void ReplaceConsumerGroups(const ConsumerGroups& groups)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);
  void PutTables(std::vector<TableChange> changes)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);
  // Writes the batch, then shows readers the changes that are in it.
  absl::Status Commit(GroupId group) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);
  // The same batch also moves the group to `position`.
  absl::Status CommitAt(GroupId group, const AppliedPosition& position)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);

  // The watch gets the group's current state and each later one.
  std::shared_ptr<StateWatch> Watch(GroupId group) ABSL_LOCKS_EXCLUDED(mu);
  // Before partitions are dropped that a watch may need.
  void KeepForWatches(std::span<const TimePartitions::Expired> partitions)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);
  absl::Status DropPartitions(
      std::span<const TimePartitions::Expired> partitions)
      ABSL_LOCKS_EXCLUDED(mu);

  // Under it, only the locks inside the state's parts and the flusher's
  // positions are taken, each on its own.
  absl::Mutex mu;

 private:
  // What is published after the batch has been written.
  struct Changes {
    std::vector<std::shared_ptr<const Stream>> streams;
    std::vector<StreamId> removed_streams;
    std::optional<Claims> claims;
    Producers::Changes producers;
    bool replaces_producers = false;
    std::optional<AccountSettings> account;
    std::vector<ConsumerGroupChange> consumer_groups;
    std::optional<ConsumerGroups> replaced_consumer_groups;
    std::vector<TableChange> tables;
  };

  // Deletes the row if there is no value.
  void SetRow(absl::string_view key, std::optional<absl::string_view> value)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);
  // Makes what is in batch_ known, and adds to it that rows which mean nothing
  // any more go: a start finds what is known now, and not more.
  absl::Status ApplyProducers(GroupId group) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);

  // Set at construction.
  StoredState* const state_;
  StateFlusher* const flusher_;

  WriterRows rows_ ABSL_GUARDED_BY(mu);
  Store::Batch batch_ ABSL_GUARDED_BY(mu);
  // Every put has some, so this vector keeps its memory between batches.
  std::vector<ShardChange> shard_changes_ ABSL_GUARDED_BY(mu);
  Changes changes_ ABSL_GUARDED_BY(mu);
  // Those of digests that are being made.
  std::vector<std::weak_ptr<StateWatch>> watches_ ABSL_GUARDED_BY(mu);
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_STATE_STATE_WRITER_H_
