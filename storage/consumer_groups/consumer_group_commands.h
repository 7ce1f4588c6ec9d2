// What commands about consumer groups
// (proto/trireme/internal/group_commands.proto) make of them: pure functions,
// alike on every replica.
#ifndef TRIREME_STORAGE_CONSUMER_GROUPS_CONSUMER_GROUP_COMMANDS_H_
#define TRIREME_STORAGE_CONSUMER_GROUPS_CONSUMER_GROUP_COMMANDS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "storage/base/ids.h"
#include "storage/catalog/catalog.h"
#include "storage/consumer_groups/consumer_group.h"

namespace trireme {

namespace v1 {
class GroupCommand;
}

inline constexpr size_t kWorkerNameBytesMax = 256;
inline constexpr size_t kGroupOwnersMax = 100;
// From this format level on, consumer groups have owners.
inline constexpr uint32_t kGroupOwnerFormatLevel = 5;
// From this level on, workers have instances, calls and stalls, and leases have
// skips.
inline constexpr uint32_t kConsumeFormatLevel = 5;
inline constexpr size_t kLeaseSkipsMax = 100;

// The error for a command of a worker that has opened a newer call.
absl::Status CallIsSuperseded();
inline constexpr size_t kPendingStateBytesMax = 64u << 10;
// For all of a group's leases together.
inline constexpr size_t kPendingStatesBytesMax = 16u << 20;
inline constexpr int64_t kLeaseMsMin = 1'000;
inline constexpr int64_t kLeaseMsMax = 3'600'000;
inline constexpr int64_t kHandOffMsMax = 3'600'000;

struct ConsumerGroupsState {
  const ConsumerGroups& groups;
  const Catalog& catalog;
  LogIndex index = 0;  // Of the command's entry: what it makes is named by it.
};

struct ConsumerGroupsDecision {
  absl::Status status;                       // Not OK: nothing changes.
  std::string reply;                         // As the command's comment says.
  std::vector<ConsumerGroupChange> changes;  // Each group at most once.
};

ConsumerGroupsDecision DecideConsumerGroups(const ConsumerGroupsState& state,
                                            const v1::GroupCommand& command);

// The groups of a stream that is removed.
std::vector<ConsumerGroupChange> RemoveConsumerGroupsOf(
    const ConsumerGroups& groups, StreamId stream);

// Groups of a backup, for the stream that is restored with them: their
// checkpoints, but no workers. `index`: of the entry that restores it.
std::vector<ConsumerGroupChange> RestoreConsumerGroups(
    const ConsumerGroups& groups, StreamId stream, LogIndex index);

// What shards that left the stream's row take with them: their leases, and what
// their children waited for. `index`: of the entry that did it.
std::vector<ConsumerGroupChange> ForgetLeases(const ConsumerGroups& groups,
                                              const Catalog& before,
                                              const Stream& stream,
                                              LogIndex index);

}  // namespace trireme

#endif  // TRIREME_STORAGE_CONSUMER_GROUPS_CONSUMER_GROUP_COMMANDS_H_
