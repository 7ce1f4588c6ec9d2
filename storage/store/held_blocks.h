// HeldBlocks is blocks of records that RocksDB has not been given yet. Their
// bytes are still those of their entries: whoever waits for an entry is
// answered before they are copied, and small ones share a write
// (docs/internals/storage-format.md#buffered-rows).
//
// A value, owned by the Store or by one of its batches.
#ifndef TRIREME_STORAGE_STORE_HELD_BLOCKS_H_
#define TRIREME_STORAGE_STORE_HELD_BLOCKS_H_

#include <cstddef>
#include <vector>

#include "absl/strings/string_view.h"
#include "storage/base/payload.h"
#include "storage/store/block.h"
#include "storage/store/keys.h"

namespace rocksdb {
class ColumnFamilyHandle;
}  // namespace rocksdb

namespace trireme {

class HeldBlocks {
 public:
  // Its value is `header`, then `records`, which are a part of `owner`.
  struct Block {
    Key key;
    BlockHeader header;
    absl::string_view records;
    Payload owner;
    bool is_encrypted = false;

    size_t bytes() const {
      return key.view().size() + header.size() + records.size();
    }
  };

  struct Placed {
    rocksdb::ColumnFamilyHandle* family;
    Block block;
  };

  void Add(rocksdb::ColumnFamilyHandle* family, Block block);
  // Leaves nothing here.
  void MoveTo(HeldBlocks& other);
  void Clear();

  size_t count() const { return blocks_.size(); }
  size_t bytes() const { return bytes_; }
  const std::vector<Placed>& blocks() const { return blocks_; }
  bool is_worth_a_write() const {
    return count() >= kWriteBlocksMin || bytes_ >= kWriteBytesMin;
  }
  // To write more at once would hold up an entry, or a reader, for long.
  bool is_full() const { return count() > kBlocksMax || bytes_ > kBytesMax; }

 private:
  static constexpr size_t kWriteBlocksMin = 16;
  static constexpr size_t kWriteBytesMin = 16 << 10;
  static constexpr size_t kBlocksMax = 4'096;
  static constexpr size_t kBytesMax = 2 << 20;

  std::vector<Placed> blocks_;
  size_t bytes_ = 0;  // Of keys and values.
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_STORE_HELD_BLOCKS_H_
