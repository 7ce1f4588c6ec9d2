// ExpiryRounds periodically adopts trims, and removes a node's expired
// partitions and the rows of dropped logs.
//
// Owned by the UpkeepThread.
#ifndef TRIREME_SERVER_DAEMON_EXPIRY_ROUNDS_H_
#define TRIREME_SERVER_DAEMON_EXPIRY_ROUNDS_H_

#include "server/daemon/background_parts.h"
#include "server/daemon/reclaim_thread.h"

namespace trireme {

class ExpiryRounds {
 public:
  ExpiryRounds(const BackgroundParts& node, ReclaimThread* reclaimer)
      : node_(node), reclaimer_(reclaimer) {}

  void MaybeRun();

 private:
  absl::Status Expire();
  // Removes the rows of logs that were dropped a day ago, in the groups that
  // this node leads.
  void ForgetDroppedLogs();

  const BackgroundParts node_;
  ReclaimThread* const reclaimer_;
  absl::Duration next_round_ = -absl::InfiniteDuration();  // Monotonic.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DAEMON_EXPIRY_ROUNDS_H_
