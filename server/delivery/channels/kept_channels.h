// KeptChannels gives each channel of the cluster a ChannelRunner on this node.
// Once a second it wakes those that are busy, or for which something changed.
//
// Owned by the Broker. Thread-safe; nothing survives a crash.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_KEPT_CHANNELS_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_KEPT_CHANNELS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "server/base/api/work_pool.h"
#include "server/delivery/channels/background_job.h"
#include "server/delivery/channels/channel_delivery.h"
#include "server/delivery/channels/channel_runner.h"
#include "server/delivery/channels/delivery_parts.h"
#include "storage/base/monotonic_event.h"

namespace trireme {

class KeptChannels {
 public:
  explicit KeptChannels(DeliveryParts parts) : parts_(std::move(parts)) {}
  ~KeptChannels() { Stop(); }

  void Start();
  // Cancels the running batches and waits for their end.
  void Stop();

  std::map<std::string, DeliveryCounts> CountsById() const;

 private:
  // What a channel on this node can learn from its stream.
  struct StreamMark {
    std::shared_ptr<const Stream> stream;
    uint64_t hash = 0;  // Of the groups that it leads, and their shards' ends.

    bool operator==(const StreamMark&) const = default;
  };
  struct Kept {
    std::shared_ptr<ChannelRunner> runner;
    StreamId stream;
    // As they were when the runner was last woken.
    ItemVersion version = 0;
    StreamMark mark;
  };

  void Loop();
  void UpdateRunners();
  // `second` counts the calls.
  void WakeRunners(uint64_t second);
  StreamMark MarkOf(StreamId id) const;
  std::shared_ptr<const LogLoads> loads() const;

  const DeliveryParts parts_;  // Set at construction.
  MonotonicEvent stopped_;
  std::optional<WorkPool> steps_;  // From Start on.

  mutable absl::Mutex mu_;
  std::shared_ptr<const LogLoads> loads_ ABSL_GUARDED_BY(mu_);
  std::map<std::string, std::shared_ptr<const ChannelRunner>> runners_
      ABSL_GUARDED_BY(mu_);

  // Only the loop uses these.
  std::map<std::string, Kept> kept_;  // By channel ID.
  // The runners of deleted channels, until they end.
  std::vector<std::shared_ptr<ChannelRunner>> ending_;
  BackgroundJob loop_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_KEPT_CHANNELS_H_
