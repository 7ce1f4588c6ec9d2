// ChannelDelivery delivers those shards of one channel whose groups this node
// leads. A position is stored after its object, so a crash may repeat records
// but loses none.
//
// One thread at a time calls Step. Up to two more threads write batches.
// Cancel and counts are thread-safe. Nothing survives a crash.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_CHANNEL_DELIVERY_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_CHANNEL_DELIVERY_H_

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "server/delivery/channels/background_job.h"
#include "server/delivery/channels/buffer_gauge.h"
#include "server/delivery/channels/channel_memory.h"
#include "server/delivery/channels/channel_positions.h"
#include "server/delivery/channels/delivery_batch.h"
#include "server/delivery/channels/delivery_health.h"
#include "server/delivery/channels/delivery_parts.h"
#include "server/delivery/channels/delivery_tools.h"
#include "server/delivery/channels/firehose/endpoint_outage.h"
#include "server/delivery/channels/firehose/handler_processes.h"
#include "server/delivery/channels/redelivery.h"
#include "server/delivery/channels/shard_feed.h"
#include "server/delivery/channels/waiting_shards.h"
#include "storage/base/monotonic_event.h"

namespace trireme {

// A problem begins with this if the node has no error to report.
inline constexpr absl::string_view kDeliveryIsBehind = "delivery is behind";

// What a node knows of the shards that it delivers.
struct DeliveryCounts {
  absl::Duration waiting;  // The age of the oldest undelivered record.
  absl::Duration behind;   // By how much that exceeds the freshness.
  bool is_failing = false;
  // Records since the node started.
  uint64_t delivered = 0;
  uint64_t rejected = 0;
  uint64_t expired = 0;
  uint64_t dropped = 0;
};

// Bytes a second, by log.
using LogLoads = absl::flat_hash_map<ShardKey, double>;

class ChannelDelivery {
 public:
  // `parts` must outlive it.
  ChannelDelivery(const DeliveryParts* parts, const Channel& channel);
  ~ChannelDelivery();

  // Finds the shards that have records, starts workers if they are due, and
  // stores the reason if they wait. It blocks, but not on the destination.
  // Returns whether it needs another step in a second, even without new
  // records. Any thread may call `wake` later, to ask for a step.
  bool Step(const Channel& channel, const Stream& stream, const LogLoads& loads,
            std::function<void()> wake = nullptr);
  // Call it instead of Step while nothing may be delivered.
  void Pause() { next_ticket_ = {}; }
  // Running batches end soon.
  void Cancel();
  // Waits for the workers. Call it from the thread of Step.
  void Join();
  bool has_workers() const { return CountWorkers() > 0; }

  DeliveryCounts counts() const;
  // Runs a Redelivery, and blocks until its end. Any thread may call it.
  void Redeliver(const Channel& channel, const Stream& stream,
                 const Redelivery::Publish& publish);

 private:
  static constexpr size_t kWorkersMax = 2;

  // A batch all of whose records failed. No record waits then, so nothing else
  // would show the reason.
  struct FailedBatch {
    ShardIndex shard;
    std::string reason;
    absl::Duration shown_until;
  };

  // The thread of Step:
  size_t CountWorkers() const;
  std::set<ShardIndex> Survey(const Channel& channel, const Stream& stream,
                              const PositionRows& positions);
  void FindDue(const Channel& channel, const Stream& stream,
               const LogLoads& loads, const std::set<ShardIndex>& shards);
  void StartWorker(std::function<void()> wake);
  bool IsDueBySize(const Channel& channel, const Stream& stream);
  void CountBacklog(const Channel& channel, const Stream& stream,
                    const PositionRows& positions,
                    const std::set<ShardIndex>& shards);
  absl::Status Publish(const Channel& channel, const Stream& stream,
                       const PositionRows& positions);

  // A worker's thread:
  void Work(ChannelMemory::Ticket ticket);
  // Returns whether there was anything to deliver.
  absl::StatusOr<bool> DeliverBatch(ChannelMemory::Ticket ticket,
                                    std::vector<WaitingShard>* claimed);
  absl::Status FillBatch(const Stream& stream, const DeliveryTools& tools,
                         DeliveryBatch* batch,
                         std::vector<WaitingShard>* claimed,
                         std::vector<FedShard>* fed);
  std::optional<Channel> CurrentChannel() const;
  DeliveryTools ToolsFor(const Channel& channel) const;
  absl::Status AwaitSourceBackup();
  absl::Status Store(const Channel& channel, const std::vector<FedShard>& fed,
                     const std::vector<WaitingShard>& claimed);
  void NoteBatch(const BatchTotals& totals, ShardIndex shard);
  void AddToCounts(const ShardProgress& progress);

  // Set at construction.
  const DeliveryParts& parts_;
  const std::string id_;
  const StreamId stream_id_;
  const bool is_source_backup_;
  const ChannelPositions positions_;
  const DeliveryTools tools_;

  std::atomic<bool> is_cancelled_ = false;
  std::atomic<bool> has_shards_ = false;  // With undelivered records.
  MonotonicEvent cancelled_;
  WaitingShards waiting_;
  DeliveryHealth health_;
  ChannelMemory memory_;
  HandlerProcesses handlers_;
  EndpointOutage outage_;
  mutable absl::Mutex mu_;
  DeliveryCounts counts_ ABSL_GUARDED_BY(mu_);
  std::optional<FailedBatch> failed_batch_ ABSL_GUARDED_BY(mu_);  // The latest.

  // Only the thread of Step uses these.
  absl::Duration last_step_;
  absl::Duration next_count_;
  double bytes_not_due_ = 0;  // An estimate.
  BufferGauge buffer_;
  std::string logged_problem_;
  ChannelMemory::Ticket next_ticket_;  // It waits without a thread.
  std::array<BackgroundJob, kWorkersMax> workers_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_CHANNEL_DELIVERY_H_
