#include "server/daemon/file_modes.h"

#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <optional>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "storage/base/logging.h"

namespace trireme {
namespace {

namespace fs = std::filesystem;

void RestrictToOwner(const fs::path& path) {
  constexpr fs::perms kOthers = fs::perms::group_all | fs::perms::others_all;
  std::error_code error;
  if ((fs::status(path, error).permissions() & kOthers) == fs::perms::none)
    return;
  fs::permissions(path, kOthers, fs::perm_options::remove, error);
  if (!error) return;
  LogWarning(absl::StrCat("other users can access ", path.string(),
                          ", and its mode cannot be changed: ", error.message(),
                          "; make the node's user its owner"));
}

// Nothing unless it is a file whose mode lets all users read or write it.
std::optional<struct stat> StatusOfSharedFile(const std::string& path) {
  struct stat status = {};
  if (::stat(path.c_str(), &status) != 0 || !S_ISREG(status.st_mode) ||
      (status.st_mode & (S_IROTH | S_IWOTH)) == 0)
    return std::nullopt;
  return status;
}

bool MayChangeMode(const std::string& path, const struct stat& status) {
  struct statvfs mount = {};
  return status.st_uid == ::geteuid() && ::statvfs(path.c_str(), &mount) == 0 &&
         (mount.f_flag & ST_RDONLY) == 0;
}

bool IsInPrivateDirectory(const std::string& file) {
  std::error_code error;
  for (fs::path path = fs::canonical(file, error); path.has_relative_path();) {
    path = path.parent_path();
    if ((fs::status(path, error).permissions() & fs::perms::others_exec) ==
        fs::perms::none)
      return true;
  }
  return false;
}

}  // namespace

void MakeDataPrivate(const std::string& data_directory,
                     const std::string& shared_directory) {
  ::umask(S_IRWXG | S_IRWXO);
  std::error_code error;
  if (!fs::exists(data_directory, error)) return;
  RestrictToOwner(data_directory);
  fs::recursive_directory_iterator entry(
      data_directory, fs::directory_options::skip_permission_denied, error);
  for (; !error && entry != fs::recursive_directory_iterator();
       entry.increment(error)) {
    std::error_code ignored;
    if (entry->is_symlink(ignored)) continue;
    if (entry->is_directory(ignored) &&
        fs::equivalent(entry->path(), shared_directory, ignored)) {
      entry.disable_recursion_pending();
    } else {
      RestrictToOwner(entry->path());
    }
  }
  if (error)
    LogWarning(absl::StrCat("cannot check the modes of all files in ",
                            data_directory, ": ", error.message()));
}

void MakeKeyFilePrivate(const std::string& path) {
  const std::optional<struct stat> status = StatusOfSharedFile(path);
  if (!status.has_value() || !MayChangeMode(path, *status)) return;
  if (::chmod(path.c_str(), status->st_mode & (S_IRWXU | S_IRWXG)) != 0) {
    return LogError(absl::StrCat("cannot make the key file ", path,
                                 " private: ", std::strerror(errno),
                                 "; run `chmod o-rw` on it"));
  }
  LogInfo(absl::StrFormat(
      "the key file %s had mode %04o; removed the access of other users", path,
      status->st_mode & 0777));
}

absl::Status CheckKeyFileMode(const std::string& path) {
  const std::optional<struct stat> status = StatusOfSharedFile(path);
  if (!status.has_value() || MayChangeMode(path, *status) ||
      IsInPrivateDirectory(path))
    return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrFormat(
      "the key file %s has mode %04o, so all users of this machine can access "
      "it; give it the node's group (%d) and mode 0640, or set `defaultMode: "
      "0440` on a Kubernetes secret",
      path, status->st_mode & 0777, ::getegid()));
}

}  // namespace trireme
