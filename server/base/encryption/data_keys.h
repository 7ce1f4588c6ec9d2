// DataKeys are the keys that the records of streams are encrypted with, as this
// node knows them: they lie in a table of the meta group, wrapped by master
// keys (docs/internals/storage-format.md#data-keys). Each stream gets a new one
// a day, or more often if it is busy.
//
// Owned by the FrontEnd; thread-safe. Nothing of it survives a crash.
#ifndef TRIREME_SERVER_BASE_ENCRYPTION_DATA_KEYS_H_
#define TRIREME_SERVER_BASE_ENCRYPTION_DATA_KEYS_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "proto/common/records/batch_compression.h"
#include "server/base/encryption/data_key.h"
#include "server/base/encryption/master_keys.h"
#include "storage/base/clock.h"
#include "storage/tables/item_table_set.h"
#include "storage/tables/system_tables.h"
#include "trireme/internal/data_key_rows.pb.h"

namespace trireme {

using DataKeyPtr = std::shared_ptr<const DataKey>;
using DictionaryPtr = std::shared_ptr<const ZSTD_DDict_s>;

struct DataKeyName {
  StreamId stream;
  DataKeyNumber number = 0;
};
// The reverse of DataKeyRowName.
DataKeyName ParseDataKeyRowName(const std::string& name);

// The error for a record whose key is gone: kKmsNotFound.
absl::Status DataKeyIsLost(StreamId stream, DataKeyNumber number);

class DataKeys {
 public:
  // How long a key is put with, before there is to be another one.
  static constexpr absl::Duration kLife = absl::Hours(24);
  // No put uses an older key. It waits for a new one instead.
  static constexpr absl::Duration kUsableFor = absl::Hours(48);
  // A new key beside an older one waits: meanwhile all nodes hear of it.
  static constexpr absl::Duration kRest = absl::Seconds(10);
  // The same two limits for its number of encryptions. AES-GCM allows 2^32 with
  // random nonces (NIST SP 800-38D, 8.3). The rest covers those that nodes have
  // not reported yet.
  static constexpr uint64_t kUsesBeforeRenewal = uint64_t{1} << 30;
  static constexpr uint64_t kUsesMax = uint64_t{1} << 31;
  static constexpr size_t kOpenedMax = 10'000;
  // Each takes about 48 KiB.
  static constexpr size_t kOpenedDictionariesMax = 128;

  explicit DataKeys(MasterKeys master_keys)
      : master_keys_(std::move(master_keys)) {}

  // What the cluster keeps counts from here on. Both must outlive this.
  void Attach(const ItemTableSet* tables, Clock* clock);
  void ReplaceMasterKeys(MasterKeys keys);
  MasterKeys master_keys() const {
    absl::MutexLock lock(&mu_);
    return master_keys_;
  }

  // Between these two calls, the rows here may be older than the master keys.
  // A missing master key is then a reason to retry, because the cluster may
  // have rewrapped the row. Calls may overlap.
  void BeginCatchUp() { ++catch_ups_; }
  void EndCatchUp() { --catch_ups_; }

  // kKmsNotFound names a master key that records need and that is not here.
  absl::Status CheckMasterKeys();
  // How many data keys could not be opened for that, when it was checked last.
  size_t closed_count() const {
    absl::MutexLock lock(&mu_);
    return closed_count_;
  }

  struct Current {
    DataKeyPtr key;       // Null: the stream has none that may be used.
    bool is_due = false;  // It is time for another one.
  };
  // What records are put with now. Errors: those of MasterKeys::Unwrap.
  absl::StatusOr<Current> CurrentOf(StreamId stream) const;

  // Whether the stream may have encrypted records.
  bool HasKeys(StreamId stream) const;

  // Errors: those of MasterKeys::Unwrap, kKmsNotFound if the key no longer
  // exists, and kNodeStarting if this node has not replicated it yet.
  absl::StatusOr<DataKeyPtr> Find(StreamId stream, DataKeyNumber number) const;
  // The dictionary with which release 0.4 compressed the records of `key`.
  // Errors: the same, and DataLoss.
  absl::StatusOr<DictionaryPtr> DictionaryOf(StreamId stream,
                                             const DataKey& key) const;

 private:
  using KeyName = std::pair<StreamId, DataKeyNumber>;
  struct Row {
    DataKeyNumber number = 0;
    v1::DataKeyRow row;
  };
  struct Opened {
    DataKeyPtr key;
    int64_t created_ms = 0;  // Nodes of release 0.3 may reuse a number.
  };
  struct Remembered {
    Current current;
    uint64_t changes = 0;  // Of the tables.
    absl::Time until;
  };

  // The newest one that all have heard of by `now`; nothing: there is none.
  static std::optional<Row> NewestRow(const ItemTableSet& tables,
                                      StreamId stream, absl::Time now,
                                      bool* is_due);
  absl::StatusOr<Row> FindRow(StreamId stream, DataKeyNumber number) const;
  absl::StatusOr<DataKeyPtr> Unwrap(StreamId stream, const Row& found) const;

  std::atomic<int> catch_ups_ = 0;
  mutable absl::Mutex mu_;
  const ItemTableSet* tables_ ABSL_GUARDED_BY(mu_) = nullptr;
  Clock* clock_ ABSL_GUARDED_BY(mu_) = nullptr;
  MasterKeys master_keys_ ABSL_GUARDED_BY(mu_);
  size_t closed_count_ ABSL_GUARDED_BY(mu_) = 0;
  mutable absl::flat_hash_map<KeyName, Opened> opened_ ABSL_GUARDED_BY(mu_);
  mutable absl::flat_hash_map<KeyName, DictionaryPtr> dictionaries_
      ABSL_GUARDED_BY(mu_);
  mutable absl::flat_hash_map<StreamId, Remembered> current_
      ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_ENCRYPTION_DATA_KEYS_H_
