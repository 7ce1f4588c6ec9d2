// Reads what is intact of a data group in a corrupt store
// (docs/operate/backups.md#salvage-a-corrupt-node).
#ifndef TRIREME_SERVER_DAEMON_INTACT_RECORDS_H_
#define TRIREME_SERVER_DAEMON_INTACT_RECORDS_H_

#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/backup/backup_chunks.h"
#include "storage/backup/backup_index.h"
#include "storage/state/state_machine.h"

namespace trireme {

// Gives the chunks of the group's state beyond `held` to `take`, and returns
// the gaps in them. Nothing else may use `state` meanwhile.
absl::StatusOr<std::vector<LogGap>> ReadIntactRecords(StateMachine& state,
                                                      GroupId group,
                                                      absl::string_view held,
                                                      TakeChunk take);

}  // namespace trireme

#endif  // TRIREME_SERVER_DAEMON_INTACT_RECORDS_H_
