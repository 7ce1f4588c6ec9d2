// What has to happen, in commands to replication groups, before a stream
// leaves the state it is in (docs/internals/decisions/0005). Pure functions:
// whoever drives a stream finds the same steps in its row, again and again.
#ifndef TRIREME_SERVER_STREAMS_LEADER_STREAM_STEPS_H_
#define TRIREME_SERVER_STREAMS_LEADER_STREAM_STEPS_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "storage/base/ids.h"
#include "storage/catalog/catalog.h"
#include "trireme/internal/command.pb.h"

namespace trireme {

// Commands that may run together, one a group.
using StreamStep = std::map<GroupId, v1::Command>;
// Where sealed shards end.
using ShardEnds = std::map<ShardIndex, v1::ShardEnd>;

// True when the stream is on its way to another state.
bool IsMoving(const Stream& stream);

// The command that takes expired shards out of the stream, if there are any.
std::optional<v1::Command> ForgetExpired(const Stream& stream,
                                         const ExpiryTime& now);

// The steps to take one after the other; each changes nothing when it is
// repeated. Their replies matter when they seal shards.
//   CREATING: open its shards.
//   UPDATING: open the children of its reshards; seal the parents. Or tell
//     its groups of its retention.
//     Or nothing, for what takes effect with the end of the state alone, as
//     encryption does.
//   DELETING: drop all its shards.
//   ACTIVE: as of reshards, for shards that are moved. Else drop the logs that
//     were forgotten.
std::vector<StreamStep> StepsOf(const Stream& stream);

// The command to the meta group that ends the state, once the steps are done.
// `ends`: of all shards they sealed.
v1::Command FinishOf(const Stream& stream, const ShardEnds& ends);

// The log line for a FinishOf that has succeeded, such as "created stream a".
std::string DescribeFinish(const Stream& stream);

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_LEADER_STREAM_STEPS_H_
