// Paths as users write them in the configuration and in flags, where no shell
// has expanded them (docs/reference/configuration.md#paths).
#ifndef TRIREME_SERVER_BASE_CONFIG_USER_PATH_H_
#define TRIREME_SERVER_BASE_CONFIG_USER_PATH_H_

#include <string>

#include "absl/status/statusor.h"

namespace trireme {

struct UserPath {
  std::string path;
  std::string warning;  // Empty if there is none.
};

// Replaces a leading `~` or `~USER` with that home directory. InvalidArgument
// if there is no such user, or if `text` contains a variable such as $HOME.
// URLs are returned unchanged.
//
// Release 0.2 took both literally, so a node may have its data in a directory
// named `~`. A path that exists as it is written is kept, with a warning.
absl::StatusOr<UserPath> ResolvePath(const std::string& text);

// The same, but it never resolves to a home directory itself, because a node
// changes the modes of all files below its data directory.
absl::StatusOr<UserPath> ResolveDataDirectory(const std::string& text);

// ResolvePath or ResolveDataDirectory.
using PathResolver = absl::StatusOr<UserPath> (*)(const std::string& text);

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_CONFIG_USER_PATH_H_
