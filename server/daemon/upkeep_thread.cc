#include "server/daemon/upkeep_thread.h"

#include <algorithm>
#include <utility>

namespace trireme {

UpkeepThread::UpkeepThread(const BackgroundParts& node, const Parts& parts)
    : node_(node), parts_(parts) {
  UpdateReport();
}

void UpkeepThread::Run() {
  while (!node_.stop->WaitFor(kUpkeepPeriod)) {
    repair_.Step();
    UpdateReport();
    parts_.time_file->Save(node_.loop->cluster_clock());
    producer_sweeper_.Sweep(*node_.state, *node_.loop,
                            node_.removal_clock.Now());
    expiry_.MaybeRun();
  }
}

void UpkeepThread::UpdateReport() {
  NodeReport report = parts_.report;
  report.repair = repair_.report();
  report.tier = parts_.tiering->Report();
  report.rejects_producers_of = producer_sweeper_.RejectingStream(
      *node_.state, node_.clock->MonotonicNow());
  report.waiting_nodes = parts_.transport->WaitingNodes();
  report.moved_nodes = parts_.transport->MovedNodes();
  const absl::StatusOr<FolderLimit::Room> disk = node_.disk.Look();
  // 0 means "not known"; a full disk has 1. The file system does not know of
  // every limit, a quota for example.
  if (disk.ok()) {
    report.disk_free_bytes = node_.state->store().waits_for_space()
                                 ? 1
                                 : std::max<uint64_t>(disk->free, 1);
    report.disk_used_bytes = disk->used;
  }
  report.reclaim_blocked = parts_.reclaimer->BlockedFor();
  node_.loop->DescribeSelf(std::move(report));
}

}  // namespace trireme
