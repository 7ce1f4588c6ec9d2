#include "storage/store/held_blocks.h"

#include <rocksdb/write_batch.h>

#include <array>
#include <utility>

#include "proto/common/check.h"
#include "storage/store/slices.h"

namespace trireme {

void HeldBlocks::Add(rocksdb::ColumnFamilyHandle* family, Block block) {
  bytes_ += block.bytes();
  blocks_.push_back({family, std::move(block)});
}

void HeldBlocks::MoveTo(HeldBlocks& other) {
  for (auto& [family, block] : blocks_) other.Add(family, std::move(block));
  Clear();
}

void HeldBlocks::MoveTo(rocksdb::WriteBatch& batch) {
  for (const auto& [family, block] : blocks_) {
    const rocksdb::Slice key = ToSlice(block.key.view());
    const std::array value = {
        rocksdb::Slice(block.header.data(), block.header.size()),
        ToSlice(block.records)};
    const rocksdb::Status status =
        batch.Put(family, rocksdb::SliceParts(&key, 1),
                  rocksdb::SliceParts(value.data(), value.size()));
    CHECK(status.ok(), status.ToString());
  }
  Clear();
}

void HeldBlocks::Clear() {
  blocks_.clear();
  bytes_ = 0;
}

}  // namespace trireme
