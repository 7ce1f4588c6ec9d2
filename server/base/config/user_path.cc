#include "server/base/config/user_path.h"

#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr size_t kPasswordEntryBytes = 16u << 10;

bool ContainsVariable(const std::string& text) {
  for (size_t i = 0; i + 1 < text.size(); ++i) {
    const char next = text[i + 1];
    if (text[i] == '$' &&
        (absl::ascii_isalpha(next) || absl::StrContains("_{(", next)))
      return true;
  }
  return false;
}

// It is also true if the data may be there but is out of reach: in a directory
// that this user cannot search, or behind a link to a disk that is not mounted.
bool MayExistLiterally(const std::string& text) {
  struct stat status = {};
  if (::lstat(text.c_str(), &status) == 0) return true;
  const bool is_denied = errno == EACCES;
  const std::string first = text.substr(0, text.find('/'));
  return ::lstat(first.c_str(), &status) == 0 &&
         (is_denied || ::access(first.c_str(), F_OK) != 0);
}

// An empty `user` is the user of this process. Empty if there is none.
std::string HomeDirectoryOf(const std::string& user) {
  const char* const home = std::getenv("HOME");
  if (user.empty() && home != nullptr && home[0] == '/') return home;
  std::vector<char> buffer(kPasswordEntryBytes);
  passwd entry = {};
  passwd* found = nullptr;
  if (user.empty()) {
    ::getpwuid_r(::geteuid(), &entry, buffer.data(), buffer.size(), &found);
  } else {
    ::getpwnam_r(user.c_str(), &entry, buffer.data(), buffer.size(), &found);
  }
  return found == nullptr ? "" : found->pw_dir;
}

}  // namespace

absl::StatusOr<UserPath> ResolvePath(const std::string& text) {
  const bool has_variable = ContainsVariable(text);
  if (absl::StrContains(text, "://") ||
      (!has_variable && !absl::StartsWith(text, "~"))) {
    return UserPath{text};
  }
  if (MayExistLiterally(text)) {
    std::error_code ignored;  // It only shortens the warning.
    return UserPath{
        text,
        absl::StrCat(
            "'", text,
            "' is not expanded, because a path with that literal name exists: ",
            std::filesystem::absolute(text, ignored).string(),
            "; to move it, stop the node, rename it, and give the new path")};
  }
  if (has_variable) {
    return absl::InvalidArgumentError(
        absl::StrCat("'", text,
                     "' contains a variable, and variables are not expanded; "
                     "write the full path, or ~/ for the home directory"));
  }
  const std::string first = text.substr(0, text.find('/'));
  const std::string user = first.substr(1);
  const std::string home = HomeDirectoryOf(user);
  if (!home.empty()) return UserPath{home + text.substr(first.size())};
  return absl::InvalidArgumentError(absl::StrCat(
      "'", text, "' cannot be expanded: ",
      user.empty() ? "HOME is not set" : "there is no user '" + user + "'",
      "; write the full path"));
}

absl::StatusOr<UserPath> ResolveDataDirectory(const std::string& text) {
  ASSIGN_OR_RETURN(UserPath resolved, ResolvePath(text));
  const bool is_home =
      resolved.path != text &&
      text.find_first_not_of("/.", text.find('/')) == std::string::npos;
  if (!is_home) return resolved;
  return absl::InvalidArgumentError(absl::StrCat(
      "'", text,
      "' is a whole home directory, and the node would make every file in it "
      "private; use a subdirectory, such as ~/trireme"));
}

}  // namespace trireme
