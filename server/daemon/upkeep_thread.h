// UpkeepThread runs a node's short periodic jobs in turn, and keeps the node's
// report to its peers up to date.
//
// Owned by a Node.
#ifndef TRIREME_SERVER_DAEMON_UPKEEP_THREAD_H_
#define TRIREME_SERVER_DAEMON_UPKEEP_THREAD_H_

#include <memory>
#include <string>

#include "replication/transport.h"
#include "server/daemon/background_parts.h"
#include "server/daemon/expiry_rounds.h"
#include "server/daemon/reclaim_thread.h"
#include "server/daemon/store_repair.h"
#include "server/daemon/time_file.h"
#include "server/streams/writing/producer_sweeper.h"
#include "server/tier/tiering.h"
#include "storage/base/machine.h"

namespace trireme {

class UpkeepThread {
 public:
  // The pointers must outlive the thread.
  struct Parts {
    NodeReport report;  // The fields that never change.
    RepairTurn repair_turn;
    uint64_t producer_bytes_max = 0;
    TimeFile* time_file = nullptr;
    ReclaimThread* reclaimer = nullptr;
    const Tiering* tiering = nullptr;
    Transport* transport = nullptr;
  };
  // Gives the loop the first report.
  UpkeepThread(const BackgroundParts& node, const Parts& parts);

  void Start(const std::string& name) {
    thread_ = Machine::Current().StartThread(name, [this] { Run(); });
  }
  void Join() { thread_.reset(); }

 private:
  void Run();
  void UpdateReport();

  // Set at construction.
  const BackgroundParts node_;
  const Parts parts_;

  // Owned by the thread.
  StoreRepair repair_{node_, parts_.repair_turn};
  ProducerSweeper producer_sweeper_{parts_.producer_bytes_max};
  ExpiryRounds expiry_{node_, parts_.reclaimer};
  std::unique_ptr<Thread> thread_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DAEMON_UPKEEP_THREAD_H_
