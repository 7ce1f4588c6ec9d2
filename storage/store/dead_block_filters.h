// DeadBlockFilters makes RocksDB leave out the dead blocks when it rewrites the
// files of a time partition.
//
// Shared by a Store and its RocksDB instance; thread-safe.
#ifndef TRIREME_STORAGE_STORE_DEAD_BLOCK_FILTERS_H_
#define TRIREME_STORAGE_STORE_DEAD_BLOCK_FILTERS_H_

#include <rocksdb/compaction_filter.h>

#include <atomic>
#include <memory>

#include "storage/store/log_horizons.h"

namespace trireme {

class DeadBlockFilters final : public rocksdb::CompactionFilterFactory {
 public:
  // For the rewrites that start until the next call. `horizons` must outlive
  // them. Null: they keep everything.
  void Use(const LogHorizons* horizons) { horizons_ = horizons; }

  const char* Name() const override { return "trireme.DeadBlockFilters"; }
  std::unique_ptr<rocksdb::CompactionFilter> CreateCompactionFilter(
      const rocksdb::CompactionFilter::Context& context) override;

 private:
  std::atomic<const LogHorizons*> horizons_ = nullptr;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_STORE_DEAD_BLOCK_FILTERS_H_
