// A row of a time partition holds one block, or several consecutive blocks of a
// log under the key of the last one
// (docs/internals/storage-format.md#joined-rows). Only this directory knows the
// difference.
//
//   joined row = block_count u32 | version u8 | (counter u64 | size u32 |
//   block)*
// The version is 3, and stands where a block has its own.
#ifndef TRIREME_STORAGE_STORE_BLOCK_ROWS_H_
#define TRIREME_STORAGE_STORE_BLOCK_ROWS_H_

#include <cstddef>
#include <initializer_list>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "storage/store/keys.h"

namespace rocksdb {
class Iterator;
class Status;
}  // namespace rocksdb

namespace trireme {

// Adds a block, given in parts, to a joined row or to an empty string.
void JoinBlock(Counter first, std::initializer_list<absl::string_view> parts,
               std::string* row);
// The joined row, or its block if it has only one.
absl::string_view WithoutNeedlessJoin(absl::string_view row);

struct RowBlock {
  Key key;
  absl::string_view value;
};
// Replaces `blocks` with those of a joined row. Any other row, even a corrupt
// or one that is no block, counts as one block. Nothing is verified.
void SplitRow(absl::string_view key, absl::string_view value,
              std::vector<RowBlock>* blocks);

// Reads a column family as if each block had a row of its own. Its methods are
// those of RocksDB's iterator. Not thread-safe.
class BlockIterator {
 public:
  explicit BlockIterator(rocksdb::Iterator* rows);  // Takes ownership.
  ~BlockIterator();
  BlockIterator(const BlockIterator&) = delete;
  BlockIterator& operator=(const BlockIterator&) = delete;

  void Seek(absl::string_view key);
  void SeekForPrev(absl::string_view key);
  void Next();
  bool Valid() const;
  absl::string_view key() const;
  absl::string_view value() const;
  rocksdb::Status status() const;

 private:
  void LoadRow();

  const std::unique_ptr<rocksdb::Iterator> rows_;
  std::vector<RowBlock> joined_;  // Empty unless it is at a joined row.
  size_t at_ = 0;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_STORE_BLOCK_ROWS_H_
