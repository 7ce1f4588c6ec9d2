#include "storage/store/held_blocks.h"

#include <utility>

namespace trireme {

void HeldBlocks::Add(rocksdb::ColumnFamilyHandle* family, Block block) {
  bytes_ += block.bytes();
  blocks_.push_back({family, std::move(block)});
}

void HeldBlocks::MoveTo(HeldBlocks& other) {
  if (other.blocks_.empty()) return std::swap(*this, other);
  for (auto& [family, block] : blocks_) other.Add(family, std::move(block));
  Clear();
}

void HeldBlocks::Clear() {
  blocks_.clear();
  bytes_ = 0;
}

}  // namespace trireme
