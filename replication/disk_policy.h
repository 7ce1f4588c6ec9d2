// DiskPolicy decides what a node does when disks fill up: which groups reject
// puts, and which batch of the log waits for space
// (docs/internals/replication.md#when-the-disk-fails).
//
// Owned by the GroupLoop, for its turns. Nothing survives a crash.
#ifndef TRIREME_REPLICATION_DISK_POLICY_H_
#define TRIREME_REPLICATION_DISK_POLICY_H_

#include <atomic>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "replication/applier.h"
#include "replication/known_reports.h"
#include "replication/raft_group.h"
#include "storage/base/ids.h"
#include "storage/log/log_batch.h"

namespace trireme {

class DiskPolicy {
 public:
  // Both pointers must outlive it.
  DiskPolicy(NodeId self, uint64_t free_bytes_min, const KnownReports* reports,
             const Applier* applier);

  // These two are thread-safe.
  bool HasRoom(const NodeReport& report) const;
  bool IsOutOfSpace(GroupId group) const {
    return group.value() < out_of_space_.size() && out_of_space_[group.value()];
  }

  // True unless the node's disk is known to be full.
  bool HasRoom(NodeId node) const;
  // Whether this node has twice the free space that puts need.
  bool HasAmpleRoom() const;
  // Whether the log or the store of this node does.
  bool WaitsForSpace() const;
  bool log_waits_for_space() const { return log_waits_for_space_; }

  // Updates IsOutOfSpace; it is called on every tick.
  void Judge(const RaftGroup& group);
  // For the puts of a group that is out of space.
  absl::Status DiskFullError(GroupId group) const;

  void OnLogFull(LogBatch batch, const absl::Status& error);
  void OnLogWritten();
  // The batch to write again, if there is one.
  std::optional<LogBatch> TakeStalled() { return std::exchange(stalled_, {}); }

 private:
  bool TakesPuts(const RaftGroup& group) const;

  // Set at construction.
  const NodeId self_;
  const uint64_t free_bytes_min_;
  const KnownReports* const reports_;
  const Applier* const applier_;

  std::vector<std::atomic<bool>> out_of_space_;  // By group.
  std::optional<LogBatch> stalled_;
  bool log_waits_for_space_ = false;  // Until the stalled batch is written.
};

}  // namespace trireme

#endif  // TRIREME_REPLICATION_DISK_POLICY_H_
