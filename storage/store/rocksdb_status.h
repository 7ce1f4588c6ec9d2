// Converts RocksDB's errors to ours.
#ifndef TRIREME_STORAGE_STORE_ROCKSDB_STATUS_H_
#define TRIREME_STORAGE_STORE_ROCKSDB_STATUS_H_

#include <rocksdb/status.h>

#include <cerrno>
#include <cstring>

#include "absl/status/status.h"
#include "absl/strings/match.h"

namespace trireme {

inline absl::Status ToStatus(const rocksdb::Status& status) {
  if (status.ok()) return absl::OkStatus();
  if (status.IsCorruption()) return absl::DataLossError(status.ToString());
  return absl::InternalError(status.ToString());
}

// A table file that is missing or has an unreadable sector is corrupt, too.
inline absl::Status ToReadStatus(const rocksdb::Status& status) {
  if (status.IsPathNotFound() ||
      absl::StrContains(status.ToString(), std::strerror(EIO)))
    return absl::DataLossError(status.ToString());
  return ToStatus(status);
}

}  // namespace trireme

#endif  // TRIREME_STORAGE_STORE_ROCKSDB_STATUS_H_
