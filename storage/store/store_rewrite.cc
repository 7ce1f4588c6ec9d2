// Store's operations on the single files of a time partition
// (docs/internals/decisions/0022-reclaiming-space.md).
#include <rocksdb/cache.h>
#if __has_include(<rocksdb/advanced_cache.h>)
#include <rocksdb/advanced_cache.h>
#endif
#include <rocksdb/convenience.h>
#include <rocksdb/db.h>
#include <rocksdb/table.h>

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "storage/base/status_macros.h"
#include "storage/store/dead_block_filters.h"
#include "storage/store/rocksdb_status.h"
#include "storage/store/store.h"
#include "storage/store/store_files.h"

namespace trireme {

absl::StatusOr<std::vector<TableFile>> Store::FilesOf(
    const Family& family) const {
  // In this order, a concurrent flush adds no file without properties.
  rocksdb::ColumnFamilyMetaData listed;
  db_->GetColumnFamilyMetaData(family.handle_, &listed);
  rocksdb::TablePropertiesCollection properties;
  RETURN_IF_ERROR(
      ToReadStatus(db_->GetPropertiesOfAllTables(family.handle_, &properties)));
  std::vector<TableFile> files;
  for (const rocksdb::LevelMetaData& level : listed.levels) {
    for (const rocksdb::SstFileMetaData& file : level.files) {
      const std::string path = file.db_path + file.name;
      const auto found = properties.find(path);
      if (found == properties.end())
        return absl::InternalError(absl::StrCat(path, " has no properties"));
      files.push_back(
          {path, level.level, file.size,
           found->second->compression_name != "NoCompression",
           BlockIndex::OfFile(found->second->user_collected_properties)});
    }
  }
  std::ranges::reverse(files);
  return files;
}

absl::Status Store::Rewrite(const Family& family,
                            std::span<const TableFile> files,
                            const LogHorizons& horizons,
                            uint64_t output_bytes_max) {
  // If a compaction found the corruption, RocksDB would reject all writes, and
  // the node could not keep serving until its store is replaced.
  rocksdb::Options options = db_->GetOptions(family.handle_);
  options.info_log = nullptr;  // It would warn that it knows no file's ID.
  std::vector<std::string> names;
  for (const TableFile& file : files) {
    RETURN_IF_ERROR(ToReadStatus(rocksdb::VerifySstFileChecksum(
        options, rocksdb::EnvOptions(), file.name)));
    names.push_back(file.name);
  }
  rocksdb::CompactionOptions compaction;
  // The result must be no larger than its input, whatever the setting is now.
  compaction.compression =
      compresses_ || std::ranges::any_of(files, &TableFile::is_compressed)
          ? rocksdb::kZSTD
          : rocksdb::kNoCompression;
  filters_->Use(&horizons);
  files_->BeginRewrite(output_bytes_max);
  const rocksdb::Status status =
      db_->CompactFiles(compaction, family.handle_, names, files[0].level);
  files_->EndRewrite();
  filters_->Use(nullptr);
  return status.IsColumnFamilyDropped() ? absl::OkStatus() : ToStatus(status);
}

uint64_t Store::reserve_for_rewrites() const {
  return files_->reserve_for_rewrites();
}

void Store::ChargeCache(uint64_t bytes) {
  const uint64_t whole = cache_bytes_;
  table_factory_->GetOptions<rocksdb::BlockBasedTableOptions>()
      ->block_cache->SetCapacity(whole - std::min(bytes, whole / 4 * 3));
}

bool Store::HasSnapshots() const {
  uint64_t count = 0;
  return !db_->GetIntProperty(rocksdb::DB::Properties::kNumSnapshots, &count) ||
         count > 0;
}

}  // namespace trireme
