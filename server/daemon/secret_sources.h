// What a daemon reads that is secret, from files and programs of the operator.
#ifndef TRIREME_SERVER_DAEMON_SECRET_SOURCES_H_
#define TRIREME_SERVER_DAEMON_SECRET_SOURCES_H_

#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "server/access/access_keys.h"
#include "server/base/config/config.h"
#include "server/base/encryption/master_keys.h"

namespace trireme {

// None for an empty path.
absl::StatusOr<AccessKeys> LoadAccessKeys(const std::string& path);

// The file's, or what the command prints; none when neither is configured.
// Errors name the file, or the command and how it ended: it is broken off after
// 30 seconds, and when `stops` says so.
absl::StatusOr<MasterKeys> LoadMasterKeys(const MasterKeySource& source,
                                          absl::FunctionRef<bool()> stops);

// Writes a new master key to `path`, unless that file exists. The caller must
// hold the lock of its directory.
absl::Status EnsureMasterKeyFile(const std::string& path);

}  // namespace trireme

#endif  // TRIREME_SERVER_DAEMON_SECRET_SOURCES_H_
