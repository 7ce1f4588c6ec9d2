// What commands to a data group do to its shards, as a pure function of the
// shard table, the producers and the command: every replica decides the same.
// The StateMachine writes and publishes the decision.
#ifndef TRIREME_STORAGE_SHARDS_SHARD_COMMANDS_H_
#define TRIREME_STORAGE_SHARDS_SHARD_COMMANDS_H_

#include <span>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "storage/base/ids.h"
#include "storage/shards/producers.h"
#include "storage/shards/shard_table.h"
#include "storage/tier/tier_object.h"

namespace trireme {

namespace v1 {
class Command;
}

struct ShardDecision {
  absl::Status status;  // Not OK: nothing changes.
  std::string reply;
  std::vector<ShardChange> changes;
  Producers::Changes producers;
};

// ResourceNotFound.
absl::Status ShardNotOpen(const ShardKey& shard);

// True for commands to the group of the shards.
bool IsShardCommand(const v1::Command& command);
// All of them but ClaimShards, which touches no shard (claims.h), RestoreShard,
// which brings records, the registration of an object, and those of the next
// function. `index` is the command's place in the group's log: the end of what
// it seals.
ShardDecision DecideShardCommand(const ShardTable& shards,
                                 const Producers& producers, GroupId group,
                                 LogIndex index, int64_t stamp_ms,
                                 const v1::Command& command);
// For ReleaseProducer and SweepProducers, which read archives instead of the
// shard table. It fails only if one cannot be read.
absl::StatusOr<Producers::Changes> DecideProducerCommand(
    const Producers& producers, const Producers::EntryPlace& place,
    const v1::Command& command, Producers::ReadRow read);
// For the registration of an object in the tier.
ShardDecision DecideTierObject(const ShardTable& shards, GroupId group,
                               const TierObject& object);
// The command that makes these sweeps.
v1::Command SweepCommandOf(std::span<const Producers::Sweep> sweeps);

}  // namespace trireme

#endif  // TRIREME_STORAGE_SHARDS_SHARD_COMMANDS_H_
