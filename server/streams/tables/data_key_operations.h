// DataKeyOperations makes the keys that the records of streams are encrypted
// with, in a table of the meta group (server/base/encryption/data_keys.h): the
// first one before a stream says that it is encrypted, then one a day, when
// somebody puts, or sooner if the key has been used too often.
//
// Owned by the Broker; thread-safe; nothing blocks.
#ifndef TRIREME_SERVER_STREAMS_TABLES_DATA_KEY_OPERATIONS_H_
#define TRIREME_SERVER_STREAMS_TABLES_DATA_KEY_OPERATIONS_H_

#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "server/base/api/feature_gate.h"
#include "server/base/api/rate_limits.h"
#include "server/base/api/request_context.h"
#include "server/base/api/task.h"
#include "server/base/api/timers.h"
#include "server/base/encryption/data_keys.h"
#include "server/base/encryption/record_encryption.h"
#include "server/streams/tables/table_operations.h"
#include "storage/catalog/catalog.h"

namespace trireme {

class DataKeyOperations {
 public:
  // A node adds its uses of a key to the key's row in steps of this size, which
  // is also the most that a crash leaves uncounted.
  static constexpr uint64_t kReportedUsesMin = uint64_t{1} << 24;
  // While the meta group is unavailable, puts fail beyond this.
  static constexpr uint64_t kUnreportedUsesMax = uint64_t{1} << 29;

  // All pointers must outlive the operations.
  struct Parts {
    const DataKeys* keys = nullptr;
    const Catalog* catalog = nullptr;
    TableOperations* tables = nullptr;
    const FeatureGate* gate = nullptr;
    Timers* timers = nullptr;
    const RateLimits* rates = nullptr;
    bool compresses_by_default = false;
  };

  explicit DataKeyOperations(const Parts& parts) : parts_(parts) {}

  // The key for a put now. A key that is due is replaced in the background.
  // Null: the put must wait for Renew. Errors: those of DataKeys::CurrentOf,
  // and kNoLeader beyond kUnreportedUsesMax.
  absl::StatusOr<DataKeyPtr> KeyFor(StreamId stream);
  // Whoever has encrypted with a key must say how often.
  void CountUses(StreamId stream, const DataKey& key, uint64_t count);
  // The same with everything else that a put needs.
  absl::StatusOr<Encryption> EncryptionFor(const Stream& stream);
  Encryption::Form FormFor(const Stream& stream) const;
  // For a stream that is encrypted for the first time.
  bool compresses_by_default() const { return parts_.compresses_by_default; }
  // Precedes whatever starts to encrypt a stream. Errors: kKmsNotFound if a
  // node has no master key.
  absl::Status CheckCanEncrypt() const;
  // There is a key of today when it is done.
  Task<absl::Status> Ensure(StreamId stream, RequestContext context);
  // The same for many callers, who share one attempt.
  Task<absl::Status> Renew(StreamId stream);
  // Removes, in the background, the keys that no record can need
  // (docs/internals/storage-format.md#data-keys).
  void RemoveOutlived();
  MasterKeys master_keys() const { return parts_.keys->master_keys(); }
  // Its id; empty: there is none.
  std::string current_master_key() const {
    return parts_.keys->master_keys().current_id();
  }
  // Wraps all with the current master key; answers how many were not. Errors:
  // kResourceInUse while another node would keep wrapping with another key.
  Task<absl::StatusOr<uint64_t>> Rewrap(RequestContext context);

 private:
  struct UnreportedUses {
    DataKeyNumber key = 0;
    absl::Duration first_use;  // Monotonic.
    uint64_t count = 0;
    bool is_reporting = false;
  };

  Task<> Rotate(StreamId stream);
  // One attempt of Renew, which resumes all of its callers.
  Task<> RenewForCallers(StreamId stream);
  absl::StatusOr<std::vector<TableWrite>> PlanKey(const FoundTable& table,
                                                  StreamId stream) const;
  std::vector<TableWrite> PlanUses(const FoundTable& table,
                                   const std::string& name,
                                   uint64_t uses) const;
  // Starts a report if one is due. Errors: see KeyFor.
  absl::Status MaybeReportUses(StreamId stream, const DataKey& key);
  Task<> ReportUses(StreamId stream, DataKeyNumber key, uint64_t count);
  // What wraps the stream's next key. `newest` has its newest row, if any.
  absl::StatusOr<MasterKeys> MasterKeysFor(
      StreamId stream, const std::vector<FoundItem>& newest) const;
  v1::DataKeyRow NewRow(const std::string& name, const std::string& secret,
                        const MasterKeys& master_keys) const;
  std::vector<TableWrite> Outlived(const FoundTable& table) const;
  Task<> RemoveOutlivedRows();
  // The reports of the nodes may predate their reload of the keys, so it waits
  // for newer ones up to `patience`.
  Task<absl::Status> AwaitSameMasterKey(absl::Duration patience) const;
  // As many rows as fit one command, under the current master key.
  absl::StatusOr<std::vector<TableWrite>> RewrappedKeys(
      TableNumber table) const;

  const Parts parts_;  // Set at construction.

  absl::Mutex mu_;
  // The callers of each attempt of Renew that is in flight.
  absl::flat_hash_map<StreamId, std::vector<Resume<absl::Status>>> renewing_
      ABSL_GUARDED_BY(mu_);
  // After a failure, no background rotation starts before this. Monotonic.
  absl::Duration paused_until_ ABSL_GUARDED_BY(mu_) = -absl::InfiniteDuration();
  // Of each stream's newest key that this node has used.
  absl::flat_hash_map<StreamId, UnreportedUses> unreported_
      ABSL_GUARDED_BY(mu_);
  size_t unreported_swept_at_ ABSL_GUARDED_BY(mu_) = 0;  // Its size then.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_TABLES_DATA_KEY_OPERATIONS_H_
