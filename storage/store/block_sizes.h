// The bytes of each stream's blocks in the files of a time partition. RocksDB
// counts them while it writes a file, and stores them in the file's properties
// (docs/internals/storage-format.md#stream-sizes). They survive a restart and
// cost the applier nothing.
#ifndef TRIREME_STORAGE_STORE_BLOCK_SIZES_H_
#define TRIREME_STORAGE_STORE_BLOCK_SIZES_H_

#include <cstdint>
#include <limits>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "storage/base/ids.h"
#include "storage/base/size_steps.h"

namespace rocksdb {
class TablePropertiesCollectorFactory;
}  // namespace rocksdb

namespace trireme {

struct BlockSizes {
  // Release 0.3 noted no times, so none of its blocks is before any horizon.
  static constexpr int64_t kUntimedMs = std::numeric_limits<int64_t>::max();

  struct Share {
    void Add(const SizeStep& step, int64_t horizon_ms);

    SizeBounds bytes;         // Expanded, and not before the horizon.
    uint64_t disk_bytes = 0;  // Of all its blocks.
    // A horizon up to the first leaves out nothing, and one after the second
    // leaves out everything.
    int64_t first_ms = std::numeric_limits<int64_t>::max();
    int64_t last_ms = 0;
    // The earliest time at which one of its blocks is known to have arrived.
    int64_t known_ms = std::numeric_limits<int64_t>::max();
  };
  // In Unix milliseconds. Other streams have none.
  using Horizons = std::map<StreamId, int64_t>;

  // Adds one file, given its user-collected properties and its size.
  void AddFile(const std::map<std::string, std::string>& properties,
               uint64_t file_bytes, const Horizons& horizons = {});

  std::map<std::pair<StreamId, GroupId>, Share> shares;
  // False if a file has no counts, because release 0.2 or earlier wrote it.
  bool complete = true;
};

std::shared_ptr<rocksdb::TablePropertiesCollectorFactory> MakeBlockCounters();

}  // namespace trireme

#endif  // TRIREME_STORAGE_STORE_BLOCK_SIZES_H_
