// Keeps RocksDB from storing its options, which are in the program. It would
// write and reread those of all families whenever one is created, changed or
// dropped (docs/internals/decisions/0006).
#ifndef TRIREME_STORAGE_STORE_OPTIONS_FILES_H_
#define TRIREME_STORAGE_STORE_OPTIONS_FILES_H_

#include <rocksdb/file_system.h>

#include <memory>

namespace trireme {

// A file system that refuses options files. Since version 10, RocksDB does not
// open without one, so the first is kept in memory until it has been checked.
std::shared_ptr<rocksdb::FileSystem> WithoutOptionsFiles(
    const std::shared_ptr<rocksdb::FileSystem>& files);

// RocksDB makes a change to a family first, and then reports that it could not
// store the options. This turns that report into OK.
rocksdb::Status IgnoreRefusedOptions(const rocksdb::Status& status);

}  // namespace trireme

#endif  // TRIREME_STORAGE_STORE_OPTIONS_FILES_H_
