// BackupMeter shows how much of a backup has been read, and ends the reading at
// Ctrl-C. It must not outlive the backup.
#ifndef TRIREME_CLIENT_CLI_BACKUP_BACKUP_METER_H_
#define TRIREME_CLIENT_CLI_BACKUP_BACKUP_METER_H_

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "client/cli/output/format.h"
#include "client/cli/output/progress.h"
#include "client/cli/session/session.h"
#include "storage/backup/backup_index.h"

namespace trireme::cli {

class BackupMeter {
 public:
  // `total` is 0 if it is not known.
  BackupMeter(Session& session, std::string label, uint64_t total,
              OpenedBackup* backup)
      : backup_(backup), progress_(session.console(), std::move(label), total) {
    backup->on_read = [this, &session, total](uint64_t bytes) {
      read_ += bytes;
      progress_.Update(total == 0 ? read_ : std::min(read_, total),
                       FormatBytes(read_));
      return session.interrupt().cancelled()
                 ? absl::CancelledError("interrupted")
                 : absl::OkStatus();
    };
  }
  BackupMeter(const BackupMeter&) = delete;
  BackupMeter& operator=(const BackupMeter&) = delete;
  ~BackupMeter() { backup_->on_read = nullptr; }

  void Finish() { progress_.Finish(); }

 private:
  OpenedBackup* const backup_;
  Progress progress_;
  uint64_t read_ = 0;
};

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_BACKUP_BACKUP_METER_H_
