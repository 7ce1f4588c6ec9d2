// JournalReplay rebuilds a queue's state from the records of one journal
// (docs/internals/storage-format.md#queues).
#ifndef TRIREME_STORAGE_QUEUES_JOURNAL_REPLAY_H_
#define TRIREME_STORAGE_QUEUES_JOURNAL_REPLAY_H_

#include <cstddef>
#include <cstdint>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "storage/queues/queue_state.h"

namespace trireme {

// The open records in one part of a snapshot, which then has about 500 KB.
inline constexpr size_t kQueueSnapshotRecords = 20'000;

struct JournalReplay {
  // Errors: DataLoss.
  absl::Status Add(absl::string_view batch);

  QueueState state;
  bool begins = false;       // All that came before is in it.
  int64_t clock_lag_ms = 0;  // The most of any change.
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_QUEUES_JOURNAL_REPLAY_H_
