// What the commands that restore a stream from a backup bring, as pure
// functions: its consumer groups, and its records with the counters and times
// that they had. The StateMachine writes the results.
#ifndef TRIREME_STORAGE_STATE_RESTORED_SHARD_H_
#define TRIREME_STORAGE_STATE_RESTORED_SHARD_H_

#include <deque>
#include <string>
#include <vector>

#include "storage/consumer_groups/consumer_group.h"
#include "storage/shards/shard_table.h"
#include "storage/state/replicated_state.h"
#include "storage/store/block.h"

namespace trireme {

namespace v1 {
class RestoreShardCommand;
class RestoreStreamCommand;
}  // namespace v1

struct RestoredShard {
  ShardChange change;
  std::deque<std::string> values;  // That the blocks are views of.
  std::vector<BlockView> blocks;
};

// An error of these two rejects the command, and nothing changes.
absl::Status DecideRestoredShard(const ShardTable& shards,
                                 const CommittedEntry& entry,
                                 const v1::RestoreShardCommand& command,
                                 int64_t stamp_ms, RestoredShard* restored);
absl::Status DecodeRestoredGroups(const v1::RestoreStreamCommand& command,
                                  LogIndex index, ConsumerGroups* groups);

}  // namespace trireme

#endif  // TRIREME_STORAGE_STATE_RESTORED_SHARD_H_
