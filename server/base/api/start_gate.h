// StartGate holds the calls that reach a node while it starts, so that a client
// that has only waited for the port is served instead of rejected. The gate
// decides only when a call continues. If the node still cannot serve the call
// then, it rejects it with kNodeStarting (docs/operate/production.md).
//
// Owned by the FrontEnd; thread-safe; nothing blocks.
#ifndef TRIREME_SERVER_BASE_API_START_GATE_H_
#define TRIREME_SERVER_BASE_API_START_GATE_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "server/base/api/timers.h"

namespace trireme {

class StartGate {
 public:
  static constexpr absl::Duration kHoldMax = absl::Seconds(8);
  static constexpr size_t kHeldCallsMax = 1024;

  // `timers` must be stopped before the gate is destroyed.
  explicit StartGate(Timers* timers) : timers_(timers) {}

  bool is_open() const { return is_open_.load(); }

  // Runs `resume` once: when the gate opens, or after `timeout` or kHoldMax. It
  // runs immediately if the gate is open or holds kHeldCallsMax calls.
  void Hold(absl::Duration timeout, absl::AnyInvocable<void()> resume);
  // Resumes the held calls on this thread, in the order of their arrival.
  void Open();

 private:
  using HeldCalls = std::map<uint64_t, absl::AnyInvocable<void()>>;

  void Expire(uint64_t id);

  // Set at construction.
  Timers* const timers_;

  std::atomic<bool> is_open_ = false;  // Changes only under mu_.

  absl::Mutex mu_;
  HeldCalls held_ ABSL_GUARDED_BY(mu_);
  uint64_t next_id_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_API_START_GATE_H_
