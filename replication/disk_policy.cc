#include "replication/disk_policy.h"

#include "absl/strings/str_cat.h"
#include "storage/base/errors.h"
#include "storage/base/logging.h"
#include "storage/catalog/account_settings.h"

namespace trireme {

DiskPolicy::DiskPolicy(NodeId self, uint64_t free_bytes_min,
                       const KnownReports* reports, const Applier* applier)
    : self_(self),
      free_bytes_min_(free_bytes_min),
      reports_(reports),
      applier_(applier),
      out_of_space_(kGroupCountMax) {}

bool DiskPolicy::HasRoom(const NodeReport& report) const {
  // 0: the node has not looked yet.
  return report.disk_free_bytes == 0 ||
         report.disk_free_bytes >= free_bytes_min_;
}

bool DiskPolicy::HasRoom(NodeId node) const {
  if (node == self_ && WaitsForSpace()) return false;
  bool has_room = true;
  reports_->Read(node,
                 [&](const NodeReport& report) { has_room = HasRoom(report); });
  return has_room;
}

bool DiskPolicy::HasAmpleRoom() const {
  uint64_t free_bytes = 0;
  reports_->Read(self_, [&](const NodeReport& report) {
    free_bytes = report.disk_free_bytes;
  });
  return free_bytes >= 2 * free_bytes_min_;
}

bool DiskPolicy::WaitsForSpace() const {
  return log_waits_for_space_ || applier_->waits_for_space();
}

void DiskPolicy::Judge(const RaftGroup& group) {
  out_of_space_[group.id().value()] = !TakesPuts(group);
}

// Whether records can be made durable: here and in a majority. Replicas that do
// not answer count only beside a full disk: without one, whether there is a
// majority is the core's business.
bool DiskPolicy::TakesPuts(const RaftGroup& group) const {
  const raft::Raft& core = group.core();
  if (core.role() != raft::Role::kLeader) return true;
  if (!HasRoom(self_)) return false;
  size_t have_room = 1;
  bool any_full = false;
  const raft::Membership& members = core.membership();
  for (const raft::PeerStatus& peer : core.peers()) {
    if (!members.IsVoter(peer.node)) continue;
    const bool has_room = HasRoom(peer.node);
    any_full |= !has_room;
    if (has_room && peer.recently_active) ++have_room;
  }
  return !any_full || have_room > members.voters.size() / 2;
}

absl::Status DiskPolicy::DiskFullError(GroupId group) const {
  return MakeError(
      ErrorReason::kDiskFull,
      absl::StrCat("cannot write to replication group ", group.value(),
                   ": its leader (node ", self_.value(),
                   ") or too many of its replicas have less than ",
                   free_bytes_min_,
                   " bytes of free disk space; reads still work, and writes "
                   "resume when space is freed"));
}

void DiskPolicy::OnLogFull(LogBatch batch, const absl::Status& error) {
  if (!std::exchange(log_waits_for_space_, true))
    LogWarning(absl::StrCat("segment log: waiting for disk space: ",
                            error.ToString()));
  stalled_ = std::move(batch);
}

void DiskPolicy::OnLogWritten() {
  if (std::exchange(log_waits_for_space_, false))
    LogInfo("segment log: disk space is available again");
}

}  // namespace trireme
