// StoreRepair replaces a corrupt store. Once corrupt records have been read, it
// moves the store aside and stops the process as soon as the peers can provide
// a new one. Until then, the node serves the rest.
//
// Owned by the UpkeepThread.
#ifndef TRIREME_SERVER_DAEMON_STORE_REPAIR_H_
#define TRIREME_SERVER_DAEMON_STORE_REPAIR_H_

#include <utility>

#include "replication/repair_turn.h"
#include "server/daemon/background_parts.h"

namespace trireme {

class StoreRepair {
 public:
  StoreRepair(const BackgroundParts& node, RepairTurn turn)
      : node_(node), turn_(std::move(turn)) {}

  // Call it periodically, and then send report() to the peers.
  void Step();
  const RepairReport& report() const { return turn_.report(); }

 private:
  absl::Status CheckSpaceForNewStore() const;

  const BackgroundParts node_;
  RepairTurn turn_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DAEMON_STORE_REPAIR_H_
