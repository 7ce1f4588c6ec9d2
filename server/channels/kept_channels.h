// KeptChannels delivers what channels have to deliver: each shard by the node
// that leads its group. How far a shard is delivered is in the meta group's
// table, written after the object; so a crash may deliver records twice, and
// loses none.
//
// What cannot be delivered waits in the stream, but for what a channel's
// program fails on again and again: that goes to the refused records.
//
// Owned by the Broker. Thread-safe; nothing survives a crash.
#ifndef TRIREME_SERVER_CHANNELS_KEPT_CHANNELS_H_
#define TRIREME_SERVER_CHANNELS_KEPT_CHANNELS_H_

#include <atomic>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "replication/replicas.h"
#include "server/api/channel_places.h"
#include "server/api/timers.h"
#include "server/api/work_pool.h"
#include "server/channels/channel_positions.h"
#include "server/channels/shard_delivery.h"
#include "server/reading/shard_reader.h"
#include "server/tables/outlet_table.h"
#include "server/tables/table_operations.h"
#include "storage/base/clock.h"
#include "storage/catalog/catalog.h"

namespace trireme {

// All outlive it; the timers are stopped before.
struct KeptChannelsParts {
  const ChannelTable* channels = nullptr;
  TableOperations* tables = nullptr;
  Replicas* replicas = nullptr;
  const Catalog* catalog = nullptr;
  const ShardReader* reader = nullptr;
  Timers* timers = nullptr;
  Clock* clock = nullptr;
  ChannelPlaces places;
  // No other node takes calls: this one delivers all.
  bool is_alone = false;
};

class KeptChannels {
 public:
  explicit KeptChannels(KeptChannelsParts parts)
      : parts_(std::move(parts)),
        positions_(parts_.tables),
        tools_{parts_.places.open != nullptr
                   ? parts_.places.open
                   : BucketsAt(parts_.places.buckets, /*makes=*/parts_.is_alone,
                               [this] { return stops_.load(); }),
               parts_.places.transformers, [this] { return stops_.load(); }},
        look_pool_("channels", 1, 1),
        pool_("deliver", kThreads, kJobsMax) {}

  void Start();
  // What is being delivered is broken off.
  void Stop();

  // What this node knows of a channel: of the shards that it delivers.
  struct Counts {
    // Since when a shard has had something to deliver, at the last look.
    absl::Duration waiting;
    uint64_t delivered = 0;  // Records, since this node started.
    uint64_t refused = 0;    // Of these.
  };
  std::map<std::string, Counts> CountsById() const;

 private:
  static constexpr int kThreads = 4;
  static constexpr int kThreadsOfOne = 2;  // Others go on when it hangs.
  static constexpr size_t kJobsMax = 100'000;

  // One shard of a channel, while it has something to deliver.
  struct Due {
    absl::Duration since;       // Monotonic, as the next.
    absl::Duration not_before;  // Once it has failed.
    bool is_busy = false;
    // Of a delivery that has failed: it is tried again as it was.
    Counter to = 0;
    int failures = 0;  // In a row.
    // On the records from there on.
    int program_failures = 0;
    Counter failed_at = 0;
  };
  using DueKey = std::pair<std::string, ShardIndex>;

  void Look();
  void LookAt(const Channel& channel);
  void LookAtShard(const Channel& channel, const StreamPtr& stream,
                   const Shard& shard);
  bool Leads(GroupId group) const;
  // These block.
  absl::Duration AgeOf(const Stream& stream, const Shard& shard,
                       Counter position) const;
  void Deliver(const Channel& channel, const StreamPtr& stream, size_t shard,
               Due due);
  absl::Status DeliverAll(const Channel& channel, const Stream& stream,
                          const Shard& shard, Due* due);
  absl::StatusOr<Delivered> DeliverPortion(const Channel& channel,
                                           const Stream& stream,
                                           const Shard& shard,
                                           const DeliveredRange& range,
                                           Portion* portion, Due* due);
  void ForgetOthers(const std::vector<Channel>& channels);
  void Begin(const Channel& channel, const StreamPtr& stream);
  void Remove(const Channel& channel);

  // Set at construction.
  const KeptChannelsParts parts_;
  const ChannelPositions positions_;
  const DeliveryTools tools_;
  std::atomic<bool> stops_ = false;
  WorkPool look_pool_;
  WorkPool pool_;

  mutable absl::Mutex mu_;
  std::map<DueKey, Due> due_ ABSL_GUARDED_BY(mu_);
  std::map<std::string, int> busy_ ABSL_GUARDED_BY(mu_);  // Threads, by id.
  std::map<std::string, Counts> counts_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_SERVER_CHANNELS_KEPT_CHANNELS_H_
