// FolderLimit is what a node's folder may take of its disk altogether
// (`disk`, docs/operate/sizing.md). What would need more finds no
// space, as on a full disk, and waits for it in the same way
// (docs/internals/replication.md#when-the-disk-fails).
//
// Owned by a Node and its store; thread-safe. Counts what is written as it is
// written, and what was deleted, or came from elsewhere, when it looks at the
// folder again.
#ifndef TRIREME_STORAGE_BASE_FOLDER_LIMIT_H_
#define TRIREME_STORAGE_BASE_FOLDER_LIMIT_H_

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "storage/base/clock.h"
#include "storage/base/file_system.h"

namespace trireme {

class FolderLimit {
 public:
  FolderLimit(std::string folder, uint64_t bytes_max,
              Clock* clock = SystemClock::Get());

  // Before so much is written. ResourceExhausted, and nothing is counted, when
  // the folder has no room for it.
  absl::Status Take(uint64_t bytes);
  struct Room {
    uint64_t used = 0;
    uint64_t free = 0;
  };
  Room Look();

 private:
  // Unless that was done a moment ago, or would take more than a small part of
  // the time: there may be many files.
  void MaybeMeasure();
  Room room() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  // Set at construction.
  const std::string folder_;
  const uint64_t bytes_max_;
  Clock* const clock_;

  absl::Mutex mu_;
  bool measuring_ ABSL_GUARDED_BY(mu_) = false;
  absl::Duration next_measure_ ABSL_GUARDED_BY(mu_);  // Monotonic.
  uint64_t measured_ ABSL_GUARDED_BY(mu_) = 0;
  // Taken since that measure began: what was written while it ran may be
  // counted twice until the next one.
  uint64_t taken_ ABSL_GUARDED_BY(mu_) = 0;
};

// A file system whose new files need room below a limit.
class LimitedFileSystem final : public FileSystem {
 public:
  // `files` must outlive it.
  LimitedFileSystem(FileSystem* files, std::shared_ptr<FolderLimit> limit)
      : files_(files), limit_(std::move(limit)) {}

  absl::Status CreateDirectory(const std::string& path) override {
    return files_->CreateDirectory(path);
  }
  absl::StatusOr<std::vector<std::string>> ListDirectory(
      const std::string& path) override {
    return files_->ListDirectory(path);
  }
  absl::StatusOr<std::unique_ptr<File>> CreateFile(const std::string& path,
                                                   uint64_t size) override;
  absl::StatusOr<std::unique_ptr<File>> OpenFile(
      const std::string& path) override {
    return files_->OpenFile(path);
  }
  absl::Status RenameFile(const std::string& from,
                          const std::string& to) override {
    return files_->RenameFile(from, to);
  }
  absl::Status RemoveFile(const std::string& path) override {
    return files_->RemoveFile(path);
  }
  absl::StatusOr<uint64_t> FreeBytes(const std::string& path) override;

 private:
  FileSystem* const files_;
  const std::shared_ptr<FolderLimit> limit_;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_BASE_FOLDER_LIMIT_H_
