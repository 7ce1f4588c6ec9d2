// DataKeyOperations makes the keys that the records of streams are encrypted
// with, in a table of the meta group (server/base/encryption/data_keys.h): the
// first one before a stream says that it is encrypted, then one a day, when
// somebody puts. Their rows also hold the dictionaries for compression.
//
// Owned by the Broker; thread-safe; nothing blocks.
#ifndef TRIREME_SERVER_STREAMS_TABLES_DATA_KEY_OPERATIONS_H_
#define TRIREME_SERVER_STREAMS_TABLES_DATA_KEY_OPERATIONS_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "server/base/api/feature_gate.h"
#include "server/base/api/rate_limits.h"
#include "server/base/api/timers.h"
#include "server/base/encryption/data_keys.h"
#include "server/base/encryption/record_encryption.h"
#include "server/streams/tables/table_operations.h"
#include "storage/catalog/catalog.h"

namespace trireme {

class DataKeyOperations {
 public:
  using StatusDone = absl::AnyInvocable<void(absl::Status)>;

  // A new key takes over its predecessor's dictionary until that is this old.
  static constexpr absl::Duration kDictionaryLife = absl::Hours(30 * 24);
  static constexpr size_t kDailyDictionariesMax = 4;  // Of one stream.
  // Of all streams. Every node has them in memory.
  static constexpr size_t kDictionaryBytesMax = 16 << 20;

  struct NewDictionary {
    StreamId stream;
    std::string stream_name;
    DataKeyNumber after = 0;  // The key that was in use for its samples.
    std::string frame;        // The dictionary, compressed.
    double ratio = 1;
  };

  // All pointers must outlive it.
  DataKeyOperations(const DataKeys* keys, const Catalog* catalog,
                    TableOperations* tables, const FeatureGate* gate,
                    Timers* timers, const RateLimits* rates,
                    bool compresses_by_default)
      : compresses_by_default_(compresses_by_default),
        keys_(keys),
        catalog_(catalog),
        tables_(tables),
        gate_(gate),
        timers_(timers),
        rates_(rates) {}

  // The key for a put now. A key that is due is replaced in the background.
  // Null: the put must wait for Renew.
  absl::StatusOr<DataKeyPtr> KeyFor(StreamId stream);
  // The same with everything else that a put needs.
  absl::StatusOr<Encryption> EncryptionFor(const Stream& stream);
  Encryption::Form FormFor(const Stream& stream) const;
  // kResourceInUse while a node runs a release that cannot.
  absl::Status CheckCompressionWorks() const {
    return gate_->Check("compress encrypted records", kBundleFormatLevel);
  }
  // For a stream that is encrypted for the first time.
  bool compresses_by_default() const { return compresses_by_default_; }
  // Stores it with a new key, unless another node has just added one.
  // Errors: kLimitExceeded.
  void AddDictionary(NewDictionary dictionary, StatusDone done);
  // True while a cluster may still have nodes of release 0.1. They report a
  // stream as encrypted, but can neither encrypt nor decrypt its records.
  bool PredatesEncryption() const { return !CheckEncryptionWorks().ok(); }
  // There is a key of today when it is done. Errors: kResourceInUse while a
  // node runs a version that cannot read encrypted records.
  void Ensure(StreamId stream, absl::Duration timeout, StatusDone done);
  // The same for many callers, who share one attempt.
  void Renew(StreamId stream, StatusDone done);
  // Removes, in the background, the keys that no record can need
  // (docs/internals/storage-format.md#data-keys).
  void RemoveOutlived();
  MasterKeys master_keys() const { return keys_->master_keys(); }
  // Its id; empty: there is none.
  std::string current_master_key() const {
    return keys_->master_keys().current_id();
  }
  // Wraps all with the current master key; answers how many were not. Errors:
  // kResourceInUse while another node would keep wrapping with another key.
  void Rewrap(absl::Duration timeout, Done<uint64_t> done);

 private:
  struct Rewrapping;

  absl::Status CheckEncryptionWorks() const;
  void WarnOfDictionary(const Stream& stream, const absl::Status& why);
  void OnRenewed(StreamId stream, const absl::Status& status);
  absl::StatusOr<std::vector<TableWrite>> PlanKey(const FoundTable& table,
                                                  StreamId stream) const;
  absl::StatusOr<std::vector<TableWrite>> PlanDictionary(
      const FoundTable& table, const NewDictionary& dictionary) const;
  // Newest first.
  std::vector<FoundItem> NewestRows(const FoundTable& table, StreamId stream,
                                    size_t count) const;
  // The dictionary that a key after `newest` takes over. 0: none.
  DataKeyNumber InheritedDictionary(const FoundTable& table,
                                    const FoundItem& newest) const;
  v1::DataKeyRow NewRow(const std::string& name,
                        const std::string& secret) const;
  std::vector<TableWrite> Outlived(const FoundTable& table) const;
  // The reports of the nodes may predate their reload of the keys, so it waits
  // for newer ones up to `patience`.
  void BeginRewrap(const std::shared_ptr<Rewrapping>& work,
                   absl::Duration patience);
  void RewrapSome(const std::shared_ptr<Rewrapping>& work);

  // Set at construction.
  const bool compresses_by_default_;
  const DataKeys* const keys_;
  const Catalog* const catalog_;
  TableOperations* const tables_;
  const FeatureGate* const gate_;
  Timers* const timers_;
  const RateLimits* const rates_;

  absl::Mutex mu_;
  // The callers of each attempt of Renew that is in flight.
  absl::flat_hash_map<StreamId, std::vector<StatusDone>> renewing_
      ABSL_GUARDED_BY(mu_);
  // After a failure, no background rotation starts before this. Monotonic.
  absl::Duration paused_until_ ABSL_GUARDED_BY(mu_) = -absl::InfiniteDuration();
  // The streams whose dictionary gets no other warning until then.
  absl::flat_hash_set<StreamId> warned_ ABSL_GUARDED_BY(mu_);
  absl::Duration warned_until_ ABSL_GUARDED_BY(mu_) = -absl::InfiniteDuration();
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_TABLES_DATA_KEY_OPERATIONS_H_
