// Between our views of bytes and RocksDB's.
#ifndef TRIREME_STORAGE_STORE_SLICES_H_
#define TRIREME_STORAGE_STORE_SLICES_H_

#include <rocksdb/slice.h>

#include "absl/strings/string_view.h"

namespace trireme {

inline rocksdb::Slice ToSlice(absl::string_view bytes) {
  return {bytes.data(), bytes.size()};
}

inline absl::string_view ToView(const rocksdb::Slice& slice) {
  return {slice.data(), slice.size()};
}

}  // namespace trireme

#endif  // TRIREME_STORAGE_STORE_SLICES_H_
