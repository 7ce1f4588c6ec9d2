// EndpointOutage remembers since when a delivery stream's HTTP endpoint has
// failed every request of this node. The retry duration of a record runs while
// it waits behind other requests too, so an outage does not build up a backlog
// (docs/guides/firehose.md#when-the-endpoint-fails).
//
// Thread-safe. An outage belongs to one version of the delivery stream.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_FIREHOSE_ENDPOINT_OUTAGE_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_FIREHOSE_ENDPOINT_OUTAGE_H_

#include <cstdint>
#include <optional>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "server/delivery/channels/error_line.h"

namespace trireme {

class EndpointOutage {
 public:
  struct State {
    std::optional<absl::Time> since;
    // The records that have arrived by then have used up their retry duration.
    absl::Time overdue_until = absl::InfinitePast();
    // What the failed attempts for such records have taken, and the last one.
    absl::Duration wasted;
    std::optional<RecordFailure> failure;
  };

  void Change(uint64_t version, absl::FunctionRef<void(State&)> change) {
    const absl::MutexLock lock(&mu_);
    if (version != version_) state_ = {};
    version_ = version;
    change(state_);
  }
  State Get(uint64_t version) {
    State copy;
    Change(version, [&copy](const State& state) { copy = state; });
    return copy;
  }

 private:
  absl::Mutex mu_;
  uint64_t version_ ABSL_GUARDED_BY(mu_) = 0;
  State state_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_FIREHOSE_ENDPOINT_OUTAGE_H_
