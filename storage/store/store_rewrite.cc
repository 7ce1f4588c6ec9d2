// Store's operations on the single files of a column family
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
namespace {

// If a compaction found the corruption, RocksDB would reject all writes, and
// the node could not keep serving until its store is replaced.
absl::Status VerifyFiles(rocksdb::Options options,
                         const std::vector<std::string>& names) {
  options.info_log = nullptr;  // It would warn that it knows no file's ID.
  for (const std::string& name : names) {
    RETURN_IF_ERROR(ToReadStatus(
        rocksdb::VerifySstFileChecksum(options, rocksdb::EnvOptions(), name)));
  }
  return absl::OkStatus();
}

}  // namespace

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
  std::vector<std::string> names;
  names.reserve(files.size());
  for (const TableFile& file : files) names.push_back(file.name);
  RETURN_IF_ERROR(VerifyFiles(db_->GetOptions(family.handle_), names));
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

absl::StatusOr<bool> Store::MergeTables() {
  rocksdb::ColumnFamilyHandle* const handle = tables_->handle_;
  const uint64_t version = FamilyVersion(*tables_);
  rocksdb::ColumnFamilyMetaData listed;
  db_->GetColumnFamilyMetaData(handle, &listed);
  std::vector<std::string> names;
  int runs = 0;
  int last_level = 1;
  for (const rocksdb::LevelMetaData& level : listed.levels) {
    if (level.files.empty()) continue;
    runs += level.level == 0 ? static_cast<int>(level.files.size()) : 1;
    last_level = std::max(last_level, level.level);
    for (const rocksdb::SstFileMetaData& file : level.files)
      names.push_back(file.db_path + file.name);
  }
  if (runs < 2) return true;
  const rocksdb::Options options = db_->GetOptions(handle);
  const absl::Status verified = VerifyFiles(options, names);
  // A compaction may have deleted the files.
  if (!verified.ok() && FamilyVersion(*tables_) != version) return false;
  RETURN_IF_ERROR(verified);
  rocksdb::CompactionOptions compaction;
  compaction.compression = options.compression;
  compaction.output_file_size_limit = options.target_file_size_base;
  const rocksdb::Status status =
      db_->CompactFiles(compaction, handle, names, last_level);
  // RocksDB has begun or finished a compaction of its own.
  if (status.IsAborted() || status.IsInvalidArgument()) return false;
  RETURN_IF_ERROR(ToStatus(status));
  return true;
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
