// DataKeyOperations makes the keys that the records of streams are encrypted
// with, in a table of the meta group (server/encryption/data_keys.h): the first
// one before a stream says that it is encrypted, then one a day, when somebody
// puts.
//
// Owned by the Broker; thread-safe; nothing blocks.
#ifndef TRIREME_SERVER_TABLES_DATA_KEY_OPERATIONS_H_
#define TRIREME_SERVER_TABLES_DATA_KEY_OPERATIONS_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "server/api/feature_gate.h"
#include "server/encryption/data_keys.h"
#include "server/tables/table_operations.h"
#include "storage/catalog/catalog.h"

namespace trireme {

class DataKeyOperations {
 public:
  using StatusDone = absl::AnyInvocable<void(absl::Status)>;

  // All pointers must outlive it.
  DataKeyOperations(const DataKeys* keys, const Catalog* catalog,
                    TableOperations* tables, const FeatureGate* gate)
      : keys_(keys), catalog_(catalog), tables_(tables), gate_(gate) {}

  // What records are put with now; one that is old is replaced meanwhile. Null:
  // version 0.1 only noted that the stream is encrypted, and no key is made
  // yet.
  absl::StatusOr<DataKeyPtr> KeyFor(StreamId stream);
  // There is a key of today when it is done. Errors: kResourceInUse while a
  // node runs a version that cannot read encrypted records.
  void Ensure(StreamId stream, absl::Duration timeout, StatusDone done);
  MasterKeys master_keys() const { return keys_->master_keys(); }
  // Its id; empty: there is none.
  std::string current_master_key() const {
    return keys_->master_keys().current_id();
  }
  // Wraps all with the current master key; answers how many were not.
  void Rewrap(absl::Duration timeout, Done<uint64_t> done);

 private:
  struct Rewrapping;

  void Make(const FoundTable& table, StreamId stream, absl::Duration timeout,
            Done<bool> done);
  std::vector<TableWrite> Outlived(const FoundItems& rows) const;
  void RewrapSome(const std::shared_ptr<Rewrapping>& work);

  // Set at construction.
  const DataKeys* const keys_;
  const Catalog* const catalog_;
  TableOperations* const tables_;
  const FeatureGate* const gate_;

  absl::Mutex mu_;
  // When a new key was last begun, because it was time. Monotonic.
  absl::flat_hash_map<StreamId, absl::Duration> begun_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_SERVER_TABLES_DATA_KEY_OPERATIONS_H_
