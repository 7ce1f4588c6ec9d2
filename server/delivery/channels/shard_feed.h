// ShardFeed reads a shard's undelivered records from its log. They stay there
// until they are delivered, so a crash loses none, and waiting takes no memory.
//
// It holds nothing of its own. Thread-safe; calls block on the log.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_SHARD_FEED_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_SHARD_FEED_H_

#include <cstdint>
#include <optional>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "server/delivery/channels/backlog_count.h"
#include "server/delivery/channels/channel_positions.h"
#include "server/delivery/channels/delivery_batch.h"
#include "server/delivery/channels/delivery_tools.h"
#include "server/delivery/channels/waiting_shards.h"
#include "server/streams/reading/shard_reader.h"
#include "storage/base/clock.h"

namespace trireme {

struct FedShard {
  ShardProgress progress;
  // What is left: nothing if the shard was read to its newest record.
  std::optional<WaitingShard> rest;
};

class ShardFeed {
 public:
  // All must outlive it.
  ShardFeed(const ShardReader* reader, const Stream* stream, Clock* clock)
      : reader_(reader), stream_(stream), clock_(clock) {}

  // Looks at the oldest undelivered record. The progress covers only records
  // that have expired. `known` is what an earlier call found, or null.
  FedShard Peek(const Shard& shard, const v1::ChannelPositionRow& position,
                const WaitingShard* known) const;

  // Adds records for as long as the batch takes them. The errors are the
  // batch's; a shard that cannot be read has a rest with a problem.
  absl::StatusOr<FedShard> Feed(const Shard& shard,
                                const v1::ChannelPositionRow& position,
                                const WaitingShard& known,
                                const DeliveryTools& tools,
                                DeliveryBatch* batch) const;

  // Counts records that the position's count lacks. It reads at most about
  // `bytes_left`, and subtracts what it has read.
  BacklogCount Count(const Shard& shard, const v1::ChannelPositionRow& position,
                     int64_t* bytes_left) const;

  // Returns the size of the data of some records from `*next` on, and moves it
  // past them. It stays where it is if nothing can be read.
  uint64_t Measure(const Shard& shard, Counter* next) const;

 private:
  // Returns false to stop before the record.
  using TakeStored =
      absl::FunctionRef<absl::StatusOr<bool>(const EncodedRecord&)>;

  absl::StatusOr<ShardRead> Read(const Shard& shard, Counter from,
                                 const RunLimits& limits) const;
  // Returns whether the shard may have more for `take`.
  absl::StatusOr<bool> Step(const Shard& shard, const RunLimits& limits,
                            const WaitingShard* known, TakeStored take,
                            FedShard* fed) const;
  WaitingShard Waiting(const Shard& shard, Counter position,
                       int64_t arrival_ms) const;

  const ShardReader* const reader_;
  const Stream* const stream_;
  Clock* const clock_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_SHARD_FEED_H_
