// Converts RocksDB's errors to ours.
#ifndef TRIREME_STORAGE_STORE_ROCKSDB_STATUS_H_
#define TRIREME_STORAGE_STORE_ROCKSDB_STATUS_H_

#include <rocksdb/status.h>

#include "absl/status/status.h"

namespace trireme {

inline absl::Status ToStatus(const rocksdb::Status& status) {
  if (status.ok()) return absl::OkStatus();
  if (status.IsCorruption()) return absl::DataLossError(status.ToString());
  return absl::InternalError(status.ToString());
}

}  // namespace trireme

#endif  // TRIREME_STORAGE_STORE_ROCKSDB_STATUS_H_
