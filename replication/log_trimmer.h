// LogTrimmer decides when old entries leave the memory and the segment log.
//
// Owned by the GroupLoop, for its turns. Nothing survives a crash.
#ifndef TRIREME_REPLICATION_LOG_TRIMMER_H_
#define TRIREME_REPLICATION_LOG_TRIMMER_H_

#include <optional>

#include "replication/disk_policy.h"
#include "replication/group_table.h"

namespace trireme {

class LogTrimmer {
 public:
  struct Parts {
    const Clock* cluster_clock;
    SegmentLog* log;
    const ReplicatedState* state;
    GroupTable* groups;
    const DiskPolicy* disks;
  };
  LogTrimmer(const GroupLoopOptions& options, Parts parts)
      : options_(options), parts_(parts) {}

  void EraseOldLog(absl::Duration now);
  void BoundMemory(absl::Duration now);

 private:
  // Set at construction.
  const GroupLoopOptions& options_;
  const Parts parts_;

  std::optional<absl::Time> next_erasing_;  // By the cluster's clock.
  absl::Duration trims_erased_from_;        // Monotonic.
};

}  // namespace trireme

#endif  // TRIREME_REPLICATION_LOG_TRIMMER_H_
