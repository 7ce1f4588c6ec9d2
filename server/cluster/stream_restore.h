// StreamRestore makes a stream of a backup anew in a cluster that serves: its
// records with their sequence numbers and times, and the checkpoints of its
// consumer groups, its queues and its channels (docs/operate/backups.md).
//
// A value of one call, on that call's thread; blocks.
#ifndef TRIREME_SERVER_CLUSTER_STREAM_RESTORE_H_
#define TRIREME_SERVER_CLUSTER_STREAM_RESTORE_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "replication/replicas.h"
#include "server/base/api/feature_gate.h"
#include "server/base/api/upgrade.h"
#include "server/base/encryption/data_keys.h"
#include "server/base/encryption/record_encryption.h"
#include "server/cluster/reader_restore.h"
#include "server/cluster/restored_layout.h"
#include "server/streams/tables/data_key_operations.h"
#include "storage/base/clock.h"
#include "storage/catalog/catalog.h"
#include "storage/state/group_install.h"
#include "storage/store/block.h"
#include "storage/tables/item_table_set.h"
#include "trireme/internal/command.pb.h"

namespace trireme {

struct RestoreRequest {
  std::string name;              // The new stream's.
  std::string kept_name;         // In the backup.
  uint32_t retention_hours = 0;  // 0: as it was.
  MayCreateReader may_create;
};

struct RestoredStream {
  uint64_t record_count = 0;
  uint64_t expired_count = 0;  // Not restored: older than the retention.
  std::vector<RestoredReader> queues;
  std::vector<RestoredReader> channels;
};

class StreamRestore {
 public:
  // The next chunk of a group, of all runs of the backup in their order; empty:
  // there is no more.
  using NextChunk =
      absl::FunctionRef<absl::StatusOr<std::string>(GroupId group)>;

  // All pointers must outlive it.
  StreamRestore(Replicas* replicas, const Catalog* catalog,
                const FeatureGate* gate, Upgrade* upgrade,
                DataKeyOperations* keys, ReaderRestore readers, Clock* clock,
                bool encrypts_new_streams)
      : replicas_(replicas),
        catalog_(catalog),
        gate_(gate),
        upgrade_(upgrade),
        keys_(keys),
        readers_(readers),
        clock_(clock),
        encrypts_new_streams_(encrypts_new_streams),
        kept_keys_(keys->master_keys()) {}

  // Asks for the meta group first, then for those that the stream has shards
  // in. Nothing stays of a stream that cannot be restored whole. Errors:
  // kResourceNotFound for a stream that the backup does not have,
  // kResourceInUse when there is one of the new name; those of
  // RestoreStreamCommand; kKmsNotFound.
  absl::StatusOr<RestoredStream> Run(const RestoreRequest& request,
                                     NextChunk next_chunk);

 private:
  struct ShardFeed;
  using ShardFeeds = std::map<ShardIndex, ShardFeed>;  // By log.

  absl::Status ReadCatalog(const RestoreRequest& request, NextChunk next_chunk);
  absl::Status Create(const RestoreRequest& request);
  absl::Status RestoreRecords(NextChunk next_chunk);
  absl::Status RestoreGroup(GroupId group, NextChunk next_chunk);
  ShardFeeds FeedsOf(GroupId group) const;
  absl::Status BoundFeeds(ShardFeeds* feeds);
  absl::Status SealImported(LogIndex source_index, ShardFeeds* feeds);
  // Opens the new logs of open shards, and gives the entry that did it.
  absl::StatusOr<std::map<GroupId, LogIndex>> OpenNewLogs(
      const ShardFeeds& feeds);
  void RestoreReaders(const RestoreRequest& request);
  absl::Status TakeBlock(const BlockView& block, ShardFeed* feed);
  absl::Status Send(ShardFeed* feed);
  // Encrypts with the new stream's key, if the records or the stream were.
  absl::StatusOr<std::string> Renew(absl::string_view batch);
  absl::StatusOr<Encryption> AwaitKey();
  absl::Status ExplainMissingKey(const absl::Status& failure);
  // Again until it is done or its time is over: repeating it does no harm.
  ProposalOutcome Propose(GroupId group, const v1::Command& command);
  ProposalOutcome ProposeOnce(GroupId group, const v1::Command& command,
                              absl::Duration timeout);

  // Set at construction.
  Replicas* const replicas_;
  const Catalog* const catalog_;
  const FeatureGate* const gate_;
  Upgrade* const upgrade_;
  DataKeyOperations* const keys_;
  const ReaderRestore readers_;
  Clock* const clock_;
  const bool encrypts_new_streams_;  // See BrokerOptions.

  // As the backup has them.
  std::shared_ptr<const Stream> kept_;
  ConsumerGroups kept_groups_;
  ItemTableSet kept_tables_;
  DataKeys kept_keys_;
  // The new stream.
  StreamId id_;
  std::optional<RestoredLayout> layout_;  // Set by ReadCatalog.
  absl::Duration retention_;
  int64_t horizon_ms_ = 0;  // What arrived before has expired.
  RestoredStream restored_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_CLUSTER_STREAM_RESTORE_H_
