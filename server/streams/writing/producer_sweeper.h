// ProducerSweeper proposes the entries that archive and forget exactly-once
// producers (docs/internals/decisions/0009). A node sweeps the groups that it
// leads, and all of its groups while their producers exceed its own share of
// `memory`.
//
// Owned by a Node, and used by its upkeep thread. It keeps no durable state.
#ifndef TRIREME_SERVER_STREAMS_WRITING_PRODUCER_SWEEPER_H_
#define TRIREME_SERVER_STREAMS_WRITING_PRODUCER_SWEEPER_H_

#include <cstdint>
#include <string>

#include "absl/time/time.h"
#include "replication/replicas.h"
#include "storage/base/ids.h"
#include "storage/state/state_machine.h"

namespace trireme {

class ProducerSweeper {
 public:
  explicit ProducerSweeper(uint64_t bytes_max) : bytes_max_(bytes_max) {}

  // Producers expire by `time`. It does not wait for its proposals, because
  // the next call finds whatever has failed.
  void Sweep(StateMachine& state, Replicas& replicas,
             const ExpiryTime& time) const;
  // The name of a stream that has rejected producers within the last minute, or
  // an empty string. `now` is monotonic.
  std::string RejectingStream(StateMachine& state, absl::Duration now);

 private:
  const uint64_t bytes_max_;
  StreamId rejecting_;
  absl::Duration rejected_at_ = -absl::InfiniteDuration();
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_WRITING_PRODUCER_SWEEPER_H_
