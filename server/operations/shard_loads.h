// What the console draws of a stream's open shards: what each takes, and where
// in its range.
#ifndef TRIREME_SERVER_OPERATIONS_SHARD_LOADS_H_
#define TRIREME_SERVER_OPERATIONS_SHARD_LOADS_H_

#include <string>

#include "absl/time/time.h"
#include "server/base/api/router.h"
#include "server/streams/reading/stream_loads.h"

namespace trireme {

// JSON; rates are over the last minute, or since somebody began to look. What a
// cell has not told yet is 0.
std::string DescribeLoads(const StreamPtr& stream, StreamLoads* loads,
                          absl::Time now);

}  // namespace trireme

#endif  // TRIREME_SERVER_OPERATIONS_SHARD_LOADS_H_
