#include "storage/store/store_files.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <initializer_list>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "storage/base/file_system.h"
#include "storage/base/logging.h"
#include "storage/store/flush_pace.h"

namespace trireme {
namespace {

bool IsTable(absl::string_view path) { return absl::EndsWith(path, ".sst"); }

// RocksDB has a code for ENOSPC only; all others show in its words.
bool IsOf(const rocksdb::IOStatus& status, std::initializer_list<int> errors) {
  if (status.ok()) return false;
  const std::string text = status.ToString();
  return std::any_of(errors.begin(), errors.end(), [&text](int error) {
    return absl::StrContains(text, std::strerror(error));
  });
}

bool IsNoSpace(const rocksdb::IOStatus& status) {
  return status.IsNoSpace() || IsOf(status, {EDQUOT});
}

// Others will give back what is missing: space, descriptors, memory.
bool IsPassing(const rocksdb::IOStatus& status) {
  return IsNoSpace(status) || IsOf(status, {EMFILE, ENFILE, ENOMEM});
}

}  // namespace

// Writes at offsets of its own, so that one that was cut short by a full disk
// can be repeated from its beginning.
class StoreFiles::WaitingFile final
    : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  WaitingFile(StoreFiles* files, std::string path,
              std::unique_ptr<rocksdb::FSWritableFile> file)
      : FSWritableFileOwnerWrapper(std::move(file)),
        files_(files),
        path_(std::move(path)),
        arrived_before_(files->arrived_bytes_) {}

  rocksdb::IOStatus Append(const rocksdb::Slice& data,
                           const rocksdb::IOOptions& options,
                           rocksdb::IODebugContext* debug) override {
    return PositionedAppend(data, end_, options, debug);
  }
  rocksdb::IOStatus Append(const rocksdb::Slice& data,
                           const rocksdb::IOOptions& options,
                           const rocksdb::DataVerificationInfo&,
                           rocksdb::IODebugContext* debug) override {
    return PositionedAppend(data, end_, options, debug);
  }
  rocksdb::IOStatus PositionedAppend(const rocksdb::Slice& data,
                                     uint64_t offset,
                                     const rocksdb::IOOptions& options,
                                     rocksdb::IODebugContext* debug) override {
    end_ = offset + data.size();
    for (rocksdb::Slice rest = data; !rest.empty();) {
      const size_t bytes = std::min(rest.size(), AwaitPiece(offset));
      const bool is_urgent =
          !IsTable(path_) || (files_->lends_reserve_ && !IsFlush());
      rocksdb::IOStatus last;
      rocksdb::IOStatus written = files_->WriteWithSpace(is_urgent, [&] {
        if (!last.ok() && !is_urgent && files_->lends_reserve_) return last;
        last = is_urgent ? rocksdb::IOStatus::OK() : files_->TakeRoom(bytes);
        if (last.ok()) {
          last = target()->PositionedAppend({rest.data(), bytes}, offset,
                                            options, debug);
        }
        return last;
      });
      if (!written.ok()) return written;
      rest.remove_prefix(bytes);
      offset += bytes;
    }
    return rocksdb::IOStatus::OK();
  }
  rocksdb::IOStatus PositionedAppend(const rocksdb::Slice& data,
                                     uint64_t offset,
                                     const rocksdb::IOOptions& options,
                                     const rocksdb::DataVerificationInfo&,
                                     rocksdb::IODebugContext* debug) override {
    return PositionedAppend(data, offset, options, debug);
  }
  // A rewrite would allocate the size of its input, however little it keeps.
  void SetPreallocationBlockSize(size_t size) override {
    if (!IsTable(path_) || IsFlush()) target()->SetPreallocationBlockSize(size);
  }
  // A failed sync is never repeated, not even for want of space: the kernel may
  // have dropped the pages.
  rocksdb::IOStatus Sync(const rocksdb::IOOptions& options,
                         rocksdb::IODebugContext* debug) override {
    return files_->Keep(target()->Sync(options, debug));
  }
  rocksdb::IOStatus Fsync(const rocksdb::IOOptions& options,
                          rocksdb::IODebugContext* debug) override {
    return files_->Keep(target()->Fsync(options, debug));
  }
  rocksdb::IOStatus Close(const rocksdb::IOOptions& options,
                          rocksdb::IODebugContext* debug) override {
    return files_->Keep(target()->Close(options, debug));
  }

 private:
  // So RocksDB marks the files of a flush.
  bool IsFlush() { return GetIOPriority() == rocksdb::Env::IO_HIGH; }

  // How much may be written at `offset`, once its time has come.
  size_t AwaitPiece(uint64_t offset) {
    const auto flushed = static_cast<uint64_t>(static_cast<double>(offset) *
                                               files_->compression_ratio_);
    const FlushPace::Piece piece =
        pace_.Next(flushed, files_->arrived_bytes_ - arrived_before_);
    // A compaction writes records several times over, and would not keep up.
    if (piece.follows_pause && IsFlush() && files_->in_a_hurry_ == 0)
      files_->stop_.WaitFor(FlushPace::kPause);
    return piece.bytes_max;
  }

  StoreFiles* const files_;
  const std::string path_;
  const uint64_t arrived_before_;
  FlushPace pace_;
  uint64_t end_ = 0;
};

StoreFiles::StoreFiles(const std::string& directory,
                       std::shared_ptr<FolderLimit> limit,
                       std::function<bool()> stop_opening,
                       const std::shared_ptr<rocksdb::FileSystem>& simulated,
                       bool has_reserve)
    : FileSystemWrapper(simulated != nullptr ? simulated
                                             : rocksdb::FileSystem::Default()),
      directory_(directory),
      is_simulated_(simulated != nullptr),
      limit_(std::move(limit)),
      reserve_(is_simulated_ || !has_reserve ? "" : directory + "/reserve"),
      stop_opening_(std::move(stop_opening)) {}

uint64_t StoreFiles::FreeBytes() const {
  // RocksDB would count the blocks that the file system keeps for root.
  if (!is_simulated_)
    return PosixFileSystem::Get()->FreeBytes(directory_).value_or(0);
  uint64_t bytes = 0;
  const rocksdb::IOStatus status =
      target()->GetFreeSpace(directory_, {}, &bytes, nullptr);
  return status.ok() ? bytes : 0;
}

bool StoreFiles::HasSpaceForSmallFiles() const {
  return !reserve_.empty() || FreeBytes() >= SpaceReserve::kSmallFileBytes;
}

bool StoreFiles::HasSpaceToSpare() const {
  const uint64_t files = reserve_.empty() ? 2 : 1;
  return FreeBytes() >= files * SpaceReserve::kSmallFileBytes;
}

absl::Status StoreFiles::failure() const {
  absl::MutexLock lock(&mu_);
  return failure_;
}

void StoreFiles::BeginRewrite(uint64_t output_bytes_max) {
  lends_reserve_ = output_bytes_max <= reserve_for_rewrites();
}

void StoreFiles::EndRewrite() {
  reserve_.Restore();
  lends_reserve_ = false;
}

void StoreFiles::OpeningEnds() {
  absl::MutexLock lock(&mu_);
  stop_opening_ = nullptr;
}

bool StoreFiles::OpeningIsStopped() const {
  absl::MutexLock lock(&mu_);
  return stop_opening_ != nullptr && stop_opening_();
}

void StoreFiles::StopWaiting() { stop_.Set(); }

bool StoreFiles::Pause() {
  return !OpeningIsStopped() && !stop_.WaitFor(kTryAgainPeriod);
}

rocksdb::IOStatus StoreFiles::WriteWithSpace(bool may_use_reserve,
                                             Attempt write) {
  rocksdb::IOStatus status = write();
  if (IsNoSpace(status) && may_use_reserve && reserve_.GiveUp()) {
    status = write();
  }
  return Keep(Repeat(std::move(status), write));
}

rocksdb::IOStatus StoreFiles::TakeRoom(uint64_t bytes) {
  if (limit_ == nullptr) return rocksdb::IOStatus::OK();
  const absl::Status taken = limit_->Take(bytes);
  if (taken.ok()) return rocksdb::IOStatus::OK();
  return rocksdb::IOStatus::NoSpace(std::string(taken.message()));
}

rocksdb::IOStatus StoreFiles::Repeat(rocksdb::IOStatus status,
                                     Attempt attempt) {
  if (!IsPassing(status)) return status;
  if (waiting_.fetch_add(1) == 0) {
    LogWarning(
        absl::StrCat("store: waiting for disk space: ", status.ToString()));
  }
  while (IsPassing(status) && Pause()) status = attempt();
  if (waiting_.fetch_sub(1) == 1 && status.ok()) {
    LogInfo("store: disk space is available again");
  }
  return status;
}

rocksdb::IOStatus StoreFiles::Keep(rocksdb::IOStatus status) {
  if (status.ok()) return status;
  absl::MutexLock lock(&mu_);
  if (failure_.ok()) failure_ = absl::InternalError(status.ToString());
  return status;
}

rocksdb::IOStatus StoreFiles::NewWritableFile(
    const std::string& path, const rocksdb::FileOptions& options,
    std::unique_ptr<rocksdb::FSWritableFile>* file,
    rocksdb::IODebugContext* debug) {
  std::unique_ptr<rocksdb::FSWritableFile> made;
  rocksdb::IOStatus status = WriteWithSpace(
      !IsTable(path) || lends_reserve_,
      [&] { return target()->NewWritableFile(path, options, &made, debug); });
  if (status.ok()) {
    *file = std::make_unique<WaitingFile>(this, path, std::move(made));
  }
  return status;
}

rocksdb::IOStatus StoreFiles::NewRandomAccessFile(
    const std::string& path, const rocksdb::FileOptions& options,
    std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
    rocksdb::IODebugContext* debug) {
  const auto open = [&] {
    return target()->NewRandomAccessFile(path, options, file, debug);
  };
  return Repeat(open(), open);
}

rocksdb::IOStatus StoreFiles::NewDirectory(
    const std::string& path, const rocksdb::IOOptions& options,
    std::unique_ptr<rocksdb::FSDirectory>* directory,
    rocksdb::IODebugContext* debug) {
  const auto open = [&] {
    return target()->NewDirectory(path, options, directory, debug);
  };
  return Repeat(open(), open);
}

rocksdb::IOStatus StoreFiles::RenameFile(const std::string& from,
                                         const std::string& to,
                                         const rocksdb::IOOptions& options,
                                         rocksdb::IODebugContext* debug) {
  return WriteWithSpace(!IsTable(to), [&] {
    return target()->RenameFile(from, to, options, debug);
  });
}

}  // namespace trireme
