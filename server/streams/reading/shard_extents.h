// A shard that was moved is in several logs, of several groups
// (storage/catalog/extent.h). What is here looks at them as at one.
#ifndef TRIREME_SERVER_STREAMS_READING_SHARD_EXTENTS_H_
#define TRIREME_SERVER_STREAMS_READING_SHARD_EXTENTS_H_

#include <vector>

#include "server/base/api/router.h"
#include "server/streams/reading/shard_logs.h"
#include "storage/base/ids.h"
#include "storage/catalog/catalog.h"

namespace trireme {

// Where the shard stands as this node knows, as the shard counts; whether it
// exists, and its end, are those of its newest extent.
ShardState StateOfShard(const ShardLogs& logs, StreamId stream,
                        const Shard& shard);

// The logs of all extents of all shards of the stream.
std::vector<LogPlace> LogsOf(const Stream& stream);

// FreshShards waits until what is acknowledged of a shard can be read, wherever
// that has moved. Owned by the Broker; thread-safe.
class FreshShards {
 public:
  // All pointers must outlive this.
  FreshShards(Router* router, const ShardLogs* logs)
      : router_(router), logs_(logs) {}

  // Returns the stream as it is known once all records of the shard with
  // counter `from` or above are here. The shard may be none of it, then or
  // before. It continues on a thread that must not block.
  Task<absl::StatusOr<StreamPtr>> Find(StreamPtr stream, ShardIndex index,
                                       Counter from, RequestContext context);

 private:
  // Set at construction.
  Router* const router_;
  const ShardLogs* const logs_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_READING_SHARD_EXTENTS_H_
