#include "storage/base/folder_limit.h"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr absl::Duration kMeasurePeriod = absl::Milliseconds(400);
// A measure takes a fiftieth of the time at most.
constexpr int kPauseFactor = 50;
constexpr uint64_t kStatBlockBytes = 512;  // What st_blocks counts in.

// What its files take of the disk, preallocated space included. Those that go
// meanwhile do not count.
uint64_t BytesOnDisk(const std::string& folder) {
  using std::filesystem::recursive_directory_iterator;
  uint64_t bytes = 0;
  std::error_code error;
  for (recursive_directory_iterator files(folder, error), end;
       !error && files != end; files.increment(error)) {
    struct stat file = {};
    if (::lstat(files->path().c_str(), &file) == 0) {
      bytes += static_cast<uint64_t>(file.st_blocks) * kStatBlockBytes;
    }
  }
  return bytes;
}

}  // namespace

FolderLimit::FolderLimit(std::string folder, uint64_t bytes_max, Clock* clock)
    : folder_(std::move(folder)), bytes_max_(bytes_max), clock_(clock) {
  MaybeMeasure();
}

void FolderLimit::MaybeMeasure() {
  const absl::Duration begun = clock_->MonotonicNow();
  uint64_t taken_before = 0;
  {
    absl::MutexLock lock(&mu_);
    if (measuring_ || begun < next_measure_) return;
    measuring_ = true;
    taken_before = taken_;
  }
  const uint64_t bytes = BytesOnDisk(folder_);
  const absl::Duration ended = clock_->MonotonicNow();
  absl::MutexLock lock(&mu_);
  measuring_ = false;
  measured_ = bytes;
  taken_ -= taken_before;
  next_measure_ =
      ended + std::max(kMeasurePeriod, kPauseFactor * (ended - begun));
}

FolderLimit::Room FolderLimit::room() const {
  const uint64_t used = measured_ + taken_;
  return {used, bytes_max_ - std::min(used, bytes_max_)};
}

absl::Status FolderLimit::Take(uint64_t bytes) {
  const auto take = [&] {
    absl::MutexLock lock(&mu_);
    if (bytes > room().free) return false;
    taken_ += bytes;
    return true;
  };
  if (take()) return absl::OkStatus();
  MaybeMeasure();  // Something may have been deleted.
  if (take()) return absl::OkStatus();
  return absl::ResourceExhaustedError(
      absl::StrCat("cannot allocate ", bytes, " more bytes in ", folder_,
                   ": the `disk` setting limits it to ", bytes_max_,
                   " bytes; raise `disk`, or free up space"));
}

FolderLimit::Room FolderLimit::Look() {
  MaybeMeasure();
  absl::MutexLock lock(&mu_);
  return room();
}

absl::StatusOr<std::unique_ptr<File>> LimitedFileSystem::CreateFile(
    const std::string& path, uint64_t size) {
  RETURN_IF_ERROR(limit_->Take(size));
  return files_->CreateFile(path, size);
}

absl::StatusOr<uint64_t> LimitedFileSystem::FreeBytes(const std::string& path) {
  ASSIGN_OR_RETURN(const uint64_t free, files_->FreeBytes(path));
  return std::min(free, limit_->Look().free);
}

}  // namespace trireme
