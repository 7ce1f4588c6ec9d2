// HeldRows is changes of rows that RocksDB has not been given yet. Each entry
// rewrites the rows of its group, its shards and their producers, and nobody
// reads them until the next flush: only the last change of each is worth
// writing (docs/internals/storage-format.md#buffered-rows).
//
// A value, owned by the Store.
#ifndef TRIREME_STORAGE_STORE_HELD_ROWS_H_
#define TRIREME_STORAGE_STORE_HELD_ROWS_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/string_view.h"
#include "storage/store/keys.h"

namespace trireme {

class HeldRows {
 public:
  struct Change {
    Key key;
    std::optional<std::string> value;  // None: the row goes.
    bool is_new = false;               // There was no such row before.

    friend bool operator==(const Change&, const Change&) = default;
  };

  // Whether a row of the store's tables is of those that entries rewrite.
  static bool Takes(absl::string_view key);

  // A row that was new here and goes again leaves nothing.
  void Add(Change change);
  // For a row whose later change is written without this.
  void Forget(const Key& key);
  // To write more at once would hold up an entry for long.
  bool is_full() const { return rows_.size() > kRowsMax || bytes_ > kBytesMax; }
  // The last change of each row, in the order of keys.
  std::vector<Change> TakeAll();

 private:
  static constexpr size_t kRowsMax = 8'192;
  static constexpr size_t kBytesMax = 2u << 20;

  struct Row {
    std::optional<std::string> value;
    bool is_new = false;
  };

  absl::flat_hash_map<Key, Row> rows_;
  size_t bytes_ = 0;  // Of their values.
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_STORE_HELD_ROWS_H_
