// What a consumer group learns about its workers from their joins and
// heartbeats: their users, their calls and their loads. These are parts of
// DecideConsumerGroups.
#ifndef TRIREME_STORAGE_CONSUMER_GROUPS_GROUP_WORKERS_H_
#define TRIREME_STORAGE_CONSUMER_GROUPS_GROUP_WORKERS_H_

#include "absl/status/statusor.h"
#include "storage/consumer_groups/consumer_group_commands.h"
#include "storage/consumer_groups/lease_lineage.h"
#include "trireme/internal/group_commands.pb.h"

namespace trireme {

// Whether the format level lets workers have instances, calls and stalls.
bool KnowsCalls(const ConsumerGroupsState& state);

// Makes the join's user the owner of a group that has none. Returns whether the
// join has a user. Errors: AccessDenied.
absl::StatusOr<bool> ClaimForJoin(const ConsumerGroupsState& state,
                                  const v1::JoinGroupCommand& command,
                                  Found* found);

ConsumerGroupsDecision HearWorkers(const ConsumerGroupsState& state,
                                   const v1::HeartbeatsCommand& command);

}  // namespace trireme

#endif  // TRIREME_STORAGE_CONSUMER_GROUPS_GROUP_WORKERS_H_
