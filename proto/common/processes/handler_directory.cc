#include "proto/common/processes/handler_directory.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/file.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <system_error>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"

namespace trireme {
namespace {

namespace fs = std::filesystem;

constexpr char kSystemTmp[] = "/tmp";
constexpr char kDirectoryPrefix[] = "trireme-handler-";
// Its name also shows that a directory is one of these.
constexpr char kMountPoint[] = "trireme-system-tmp";
// A newer directory may be about to be locked.
constexpr time_t kAbandonedAfterSeconds = 10;

std::vector<fs::path> EntriesOf(const fs::path& directory) {
  std::vector<fs::path> entries;
  std::error_code error;
  for (fs::directory_iterator entry(directory, error);
       !error && entry != fs::directory_iterator(); entry.increment(error))
    entries.push_back(entry->path());
  return entries;
}

bool IsInSystemTmp(const fs::path& path) {
  std::error_code error;
  return absl::StartsWith(fs::canonical(path, error).string() + "/", "/tmp/");
}

int OpenDirectory(const fs::path& path) {
  return open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

// Outside /tmp if possible, where it can hold a mount of the system's /tmp that
// a handler does not reach by emptying its own.
fs::path ParentDirectory() {
  const char* const variable = std::getenv("TMPDIR");
  std::error_code error;
  fs::path chosen = fs::canonical(variable == nullptr ? "" : variable, error);
  if (error) chosen = kSystemTmp;
  return IsInSystemTmp(chosen) && access("/var/tmp", W_OK) == 0 ? "/var/tmp"
                                                                : chosen;
}

// It never enters the mount point.
void RemoveDirectory(const fs::path& root) {
  std::error_code ignored;
  fs::remove_all(root / "tmp", ignored);
  fs::remove(root / kMountPoint, ignored);
  fs::remove(root, ignored);
}

void RemoveAbandoned(const fs::path& parent) {
  for (const fs::path& path : EntriesOf(parent)) {
    if (!absl::StartsWith(path.filename().string(), kDirectoryPrefix)) continue;
    const int directory = OpenDirectory(path);
    if (directory < 0) continue;
    struct stat facts = {};
    if (faccessat(directory, kMountPoint, F_OK, 0) == 0 &&
        fstat(directory, &facts) == 0 && facts.st_uid == geteuid() &&
        facts.st_mtime + kAbandonedAfterSeconds < std::time(nullptr) &&
        flock(directory, LOCK_EX | LOCK_NB) == 0)
      RemoveDirectory(path);
    close(directory);
  }
}

// A shortage passes, so it is no reason to share /tmp.
absl::Status CreationError(const fs::path& parent, int error = errno) {
  const bool is_shortage = error == ENOSPC || error == EDQUOT ||
                           error == EMFILE || error == ENFILE ||
                           error == ENOMEM;
  return {
      is_shortage ? absl::StatusCode::kUnavailable
                  : absl::StatusCode::kFailedPrecondition,
      absl::StrCat("cannot create a temporary directory in ", parent.string(),
                   ": ", std::generic_category().message(error))};
}

bool WriteControl(const char* path, absl::string_view text) {
  const int file = open(path, O_WRONLY | O_CLOEXEC);
  return file >= 0 && write(file, text.data(), text.size()) >= 0 &&
         close(file) == 0;
}

}  // namespace

absl::StatusOr<std::unique_ptr<HandlerDirectory>> HandlerDirectory::Create(
    bool is_for_other_user) {
  const fs::path parent = ParentDirectory();
  RemoveAbandoned(parent);
  std::string root = parent / absl::StrCat(kDirectoryPrefix, "XXXXXX");
  if (mkdtemp(root.data()) == nullptr) return CreationError(parent);
  std::unique_ptr<HandlerDirectory> made(
      new HandlerDirectory(root, is_for_other_user));
  if (made->lock_ < 0 || flock(made->lock_, LOCK_SH) != 0 ||
      mkdir(made->own_.c_str(), 0700) != 0 ||
      mkdir(made->shared_.c_str(), 0700) != 0 ||
      (is_for_other_user && (chmod(root.c_str(), 0711) != 0 ||
                             chmod(made->own_.c_str(), 01777) != 0)))
    return CreationError(parent);
  return made;
}

HandlerDirectory::HandlerDirectory(const std::string& root,
                                   bool is_for_other_user)
    : root_(root),
      own_(root + "/tmp"),
      shared_(root + "/" + kMountPoint),
      is_for_other_user_(is_for_other_user),
      user_map_(absl::StrCat(geteuid(), " ", geteuid(), " 1")),
      group_map_(absl::StrCat(getegid(), " ", getegid(), " 1")),
      lock_(OpenDirectory(root)) {}

HandlerDirectory::~HandlerDirectory() {
  RemoveDirectory(root_);
  if (lock_ >= 0) close(lock_);
}

absl::Status HandlerDirectory::PrepareMount(
    const std::vector<std::string>& command) {
  std::error_code error;
  if (fs::equivalent(".", kSystemTmp, error))
    return absl::FailedPreconditionError("the working directory is /tmp");
  if (IsInSystemTmp(root_))
    return absl::FailedPreconditionError(
        "/var/tmp is not a writable directory");
  std::string named = absl::StrJoin(command, " ");
  for (char** variable = environ; *variable != nullptr; ++variable)
    absl::StrAppend(&named, " ", *variable);
  // Any other file may be one that an earlier handler has left behind.
  for (const fs::path& path : EntriesOf(kSystemTmp)) {
    if (fs::is_regular_file(path, error) &&
        !absl::StrContains(named, path.string()))
      continue;
    fs::create_symlink(shared_ / path.filename(), own_ / path.filename(),
                       error);
    if (error) return CreationError(root_, error.value());
  }
  return absl::OkStatus();
}

void HandlerDirectory::Clear() {
  for (const fs::path& path : EntriesOf(own_)) unlink(path.c_str());
}

int HandlerDirectory::Mount() const {
  // Without privileges it takes a user namespace, which has no other users.
  if (unshare(CLONE_NEWNS) != 0 &&
      (is_for_other_user_ || geteuid() == 0 ||
       unshare(CLONE_NEWUSER | CLONE_NEWNS) != 0 ||
       !WriteControl("/proc/self/setgroups", "deny") ||
       !WriteControl("/proc/self/uid_map", user_map_) ||
       !WriteControl("/proc/self/gid_map", group_map_)))
    return errno;
  // The first call keeps the other two from reaching the system's mounts.
  const bool is_mounted =
      mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) == 0 &&
      mount(kSystemTmp, shared_.c_str(), nullptr, MS_REC | MS_BIND, nullptr) ==
          0 &&
      mount(own_.c_str(), kSystemTmp, nullptr, MS_BIND, nullptr) == 0;
  return is_mounted ? 0 : errno;
}

}  // namespace trireme
