// Opens a node's store, and rebuilds from its rows everything that the state
// machine keeps in memory.
#ifndef TRIREME_STORAGE_STATE_STATE_RECOVERY_H_
#define TRIREME_STORAGE_STATE_STATE_RECOVERY_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "storage/state/state_writer.h"
#include "storage/state/stored_state.h"

namespace trireme {

struct RecoveredState {
  std::unique_ptr<StoredState> stored;
  std::vector<AppliedPosition> positions;  // By group.
  WriterRows writer_rows;
};

// Creates the store if there is none.
absl::StatusOr<RecoveredState> OpenState(const std::string& directory,
                                         const StateMachineOptions& options);

}  // namespace trireme

#endif  // TRIREME_STORAGE_STATE_STATE_RECOVERY_H_
