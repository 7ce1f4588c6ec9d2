// TimeFile keeps what a node knows about the cluster's time in the file TIME of
// its data directory, so that it can tell downtime from elapsed time after a
// restart (docs/internals/storage-format.md#the-time-file).
//
// Owned by a Node, and used by one thread at a time.
#ifndef TRIREME_SERVER_DAEMON_TIME_FILE_H_
#define TRIREME_SERVER_DAEMON_TIME_FILE_H_

#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "replication/cluster_clock.h"
#include "storage/base/file_system.h"

namespace trireme {

class TimeFile {
 public:
  // `files` must outlive it.
  TimeFile(FileSystem* files, const std::string& data_directory)
      : files_(files), path_(data_directory + "/TIME") {}

  // Without a file, a node takes its clock as it is, unless it is a new node of
  // an existing cluster. That one relies on its peers, as does any node whose
  // file is corrupt.
  absl::Status Resume(ClusterClock* clock, bool is_newcomer);
  // Writes the file if it is out of date. Once the file exists, that needs no
  // free space. It logs a failure, after which the peers still know the time.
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
