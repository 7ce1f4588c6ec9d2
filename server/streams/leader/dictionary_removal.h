// DictionaryRemoval removes the compression dictionaries of release 0.4, which
// have text from records, as soon as no record needs them
// (docs/internals/storage-format.md#dictionaries).
//
// Owned by the Broker, and run by the meta group's leader; thread-safe; nothing
// blocks. Each step is stored, and may be repeated.
#ifndef TRIREME_SERVER_STREAMS_LEADER_DICTIONARY_REMOVAL_H_
#define TRIREME_SERVER_STREAMS_LEADER_DICTIONARY_REMOVAL_H_

#include <cstdint>
#include <optional>

#include "server/base/api/task.h"
#include "server/streams/admin/retention_operations.h"
#include "server/streams/reading/shard_logs.h"
#include "server/streams/tables/table_operations.h"
#include "trireme/internal/data_key_rows.pb.h"

namespace trireme {

class DictionaryRemoval {
 public:
  // All pointers must outlive it.
  DictionaryRemoval(TableOperations* tables, const ShardLogs* logs,
                    RetentionOperations* retention)
      : tables_(tables), logs_(logs), retention_(retention) {}

  // Starts the next step for each dictionary.
  void RunOnce() const;

 private:
  struct Found {
    StreamPtr stream;
    TableNumber table = 0;
    FoundItem item;
    v1::DataKeyRow row;
  };

  // False if the dictionary has to wait for its records to go.
  bool StartNextStep(Found found) const;
  Task<> NoteLastRecord(Found found) const;
  Task<> TrimExpired(StreamPtr stream, int64_t until_ms) const;
  // Nothing if this node does not know all of the stream's logs.
  std::optional<int64_t> LastArrivalMs(const Stream& stream) const;
  // Replaces the row, unless it has changed.
  Task<> Store(Found found) const;
  RequestContext StepContext() const;

  // Set at construction.
  TableOperations* const tables_;
  const ShardLogs* const logs_;
  RetentionOperations* const retention_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_LEADER_DICTIONARY_REMOVAL_H_
