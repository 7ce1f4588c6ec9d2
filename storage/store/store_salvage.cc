// Store's reading of a log around corruption
// (docs/operate/backups.md#salvage-a-corrupt-node). An ordinary iterator fails
// wherever any file of its family is corrupt, so this reads each file by
// itself.
#include <rocksdb/db.h>
#include <rocksdb/sst_file_reader.h>

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "storage/base/sequence_number.h"
#include "storage/base/status_macros.h"
#include "storage/store/block_rows.h"
#include "storage/store/rocksdb_status.h"
#include "storage/store/store.h"

namespace trireme {
namespace {

using NewRows = absl::FunctionRef<rocksdb::Iterator*()>;

// One pass over the blocks of a log in one file or memtable.
struct IntactPass {
  BlockId from;
  Counter last = 0;
  absl::FunctionRef<absl::Status(const BlockView&)> take;

  // Takes the intact blocks that begin at `last` or before. Returns where the
  // next one begins, or kCounterMax.
  absl::StatusOr<Counter> Run(NewRows new_rows) {
    std::string expanded;
    while (from.first < kCounterMax) {
      const auto rows = Seek(new_rows, from.first);
      for (; rows->Valid(); rows->Next()) {
        const auto id = DecodeBlockKey(rows->key());
        if (!id || id->group != from.group || id->shard != from.shard) break;
        if (id->first > last) return id->first;
        from.first = id->first + 1;
        const absl::StatusOr<BlockView> block =
            ReadStoredBlock(rows->key(), rows->value(), &expanded);
        if (block.ok()) RETURN_IF_ERROR(take(*block));
      }
      if (rows->status().ok()) break;
      absl::Status failure = ToReadStatus(rows->status());
      if (!absl::IsDataLoss(failure)) return failure;
      Skip(new_rows, rows->status().ToString());
    }
    return kCounterMax;
  }

  // An error names the offset in the file, so the counters that have the same
  // error are one range. This bisects its end.
  void Skip(NewRows new_rows, const std::string& error) {
    Counter after = kCounterMax;
    while (from.first + 1 < after) {
      const Counter middle = from.first + (after - from.first) / 2;
      const bool fails = Seek(new_rows, middle)->status().ToString() == error;
      (fails ? from.first : after) = middle;
    }
    from.first = after;
  }

  std::unique_ptr<BlockIterator> Seek(NewRows new_rows, Counter to) const {
    auto rows = std::make_unique<BlockIterator>(new_rows());
    rows->Seek(BlockKey({from.group, from.shard, to}).view());
    return rows;
  }
};

struct BlockHolder {
  rocksdb::ColumnFamilyHandle* family = nullptr;
  std::string path;  // Empty for the memtables.

  absl::StatusOr<Counter> Read(rocksdb::DB& db, IntactPass pass) const {
    rocksdb::ReadOptions reading;
    if (path.empty()) {
      reading.read_tier = rocksdb::kMemtableTier;
      return pass.Run([&] { return db.NewIterator(reading, family); });
    }
    rocksdb::Options options = db.GetOptions(family);
    options.info_log = nullptr;  // It would warn that it knows no file's ID.
    rocksdb::SstFileReader file(options);
    const absl::Status opened = ToReadStatus(file.Open(path));
    if (absl::IsDataLoss(opened)) return kCounterMax;
    RETURN_IF_ERROR(opened);
    return pass.Run([&] { return file.NewIterator(reading); });
  }
};

}  // namespace

absl::Status Store::ReadIntactBlocks(
    BlockId from,
    absl::FunctionRef<absl::Status(const BlockView&)> take) const {
  // By the lowest counter that each may still have. Only one is open at a time.
  std::multimap<Counter, BlockHolder> holders;
  for (const FamilyRef& family : families()) {
    RETURN_IF_ERROR(Complete(*family));
    holders.emplace(from.first, BlockHolder{family->handle_, ""});
    rocksdb::ColumnFamilyMetaData listed;
    db_->GetColumnFamilyMetaData(family->handle_, &listed);
    for (const rocksdb::LevelMetaData& level : listed.levels) {
      for (const rocksdb::SstFileMetaData& file : level.files) {
        holders.emplace(from.first,
                        BlockHolder{family->handle_, file.db_path + file.name});
      }
    }
  }
  const auto advance = [&](const BlockView& block) {
    from.first = block.last() + 1;
    return take(block);
  };
  while (!holders.empty()) {
    auto lowest = holders.extract(holders.begin());
    const Counter last = holders.empty() ? kCounterMax : holders.begin()->first;
    ASSIGN_OR_RETURN(lowest.key(),
                     lowest.mapped().Read(*db_, {from, last, advance}));
    if (lowest.key() != kCounterMax) holders.insert(std::move(lowest));
  }
  return absl::OkStatus();
}

}  // namespace trireme
