// Stages is the seam between a node's replication and the threads that run it.
// A stage (the loop, the log writer, the applier) is run by one thread at a
// time. Crew implements it with threads, the simulator with events.
#ifndef TRIREME_REPLICATION_STAGES_H_
#define TRIREME_REPLICATION_STAGES_H_

#include <cstddef>

#include "absl/functional/any_invocable.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"

namespace trireme {

// Thread-safe. A stage may call stages, including itself, and must not wait for
// one.
class Stages {
 public:
  using Stage = size_t;

  virtual ~Stages() = default;

  // Call it before Start. Stages that are added first have priority. Several
  // may have the same name.
  virtual Stage AddStage(absl::string_view name,
                         absl::AnyInvocable<void()> work) = 0;
  virtual void Start(size_t threads) = 0;
  // Running stages finish their turn, and no other turn begins.
  virtual void Stop() = 0;

  // Runs the stage, or runs it once more if it is running.
  virtual void Call(Stage stage) = 0;
  // Runs the stage at a time of the monotonic clock. It replaces the time of
  // the previous call, whichever stage that named.
  virtual void CallAt(Stage stage, absl::Duration when) = 0;
};

}  // namespace trireme

#endif  // TRIREME_REPLICATION_STAGES_H_
