// Retirement is the news that this node must never serve again: its cell was
// removed, another machine has replaced it, or its cluster was salvaged. The
// node then stops replicating, and rejects every call with the reason.
//
// Thread-safe.
#ifndef TRIREME_SERVER_DAEMON_RETIREMENT_H_
#define TRIREME_SERVER_DAEMON_RETIREMENT_H_

#include <csignal>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"

namespace trireme {

// It wakes the daemon's main thread, and all other threads block it.
inline constexpr int kRetirementSignal = SIGUSR1;

class Retirement {
 public:
  // The first reason counts. It completes "this node is retired, because".
  void Begin(const std::string& why);
  // Empty until Begin.
  std::string why() const;

 private:
  mutable absl::Mutex mu_;
  std::string why_ ABSL_GUARDED_BY(mu_);
};

// Notes it in the identity file, so that it also holds after a restart.
absl::Status SaveRetirement(const std::string& data_directory,
                            const std::string& why);

// What callers and the log are told.
std::string RetirementMessage(const std::string& why);

}  // namespace trireme

#endif  // TRIREME_SERVER_DAEMON_RETIREMENT_H_
