// How the Store sets RocksDB up, with the reason for each setting.
#ifndef TRIREME_STORAGE_STORE_ROCKSDB_OPTIONS_H_
#define TRIREME_STORAGE_STORE_ROCKSDB_OPTIONS_H_

#include <rocksdb/db.h>
#include <rocksdb/options.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "storage/store/dead_block_filters.h"
#include "storage/store/store.h"

namespace trireme {

using TableFactoryRef = std::shared_ptr<rocksdb::TableFactory>;

// One for all families, which so share a cache.
TableFactoryRef MakeTableFactory(const StoreOptions& options);
// By its name: of the tables, or of a partition.
rocksdb::ColumnFamilyOptions FamilyOptions(
    const std::string& name, uint64_t write_buffer_bytes, bool compresses,
    const TableFactoryRef& tables, std::shared_ptr<DeadBlockFilters> filters);
// Changes only the families of partitions.
rocksdb::Status SetFlushCompression(rocksdb::DB& db,
                                    rocksdb::ColumnFamilyHandle* family,
                                    bool compresses);
rocksdb::DBOptions DatabaseOptions(rocksdb::Env* env, bool direct_io);
// DB::Open, whose signature depends on the version.
rocksdb::Status OpenRocksDb(
    const rocksdb::DBOptions& options, const std::string& directory,
    const std::vector<rocksdb::ColumnFamilyDescriptor>& families,
    std::vector<rocksdb::ColumnFamilyHandle*>* handles,
    std::unique_ptr<rocksdb::DB>* db);

}  // namespace trireme

#endif  // TRIREME_STORAGE_STORE_ROCKSDB_OPTIONS_H_
