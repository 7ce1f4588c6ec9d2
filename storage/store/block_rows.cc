#include "storage/store/block_rows.h"

#include <rocksdb/iterator.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>

#include "storage/base/fixed_ints.h"
#include "storage/store/slices.h"

namespace trireme {
namespace {

constexpr char kJoinedRowVersion = 3;
constexpr size_t kJoinedHeaderBytes = sizeof(uint32_t) + 1;

// False, with no blocks, if it is not a whole joined row.
bool SplitJoinedRow(absl::string_view key, absl::string_view value,
                    std::vector<RowBlock>* blocks) {
  blocks->clear();
  if (value.size() < kJoinedHeaderBytes ||
      value[kJoinedHeaderBytes - 1] != kJoinedRowVersion)
    return false;
  const std::optional<BlockId> last = DecodeBlockKey(key);
  if (!last.has_value()) return false;
  const Key log = ShardBlocksKey(last->group, last->shard);
  ByteCursor cursor(value.substr(kJoinedHeaderBytes));
  Counter first = 0;
  uint32_t size = 0;
  absl::string_view block;
  while (cursor.TakeLittle(&first) && cursor.TakeLittle(&size) &&
         cursor.TakeBytes(size, &block))
    blocks->push_back({Key(log).Then(first), block});
  if (!cursor.empty() || blocks->empty() || blocks->back().key.view() != key ||
      blocks->size() != LoadLittle<uint32_t>(value.data()))
    blocks->clear();
  return !blocks->empty();
}

absl::string_view KeyOfBlock(const RowBlock& block) { return block.key.view(); }

}  // namespace

void JoinBlock(Counter first, std::initializer_list<absl::string_view> parts,
               std::string* row) {
  if (row->empty()) *row = {0, 0, 0, 0, kJoinedRowVersion};
  StoreLittle(LoadLittle<uint32_t>(row->data()) + 1, row->data());
  uint32_t size = 0;
  for (const absl::string_view part : parts)
    size += static_cast<uint32_t>(part.size());
  std::array<char, sizeof(first) + sizeof(size)> head = {};
  StoreLittle(first, head.data());
  StoreLittle(size, head.data() + sizeof(first));
  row->append(head.data(), head.size());
  for (const absl::string_view part : parts)
    row->append(part.data(), part.size());
}

absl::string_view WithoutNeedlessJoin(absl::string_view row) {
  return LoadLittle<uint32_t>(row.data()) == 1
             ? row.substr(kJoinedHeaderBytes + sizeof(Counter) +
                          sizeof(uint32_t))
             : row;
}

void SplitRow(absl::string_view key, absl::string_view value,
              std::vector<RowBlock>* blocks) {
  if (!SplitJoinedRow(key, value, blocks)) blocks->push_back({Key(key), value});
}

BlockIterator::BlockIterator(rocksdb::Iterator* rows) : rows_(rows) {}
BlockIterator::~BlockIterator() = default;

void BlockIterator::LoadRow() {
  at_ = 0;
  joined_.clear();
  if (rows_->Valid())
    SplitJoinedRow(ToView(rows_->key()), ToView(rows_->value()), &joined_);
}

void BlockIterator::Seek(absl::string_view key) {
  rows_->Seek(ToSlice(key));
  LoadRow();
  // The row's last block is never before the key.
  while (at_ + 1 < joined_.size() && KeyOfBlock(joined_[at_]) < key) ++at_;
}

void BlockIterator::SeekForPrev(absl::string_view key) {
  Seek(key);
  if (!rows_->status().ok() || (Valid() && this->key() == key)) return;
  if (at_ == 0) {
    rows_->SeekForPrev(ToSlice(key));
    LoadRow();
    at_ = std::max<size_t>(joined_.size(), 1);
  }
  --at_;
}

void BlockIterator::Next() {
  if (++at_ < joined_.size()) return;
  rows_->Next();
  LoadRow();
}

bool BlockIterator::Valid() const { return rows_->Valid(); }

absl::string_view BlockIterator::key() const {
  return joined_.empty() ? ToView(rows_->key()) : KeyOfBlock(joined_[at_]);
}

absl::string_view BlockIterator::value() const {
  return joined_.empty() ? ToView(rows_->value()) : joined_[at_].value;
}

rocksdb::Status BlockIterator::status() const { return rows_->status(); }

}  // namespace trireme
