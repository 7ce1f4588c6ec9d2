#include "storage/base/file_system.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "proto/common/check.h"
#include "storage/base/logging.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

absl::Status ErrorOf(absl::string_view what, const std::string& path,
                     int error) {
  const std::string message =
      absl::StrCat(what, " ", path, ": ", std::strerror(error));
  switch (error) {
    case ENOSPC:
    case EDQUOT:
      return absl::ResourceExhaustedError(message);
    case ENOENT:
      return absl::NotFoundError(message);
    case EEXIST:
      return absl::AlreadyExistsError(message);
    case EACCES:
    case EPERM:
    case EROFS:
      return absl::PermissionDeniedError(message);
    default:
      return absl::InternalError(message);
  }
}

// The process, or the machine, has no descriptor or memory left: others will
// give some back.
bool IsPassing(int error) {
  return error == EMFILE || error == ENFILE || error == ENOMEM;
}

// As open(), but waits for what passes: some callers have changed the disk
// already, and could not go back.
int OpenPatiently(const std::string& path, int flags, mode_t mode = 0) {
  bool waits = false;
  while (true) {
    const int descriptor = ::open(path.c_str(), flags, mode);
    const int error = errno;
    if (descriptor >= 0 || !IsPassing(error)) {
      if (waits)
        LogInfo(absl::StrCat("opened ", path,
                             " after retrying; storage has resumed"));
      errno = error;
      return descriptor;
    }
    if (!std::exchange(waits, true)) {
      LogWarning(absl::StrCat("cannot open ", path, ": ", std::strerror(error),
                              "; storage is paused until a retry succeeds"));
    }
    absl::SleepFor(kTryAgainPeriod);
  }
}

class Descriptor {
 public:
  explicit Descriptor(int fd) : fd_(fd) {}
  Descriptor(Descriptor&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  Descriptor& operator=(Descriptor&&) = delete;
  ~Descriptor() {
    if (fd_ >= 0) ::close(fd_);
  }
  int get() const { return fd_; }

 private:
  int fd_;
};

// What direct I/O wants addresses, offsets and sizes to be multiples of.
constexpr uint64_t kDirectAlignment = 4096;

// Where a thread gathers what it writes around the page cache.
class DirectBuffer {
 public:
  static DirectBuffer& OfThread() {
    thread_local DirectBuffer buffer;
    return buffer;
  }

  bool is_empty() const { return filled_ == 0; }
  bool is_full() const { return filled_ == kBytes; }
  // How much of `bytes` there was room for.
  size_t Add(absl::string_view bytes) {
    const size_t taken = std::min(bytes.size(), kBytes - filled_);
    std::memcpy(bytes_.get() + filled_, bytes.data(), taken);
    filled_ += taken;
    return taken;
  }
  iovec TakeAll() { return {bytes_.get(), std::exchange(filled_, 0)}; }

 private:
  static constexpr size_t kBytes = 512 << 10;
  struct Free {
    void operator()(char* bytes) const { std::free(bytes); }
  };

  DirectBuffer()
      : bytes_(
            static_cast<char*>(std::aligned_alloc(kDirectAlignment, kBytes))) {
    CHECK(bytes_ != nullptr, "no memory");
  }

  const std::unique_ptr<char, Free> bytes_;
  size_t filled_ = 0;
};

bool MayGoDirectly(uint64_t offset, std::span<const absl::string_view> pieces) {
  uint64_t bytes = 0;
  for (const absl::string_view piece : pieces) bytes += piece.size();
  return offset % kDirectAlignment == 0 && bytes % kDirectAlignment == 0;
}

class PosixFile : public File {
 public:
  // `direct` goes around the page cache; -1 where the file system cannot.
  PosixFile(std::string path, Descriptor descriptor, Descriptor direct)
      : path_(std::move(path)),
        descriptor_(std::move(descriptor)),
        direct_(std::move(direct)) {}

  absl::Status WriteAt(uint64_t offset,
                       std::span<const absl::string_view> pieces) override {
    return direct_.get() >= 0 && MayGoDirectly(offset, pieces)
               ? WriteDirectly(offset, pieces)
               : WriteCached(offset, pieces);
  }

  absl::Status Sync() override {
    // Not even EINTR is retried: after any failure the kernel may have
    // dropped the dirty pages and report success the next time.
    if (::fdatasync(descriptor_.get()) != 0)
      return ErrorOf("cannot sync", path_, errno);
    return absl::OkStatus();
  }

  absl::StatusOr<std::string> ReadAt(uint64_t offset,
                                     uint64_t size) const override {
    std::string bytes(size, '\0');
    size_t done = 0;
    while (done < size) {
      const ssize_t count =
          ::pread(descriptor_.get(), bytes.data() + done, size - done,
                  static_cast<off_t>(offset + done));
      if (count < 0 && errno == EINTR) continue;
      if (count < 0) return ErrorOf("cannot read", path_, errno);
      if (count == 0) break;
      done += static_cast<size_t>(count);
    }
    bytes.resize(done);
    return bytes;
  }

  absl::StatusOr<uint64_t> Size() const override {
    struct stat status;
    if (::fstat(descriptor_.get(), &status) != 0)
      return ErrorOf("cannot stat", path_, errno);
    return static_cast<uint64_t>(status.st_size);
  }

 private:
  absl::Status WriteCached(uint64_t offset,
                           std::span<const absl::string_view> pieces) {
    std::vector<iovec> vectors;
    vectors.reserve(pieces.size());
    for (absl::string_view piece : pieces)
      if (!piece.empty())
        vectors.push_back({const_cast<char*>(piece.data()), piece.size()});
    return Write(descriptor_, offset, vectors);
  }

  absl::Status WriteDirectly(uint64_t offset,
                             std::span<const absl::string_view> pieces) {
    DirectBuffer& buffer = DirectBuffer::OfThread();
    const auto write = [&] {
      iovec whole = buffer.TakeAll();
      const size_t bytes = whole.iov_len;
      const absl::Status written = Write(direct_, offset, {&whole, 1});
      offset += bytes;
      return written;
    };
    for (absl::string_view piece : pieces) {
      while (!piece.empty()) {
        piece.remove_prefix(buffer.Add(piece));
        if (buffer.is_full()) RETURN_IF_ERROR(write());
      }
    }
    return buffer.is_empty() ? absl::OkStatus() : write();
  }

  absl::Status Write(const Descriptor& descriptor, uint64_t offset,
                     std::span<iovec> rest) {
    while (!rest.empty()) {
      const int count =
          static_cast<int>(std::min<size_t>(rest.size(), IOV_MAX));
      const ssize_t written = ::pwritev(descriptor.get(), rest.data(), count,
                                        static_cast<off_t>(offset));
      if (written < 0 && errno == EINTR) continue;
      if (written < 0) return ErrorOf("cannot write", path_, errno);
      if (written == 0) return ErrorOf("cannot write", path_, EIO);
      offset += static_cast<uint64_t>(written);
      rest = DropFront(rest, static_cast<size_t>(written));
    }
    return absl::OkStatus();
  }

  static std::span<iovec> DropFront(std::span<iovec> vectors, size_t bytes) {
    while (!vectors.empty() && bytes >= vectors.front().iov_len) {
      bytes -= vectors.front().iov_len;
      vectors = vectors.subspan(1);
    }
    if (!vectors.empty()) {
      iovec& front = vectors.front();
      front.iov_base = static_cast<char*>(front.iov_base) + bytes;
      front.iov_len -= bytes;
    }
    return vectors;
  }

  const std::string path_;
  const Descriptor descriptor_;
  const Descriptor direct_;
};

// -1 where the file system has no direct I/O, as some in memory do not.
Descriptor OpenDirectly(const std::string& path) {
  return Descriptor(OpenPatiently(path, O_WRONLY | O_DIRECT | O_CLOEXEC));
}

absl::Status SyncDirectoryOf(const std::string& path) {
  const std::filesystem::path parent =
      std::filesystem::path(path).parent_path();
  const std::string directory = parent.empty() ? "." : parent.string();
  const Descriptor descriptor(
      OpenPatiently(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (descriptor.get() < 0) return ErrorOf("cannot open", directory, errno);
  if (::fsync(descriptor.get()) != 0)
    return ErrorOf("cannot sync", directory, errno);
  return absl::OkStatus();
}

// Where blocks cannot be allocated, they are written.
absl::Status Zero(File* file, uint64_t size) {
  const std::string zeros(std::min<uint64_t>(size, 1u << 20), '\0');
  for (uint64_t offset = 0; offset < size; offset += zeros.size()) {
    const absl::string_view piece = absl::string_view(zeros).substr(
        0, std::min<uint64_t>(zeros.size(), size - offset));
    RETURN_IF_ERROR(file->WriteAt(offset, {&piece, 1}));
  }
  return absl::OkStatus();
}

}  // namespace

PosixFileSystem* PosixFileSystem::Get() {
  static PosixFileSystem* const file_system = new PosixFileSystem();
  return file_system;
}

absl::Status PosixFileSystem::CreateDirectory(const std::string& path) {
  std::error_code error;
  if (std::filesystem::is_directory(path, error)) return absl::OkStatus();
  const std::string parent = std::filesystem::path(path).parent_path().string();
  if (!parent.empty() && parent != path)
    RETURN_IF_ERROR(CreateDirectory(parent));
  if (::mkdir(path.c_str(), 0755) != 0 && errno != EEXIST)
    return ErrorOf("cannot create directory", path, errno);
  return SyncDirectoryOf(path);
}

absl::StatusOr<std::vector<std::string>> PosixFileSystem::ListDirectory(
    const std::string& path) {
  std::error_code error;
  std::filesystem::directory_iterator entries(path, error);
  std::vector<std::string> names;
  for (; !error && entries != std::filesystem::directory_iterator();
       entries.increment(error))
    names.push_back(entries->path().filename().string());
  if (error) return ErrorOf("cannot list", path, error.value());
  std::sort(names.begin(), names.end());
  return names;
}

absl::StatusOr<std::unique_ptr<File>> PosixFileSystem::CreateFile(
    const std::string& path, uint64_t size) {
  Descriptor descriptor(
      OpenPatiently(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0644));
  if (descriptor.get() < 0) return ErrorOf("cannot create", path, errno);
  const bool is_allocated =
      size == 0 ||
      ::fallocate(descriptor.get(), 0, 0, static_cast<off_t>(size)) == 0;
  const int error = errno;
  auto file = std::make_unique<PosixFile>(path, std::move(descriptor),
                                          OpenDirectly(path));
  absl::Status status;
  if (!is_allocated) {
    status = error == EOPNOTSUPP ? Zero(file.get(), size)
                                 : ErrorOf("cannot allocate", path, error);
  }
  if (status.ok()) status = file->Sync();
  if (status.ok()) status = SyncDirectoryOf(path);
  if (!status.ok()) {
    ::unlink(path.c_str());
    return status;
  }
  return file;
}

absl::StatusOr<std::unique_ptr<File>> PosixFileSystem::OpenFile(
    const std::string& path) {
  Descriptor descriptor(OpenPatiently(path, O_RDWR | O_CLOEXEC));
  if (descriptor.get() < 0) return ErrorOf("cannot open", path, errno);
  return std::make_unique<PosixFile>(path, std::move(descriptor),
                                     OpenDirectly(path));
}

absl::Status PosixFileSystem::RenameFile(const std::string& from,
                                         const std::string& to) {
  if (::rename(from.c_str(), to.c_str()) != 0)
    return ErrorOf(absl::StrCat("cannot rename to ", to, ":"), from, errno);
  return SyncDirectoryOf(to);
}

absl::Status PosixFileSystem::RemoveFile(const std::string& path) {
  if (::unlink(path.c_str()) != 0) return ErrorOf("cannot remove", path, errno);
  return absl::OkStatus();
}

absl::StatusOr<uint64_t> PosixFileSystem::FreeBytes(const std::string& path) {
  struct statvfs status;
  if (::statvfs(path.c_str(), &status) != 0)
    return ErrorOf("cannot read the free space of", path, errno);
  return uint64_t{status.f_bavail} * status.f_frsize;
}

}  // namespace trireme
