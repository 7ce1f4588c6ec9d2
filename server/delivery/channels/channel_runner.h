// ChannelRunner does everything that one channel needs from this node. On the
// meta group's leader it also starts the channel, removes it, and redelivers
// its rejected records.
//
// Its steps run on a pool that all channels share. Whatever waits for a
// destination has a thread of its own, so that no channel holds up another.
// Thread-safe. The destructor cancels the work and waits for its end.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_CHANNEL_RUNNER_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_CHANNEL_RUNNER_H_

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/base/api/work_pool.h"
#include "server/delivery/channels/background_job.h"
#include "server/delivery/channels/channel_delivery.h"
#include "server/delivery/channels/delivery_parts.h"
#include "server/streams/reading/start_positions.h"

namespace trireme {

class ChannelRunner : public std::enable_shared_from_this<ChannelRunner> {
 public:
  // `parts` and `pool` must outlive its steps, which call `loads`.
  ChannelRunner(const DeliveryParts* parts, WorkPool* pool,
                const Channel& channel,
                std::function<std::shared_ptr<const LogLoads>()> loads);
  ~ChannelRunner();

  // Takes a step soon.
  void Wake();
  // Whether it needs no step until the channel, the stream, the leaders or the
  // records change.
  bool is_idle() const { return is_idle_; }
  // It does not wait.
  void Cancel();
  // Once this is false after Cancel, Join does not wait.
  bool is_running() const;
  // No step may be running.
  void Join();
  DeliveryCounts counts() const;

 private:
  // When the next step is needed.
  enum class Next { kSoon, kInASecond, kAfterAChange };

  std::function<void()> Waker();
  void RunStep();
  Next Step();
  // Nothing if the channel is ready to deliver.
  std::optional<Next> Manage(const Channel& channel, const Stream* stream);
  Next Remove(const Channel& channel);
  Next AttachStream(const Channel& channel);
  Next ReportProblem(const Channel& channel, const absl::Status& failure);

  absl::Status StartSourceBackup(const Channel& channel);
  absl::Status Activate(const Channel& channel, const Stream& stream);
  absl::StatusOr<ShardPositions> StartOf(const Channel& channel,
                                         const Stream& stream) const;
  void StartRedelivery();

  // Set at construction.
  const DeliveryParts& parts_;
  WorkPool* const pool_;
  const std::string id_;
  const StreamId stream_id_;
  const std::function<std::shared_ptr<const LogLoads>()> loads_;

  // Those that have come since the last step began. It is 0 only while no step
  // is scheduled or running.
  std::atomic<int> wakes_ = 0;
  std::atomic<bool> is_idle_ = false;
  std::atomic<bool> is_cancelled_ = false;
  std::atomic<bool> has_timer_ = false;
  ChannelDelivery delivery_;
  ChannelDelivery source_backup_;
  std::atomic<bool> has_source_backup_ = false;
  BackgroundJob redelivery_;  // Only steps start it.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_CHANNEL_RUNNER_H_
