#include "storage/queues/journal_replay.h"

#include <algorithm>

#include "storage/base/record.h"

namespace trireme {
namespace {

absl::Status MalformedJournal() {
  return absl::DataLossError("a queue's journal has a corrupt entry");
}

}  // namespace

absl::Status JournalReplay::Add(absl::string_view batch) {
  RecordBatchReader records(batch);
  for (RecordView record; records.Next(&record);) {
    v1::QueueJournalEntry entry;
    if (!entry.ParseFromArray(record.data.data(),
                              static_cast<int>(record.data.size())))
      return MalformedJournal();
    state.Restore(entry.snapshot());
    for (const v1::QueueChange& change : entry.changes()) {
      if (change.shards_size() != change.counters_size())
        return MalformedJournal();
      state.Apply(change);
      clock_lag_ms = std::max(clock_lag_ms, change.clock_lag_ms());
    }
    begins |= entry.begins();
  }
  return records.status();
}

}  // namespace trireme
