// GrowingRows collects the small blocks of each log in a joined row
// (storage/store/block_rows.h), because RocksDB takes as long for a small row
// as for a large one. Each block is either here or in a batch that this has
// filled.
//
// A value, owned by the StoreWriter.
#ifndef TRIREME_STORAGE_STORE_GROWING_ROWS_H_
#define TRIREME_STORAGE_STORE_GROWING_ROWS_H_

#include <rocksdb/write_batch.h>

#include <cstddef>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "storage/store/held_blocks.h"
#include "storage/store/keys.h"

namespace trireme {

class GrowingRows {
 public:
  // A larger block gets a row of its own.
  static constexpr size_t kJoinedBlockBytesMax = 4 << 10;
  static constexpr size_t kRowBytesMax = 32 << 10;

  using Name = std::pair<rocksdb::ColumnFamilyHandle*, LogPlace>;

  // Beyond `bytes_max`, rows are finished earlier. It never holds twice as
  // much.
  explicit GrowingRows(size_t bytes_max) : bytes_max_(bytes_max) {}

  // The blocks of a log come in order. These put the rows that they finish into
  // `batch`.
  void Add(const HeldBlocks::Placed& placed, rocksdb::WriteBatch& batch);
  void Finish(const Name& name, rocksdb::WriteBatch& batch);
  void FinishAll(rocksdb::WriteBatch& batch);

  size_t count() const { return rows_.size(); }
  size_t bytes() const { return bytes_; }
  // Of the encrypted blocks in the rows that were finished since the last call.
  size_t TakeEncryptedBytes() { return std::exchange(encrypted_bytes_, 0); }

 private:
  struct Row {
    std::string value;
    Counter last = 0;  // Where its last block begins.
    size_t encrypted_bytes = 0;
  };

  const size_t bytes_max_;
  absl::flat_hash_map<Name, Row> rows_;
  size_t bytes_ = 0;
  size_t encrypted_bytes_ = 0;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_STORE_GROWING_ROWS_H_
