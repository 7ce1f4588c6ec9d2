// DataKeyWrapping finds the data keys that a cluster without a master key has
// stored in plaintext, and wraps them once every node has a master key
// (docs/operate/encryption.md#add-a-master-key-to-a-cluster).
//
// Owned by the Broker; thread-safe; nothing blocks.
#ifndef TRIREME_SERVER_STREAMS_TABLES_DATA_KEY_WRAPPING_H_
#define TRIREME_SERVER_STREAMS_TABLES_DATA_KEY_WRAPPING_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "server/base/api/feature_gate.h"
#include "server/base/api/task.h"
#include "server/base/encryption/data_keys.h"
#include "server/streams/tables/table_operations.h"
#include "storage/catalog/catalog.h"
#include "storage/tables/item_table_set.h"

namespace trireme {

class DataKeyWrapping {
 public:
  // All pointers must outlive the wrapping.
  struct Parts {
    const DataKeys* keys = nullptr;
    const Catalog* catalog = nullptr;
    const ItemTableSet* stored = nullptr;
    TableOperations* tables = nullptr;
    const FeatureGate* gate = nullptr;
  };

  explicit DataKeyWrapping(const Parts& parts) : parts_(parts) {}

  // The names of the streams that have a plaintext data key.
  std::vector<std::string> UnprotectedStreams();
  // Starts to wrap some of those keys, if all nodes can read them afterwards.
  void MaybeWrapPlainKeys();

 private:
  std::set<StreamId> StreamsWithPlainKeys();
  Task<> WrapPlainKeys(MasterKeys master_keys);
  std::vector<TableWrite> WrappedRows(const MasterKeys& master_keys) const;

  const Parts parts_;  // Set at construction.

  absl::Mutex mu_;
  // Health probes ask often, so the rows are parsed only after the table's size
  // has changed, as it does when a key is added, wrapped or removed.
  uint64_t table_bytes_ ABSL_GUARDED_BY(mu_) = 0;
  std::set<StreamId> streams_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_TABLES_DATA_KEY_WRAPPING_H_
