// BlockIndex lists the logs that have blocks in a table file or in a time
// partition, with the range and the size of each. RocksDB builds it while it
// writes a file, and stores it in the file's properties
// (docs/internals/storage-format.md#block-index). It is therefore as durable as
// the blocks, and costs the applier nothing.
#ifndef TRIREME_STORAGE_STORE_BLOCK_INDEX_H_
#define TRIREME_STORAGE_STORE_BLOCK_INDEX_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "storage/base/ids.h"

namespace rocksdb {
class TablePropertiesCollectorFactory;
}  // namespace rocksdb

namespace trireme {

struct LogRange {
  LogPlace place;
  Counter first = 0;
  Counter until = 0;     // One beyond the last record.
  int64_t first_ms = 0;  // Arrival times.
  int64_t last_ms = 0;
  uint64_t bytes = 0;  // Of keys and values, before RocksDB compresses them.

  friend bool operator==(const LogRange&, const LogRange&) = default;
};

class BlockIndex {
 public:
  // Nothing if a file has no index, as those of release 0.3 and earlier.
  static std::optional<BlockIndex> OfFile(
      const std::map<std::string, std::string>& properties);
  static std::shared_ptr<rocksdb::TablePropertiesCollectorFactory> Collectors();

  // The log must not sort before any that has been added.
  void Append(const LogRange& range);
  void Merge(const BlockIndex& other);

  // Null if the log has no block here.
  const LogRange* Find(const LogPlace& place) const;
  std::span<const LogRange> ranges() const { return ranges_; }
  // The arrival time of the newest block.
  int64_t last_ms() const { return last_ms_; }
  uint64_t bytes() const { return bytes_; }

 private:
  std::vector<LogRange> ranges_;  // Sorted by log, one for each.
  int64_t last_ms_ = 0;
  uint64_t bytes_ = 0;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_STORE_BLOCK_INDEX_H_
