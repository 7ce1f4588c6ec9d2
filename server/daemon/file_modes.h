// Keeps the node's files from other users of the machine
// (docs/operate/security.md#secrets-on-disk).
#ifndef TRIREME_SERVER_DAEMON_FILE_MODES_H_
#define TRIREME_SERVER_DAEMON_FILE_MODES_H_

#include <string>

#include "absl/status/status.h"

namespace trireme {

// Sets the process's umask, so that new directories get mode 0700 and new files
// 0600, and takes all access of others from what is in `data_directory`
// already. It leaves out `shared_directory`, which may be empty, and follows no
// link inside. What it cannot change is logged.
void MakeDataPrivate(const std::string& data_directory,
                     const std::string& shared_directory);

// Takes all access to a key file from users outside its group, if this process
// may. `path` may be empty.
void MakeKeyFilePrivate(const std::string& path);
// FailedPrecondition if such users can access the file, and MakeKeyFilePrivate
// cannot change that. It changes nothing itself.
absl::Status CheckKeyFileMode(const std::string& path);

}  // namespace trireme

#endif  // TRIREME_SERVER_DAEMON_FILE_MODES_H_
