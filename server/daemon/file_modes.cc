#include "server/daemon/file_modes.h"

#include <sys/stat.h>

#include <filesystem>
#include <system_error>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/synchronization/mutex.h"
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

void WarnIfOthersCanRead(const std::string& path) {
  struct stat status = {};
  if (::stat(path.c_str(), &status) != 0 || !S_ISREG(status.st_mode) ||
      (status.st_mode & S_IROTH) == 0)
    return;
  static absl::Mutex mu(absl::kConstInit);
  static auto& reported = *new absl::flat_hash_set<std::string>;
  const absl::MutexLock lock(&mu);
  if (!reported.insert(path).second) return;
  LogWarning(
      absl::StrFormat("the key file %s has mode %04o, so other users of this "
                      "machine can read it; run `chmod o-r` on it",
                      path, status.st_mode & 0777));
}

}  // namespace trireme
