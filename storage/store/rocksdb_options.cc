#include "storage/store/rocksdb_options.h"

#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/slice_transform.h>
#include <rocksdb/table.h>
#include <rocksdb/version.h>

#include <algorithm>
#include <utility>

#include "proto/common/records/batch_compression.h"
#include "storage/store/block_index.h"
#include "storage/store/block_sizes.h"
#include "storage/store/keys.h"
#include "storage/store/options_files.h"
#include "storage/store/store_log.h"

namespace trireme {
namespace {

// Which rows are written one behind the other, or again and again: RocksDB then
// looks for a new one's place beside the last one's, not through all that it
// has in memory, which takes a third of the time of a small entry.
class Neighbours : public rocksdb::SliceTransform {
 public:
  const char* Name() const override { return "trireme.Neighbours"; }
  bool InDomain(const rocksdb::Slice& key) const override {
    switch (static_cast<KeyKind>(key[0])) {
      case KeyKind::kGroup:
      case KeyKind::kShardState:
      case KeyKind::kProducer:
      case KeyKind::kBlock:
        return true;
      default:
        return false;
    }
  }
  rocksdb::Slice Transform(const rocksdb::Slice& key) const override {
    return {key.data(), std::min(key.size(), shard_key_bytes_)};
  }

 private:
  // Of the kind, the group, the stream and the shard.
  const size_t shard_key_bytes_ = ShardStateKey({}).view().size();
};

// What tables and partitions have in common.
rocksdb::ColumnFamilyOptions CommonOptions(uint64_t write_buffer_bytes,
                                           const TableFactoryRef& tables) {
  rocksdb::ColumnFamilyOptions options;
  options.write_buffer_size = write_buffer_bytes;
  options.memtable_insert_with_hint_prefix_extractor =
      std::make_shared<Neighbours>();
  // One being filled, one being flushed; a third would only hide a disk that
  // is too slow until memory is gone.
  options.max_write_buffer_number = 2;
  // Its default depends on the version, and a change would move files around.
  options.level_compaction_dynamic_level_bytes = false;
  options.table_factory = tables;
  options.compression = rocksdb::kNoCompression;
  options.compression_opts.level = kZstdLevel;
  return options;
}

rocksdb::ColumnFamilyOptions TablesOptions(uint64_t write_buffer_bytes,
                                           const TableFactoryRef& tables) {
  rocksdb::ColumnFamilyOptions options =
      CommonOptions(write_buffer_bytes, tables);
  options.target_file_size_base = 8 << 20;
  // Each flush adds a small file here. A late compaction must not stall the
  // records' path, which writes in the same batches.
  options.level0_slowdown_writes_trigger = 200;
  options.level0_stop_writes_trigger = 400;
  return options;
}

rocksdb::ColumnFamilyOptions PartitionOptions(uint64_t write_buffer_bytes,
                                              const TableFactoryRef& tables) {
  rocksdb::ColumnFamilyOptions options =
      CommonOptions(write_buffer_bytes, tables);
  // Records are dropped with their partition, and only Store::Rewrite merges
  // files (docs/internals/design.md#time-partitions).
  options.disable_auto_compactions = true;
  options.level0_file_num_compaction_trigger = 1 << 30;
  options.level0_slowdown_writes_trigger = 1 << 30;
  options.level0_stop_writes_trigger = 1 << 30;
  options.soft_pending_compaction_bytes_limit = 0;
  options.hard_pending_compaction_bytes_limit = 0;
  options.table_properties_collector_factories.push_back(MakeBlockCounters());
  options.table_properties_collector_factories.push_back(
      BlockIndex::Collectors());
  return options;
}

}  // namespace

TableFactoryRef MakeTableFactory(const StoreOptions& options) {
  rocksdb::BlockBasedTableOptions table;
  table.block_cache = rocksdb::NewLRUCache(options.cache_bytes);
  // So that the size of the cache bounds the indexes of files too.
  table.cache_index_and_filter_blocks = true;
  // Our blocks are as large as an entry's share of a shard, often 64 KiB: a
  // RocksDB block holds one of them, or many small ones.
  table.block_size = 32 << 10;
  // An open partition has a file for each flush. With first keys in the index
  // a reader touches only the blocks it returns, not one in each file.
  table.index_type = rocksdb::BlockBasedTableOptions::kBinarySearchWithFirstKey;
  // A salvage resumes after the index key of a corrupt block. A shortened one
  // could lie among the blocks of the next joined row.
  table.index_shortening =
      rocksdb::BlockBasedTableOptions::IndexShorteningMode::kNoShortening;
  // The newest that RocksDB 7.8 reads, so that every build opens every store.
  table.format_version = 5;
  table.checksum = rocksdb::kXXH3;
  return std::shared_ptr<rocksdb::TableFactory>(
      rocksdb::NewBlockBasedTableFactory(table));
}

rocksdb::ColumnFamilyOptions FamilyOptions(
    const std::string& name, uint64_t write_buffer_bytes, bool compresses,
    const TableFactoryRef& tables, std::shared_ptr<DeadBlockFilters> filters) {
  if (name == rocksdb::kDefaultColumnFamilyName)
    return TablesOptions(write_buffer_bytes, tables);
  rocksdb::ColumnFamilyOptions options =
      PartitionOptions(write_buffer_bytes, tables);
  options.compaction_filter_factory = std::move(filters);
  if (compresses) options.compression = rocksdb::kZSTD;
  return options;
}

rocksdb::Status SetFlushCompression(rocksdb::DB& db,
                                    rocksdb::ColumnFamilyHandle* family,
                                    bool compresses) {
  const rocksdb::Options options = db.GetOptions(family);
  if (!options.disable_auto_compactions ||
      compresses == (options.compression == rocksdb::kZSTD))
    return rocksdb::Status::OK();
  const rocksdb::Status status = IgnoreRefusedOptions(db.SetOptions(
      family, {{"compression", compresses ? "kZSTD" : "kNoCompression"}}));
  return status.IsColumnFamilyDropped() ? rocksdb::Status::OK() : status;
}

rocksdb::DBOptions DatabaseOptions(rocksdb::Env* env, bool direct_io) {
  rocksdb::DBOptions options;
  options.env = env;
  options.info_log = std::make_shared<StoreLog>();
  // A write that failed is not tried again behind our back
  // (docs/internals/replication.md#when-the-disk-fails).
  options.max_bgerror_resume_count = 0;
  options.create_if_missing = true;
#if ROCKSDB_MAJOR < 10
  options.fail_if_options_file_error = false;  // See options_files.h.
#endif
  // Applied positions and the data below them reach the disk in one step.
  options.atomic_flush = true;
  // Whoever closes in order calls Flush() first; a destructor must not block.
  options.avoid_flush_during_shutdown = true;
  options.max_background_flushes = 2;
  options.max_background_compactions = 1;
  // Around the page cache where the file system can: copying into it took
  // three times the processor of all else, and its write-back holds up the
  // segment log's fsync. Readers at the tip have memtables and tail buffers.
  options.use_direct_io_for_flush_and_compaction = direct_io;
  // Without it, at least write while a flush runs, not all at its end.
  options.bytes_per_sync = 1 << 20;
  // The most that a flush hands to the disk at a time (store_files.cc).
  options.writable_file_max_buffer_size = 1 << 20;
  options.max_open_files = 256;
  options.max_manifest_file_size = 16 << 20;
  options.skip_stats_update_on_db_open = true;
  options.allow_concurrent_memtable_write = false;  // There is one writer.
  options.enable_write_thread_adaptive_yield = false;
  options.stats_dump_period_sec = 0;
  options.stats_persist_period_sec = 0;
  return options;
}

rocksdb::Status OpenRocksDb(
    const rocksdb::DBOptions& options, const std::string& directory,
    const std::vector<rocksdb::ColumnFamilyDescriptor>& families,
    std::vector<rocksdb::ColumnFamilyHandle*>* handles,
    std::unique_ptr<rocksdb::DB>* db) {
#if ROCKSDB_MAJOR < 10
  rocksdb::DB* opened = nullptr;
  rocksdb::Status status =
      rocksdb::DB::Open(options, directory, families, handles, &opened);
  db->reset(opened);
  return status;
#else
  return rocksdb::DB::Open(options, directory, families, handles, db);
#endif
}

}  // namespace trireme
