// A shard that was moved is in several logs, of several groups
// (storage/catalog/extent.h). What is here looks at them as at one.
#ifndef TRIREME_SERVER_STREAMS_READING_SHARD_EXTENTS_H_
#define TRIREME_SERVER_STREAMS_READING_SHARD_EXTENTS_H_

#include <memory>

#include "absl/time/time.h"
#include "server/base/api/router.h"
#include "server/streams/reading/shard_logs.h"
#include "storage/base/clock.h"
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
  FreshShards(Router* router, const ShardLogs* logs, Clock* clock)
      : router_(router), logs_(logs), clock_(clock) {}

  // Calls `found` once, on a thread that must not block: with the stream as it
  // is known once all records of the shard with counter `from` or above are
  // here. The shard may be none of it, then or before.
  void Find(StreamPtr stream, ShardIndex shard, Counter from,
            absl::Duration timeout, FoundStream found);

 private:
  struct Search;

  void Await(const std::shared_ptr<Search>& search);
  // Its newest log here was sealed, and the catalogue here does not say why.
  bool MayHaveMoved(const Search& search) const;
  void Follow(const std::shared_ptr<Search>& search);

  // Set at construction.
  Router* const router_;
  const ShardLogs* const logs_;
  Clock* const clock_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_READING_SHARD_EXTENTS_H_
