// TimeFile keeps what a node knows about the cluster's time in the file TIME of
// its data directory, so that it can tell downtime from elapsed time after a
// restart (docs/internals/storage-format.md#the-time-file).
//
// Owned by a Node, and used by one thread at a time.
#ifndef TRIREME_SERVER_DAEMON_TIME_FILE_H_
#define TRIREME_SERVER_DAEMON_TIME_FILE_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "replication/cluster_clock.h"
#include "replication/identity.h"
#include "storage/base/file_system.h"
#include "storage/state/state_machine.h"

namespace trireme {

int64_t NewestStampMs(const StateMachine& state);

// When a node that has no time file last ran: as late as its state shows, or
// never for a new node of an existing cluster. Nothing for a new cluster.
std::optional<int64_t> LastRunMs(const Identity& identity,
                                 const StateMachine& state);

class TimeFile {
 public:
  // `files` must outlive it.
  TimeFile(FileSystem* files, const std::string& data_directory)
      : files_(files), path_(data_directory + "/TIME") {}

  // Without a file, the time since `last_run_ms` counts as downtime; without
  // that too, the node takes its clock as it is. A node whose file is corrupt
  // relies on its peers.
  absl::Status Resume(ClusterClock* clock, std::optional<int64_t> last_run_ms);
  // Writes the file if it is out of date and the time is steady. Once the file
  // exists, that needs no free space. It logs a failure, after which the peers
  // still know the time.
  void Save(const ClusterClock& clock);

 private:
  absl::Status Write(const TimeReport& report);

  FileSystem* const files_;
  const std::string path_;
  std::unique_ptr<File> file_;  // Null: it does not exist yet.
  std::optional<TimeReport> saved_;
  bool is_failing_ = false;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DAEMON_TIME_FILE_H_
