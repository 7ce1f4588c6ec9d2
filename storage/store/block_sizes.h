// The expanded bytes of each stream's blocks in the files of a time partition.
// RocksDB counts them while it writes a file, and stores them in the file's
// properties (docs/internals/storage-format.md#time-partitions). They survive a
// restart and cost the applier nothing.
#ifndef TRIREME_STORAGE_STORE_BLOCK_SIZES_H_
#define TRIREME_STORAGE_STORE_BLOCK_SIZES_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "storage/base/ids.h"

namespace rocksdb {
class TablePropertiesCollectorFactory;
}  // namespace rocksdb

namespace trireme {

struct BlockSizes {
  // Adds one file, given its user-collected properties.
  void AddFile(const std::map<std::string, std::string>& properties);

  std::map<std::pair<StreamId, GroupId>, uint64_t> bytes;
  // False if a file has no counts, because release 0.2 or earlier wrote it.
  bool complete = true;
};

std::shared_ptr<rocksdb::TablePropertiesCollectorFactory> MakeBlockCounters();

}  // namespace trireme

#endif  // TRIREME_STORAGE_STORE_BLOCK_SIZES_H_
