// QueueSource reads a stream ahead for the keeper of a queue: one event of each
// shard is here, the next is read once that is taken. It is a subscriber like
// those of SubscribeToShard, over reshards and moves of shards.
//
// Owned by a QueueKeeper, which calls it in its turns. Nothing blocks, and
// nothing survives a crash.
#ifndef TRIREME_SERVER_QUEUES_QUEUE_SOURCE_H_
#define TRIREME_SERVER_QUEUES_QUEUE_SOURCE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "server/base/api/record_encoding.h"
#include "server/queues/queue_gaps.h"
#include "server/streams/reading/subscription.h"
#include "server/streams/reading/subscriptions.h"
#include "storage/catalog/catalog.h"
#include "storage/queues/queue_state.h"

namespace trireme {

// A record as it was read.
struct ReadRecord {
  QueuePlace place;
  EncodedRecord stored;  // Its views are of `owner`'s bytes.
  std::shared_ptr<const std::string> owner;
};

class QueueSource : public std::enable_shared_from_this<QueueSource> {
 public:
  // `on_more` is called when there may be more to take or to follow, on any
  // thread. All pointers must outlive it.
  QueueSource(StreamId stream, const Catalog* catalog,
              Subscriptions* subscriptions, std::function<void()> on_more)
      : stream_(stream),
        catalog_(catalog),
        subscriptions_(subscriptions),
        on_more_(std::move(on_more)) {}

  // Reads all shards that there are by now and that are not read already, each
  // from its ExpectedPosition. To be called again and again.
  void Follow(const QueueState& state, int64_t queue_created_ms);
  // At most so many, and so many bytes; at least one if there is any. It
  // drops those that have expired since they were read ahead. `gaps` gets
  // those, and the gaps that reads have passed. All precede the result.
  std::vector<ReadRecord> Take(size_t count, size_t bytes_max,
                               const ShardReader& reader,
                               std::vector<QueueGap>* gaps);
  // Reads no more.
  void Stop();

 private:
  class Feed;

  // Set at construction.
  const StreamId stream_;
  const Catalog* const catalog_;
  Subscriptions* const subscriptions_;
  const std::function<void()> on_more_;

  // Owned by who has the keeper's turn.
  std::map<ShardIndex, std::shared_ptr<Feed>> feeds_;
  ShardIndex last_taken_;  // Each gets its turn.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_QUEUES_QUEUE_SOURCE_H_
