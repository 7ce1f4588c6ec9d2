// A restore drill fills a store in scratch space, as `triremed --restore` does.
// It then reads and decrypts every record, and appends one to each open shard.
#ifndef TRIREME_SERVER_DAEMON_RESTORE_DRILL_H_
#define TRIREME_SERVER_DAEMON_RESTORE_DRILL_H_

#include "absl/status/status.h"
#include "server/base/config/config.h"
#include "server/base/config/flags.h"

namespace trireme {

// Logs what each stream has, and removes the store. Of the configuration it
// uses only the master keys and `groups`. Cancelled soon after `stops` says so.
absl::Status RunRestoreDrill(const NodeConfig& config, const DaemonFlags& flags,
                             bool (*stops)());

}  // namespace trireme

#endif  // TRIREME_SERVER_DAEMON_RESTORE_DRILL_H_
