// KeptChannels gives each channel of the cluster a ChannelRunner on this node.
//
// Owned by the Broker. Thread-safe; nothing survives a crash.
#ifndef TRIREME_SERVER_CHANNELS_KEPT_CHANNELS_H_
#define TRIREME_SERVER_CHANNELS_KEPT_CHANNELS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "server/channels/background_job.h"
#include "server/channels/channel_delivery.h"
#include "server/channels/channel_runner.h"
#include "server/channels/delivery_parts.h"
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
  // A restored channel has its old ID, but another stream.
  using RunnerKey = std::pair<std::string, uint32_t>;

  void Loop();
  void Step();
  std::shared_ptr<const LogLoads> loads() const;

  const DeliveryParts parts_;  // Set at construction.
  MonotonicEvent stopped_;

  mutable absl::Mutex mu_;
  std::shared_ptr<const LogLoads> loads_ ABSL_GUARDED_BY(mu_);
  // Only the loop changes it, and it destroys no runner under the lock.
  std::map<RunnerKey, std::unique_ptr<ChannelRunner>> runners_
      ABSL_GUARDED_BY(mu_);

  // Only the loop uses these: the runners of deleted channels, until they end.
  std::vector<std::unique_ptr<ChannelRunner>> ending_;
  BackgroundJob loop_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_CHANNELS_KEPT_CHANNELS_H_
