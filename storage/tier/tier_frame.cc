#include "storage/tier/tier_frame.h"

#include <utility>

#include "storage/base/crc32c.h"
#include "storage/base/fixed_ints.h"
#include "storage/base/status_macros.h"

namespace trireme {

void TierFrameBuilder::Reset(Counter from) {
  frame_ = {.from = from, .until = from};
  blocks_.clear();
  steps_.clear();
}

void TierFrameBuilder::Add(const BlockView& block) {
  if (empty()) frame_.first_ms = block.arrival_ms;
  frame_.last_ms = block.arrival_ms;
  frame_.until = block.last() + 1;
  frame_.record_count += block.record_count;
  steps_.push_back(
      {block.arrival_ms, block.arrival_ms, ExpandedBlockBytes(block.value)});
  AppendLittle(block.id.first, &blocks_);
  AppendLittle(static_cast<uint32_t>(block.value.size()), &blocks_);
  blocks_.append(block.value.data(), block.value.size());
}

absl::string_view TierFrameBuilder::Finish(uint64_t offset) {
  absl::string_view stored;
  if (blocks_.size() <= kExpandedBatchBytesMax)
    stored = compressor_.Compress(blocks_, &compressed_);
  if (stored.empty()) stored = blocks_;
  frame_.offset = offset;
  frame_.stored_bytes = static_cast<uint32_t>(stored.size());
  frame_.expanded_bytes = static_cast<uint32_t>(blocks_.size());
  frame_.checksum = Crc32c(stored);
  return stored;
}

absl::StatusOr<std::string> ExpandTierFrame(const TierFrame& frame,
                                            std::string stored) {
  if (stored.size() != frame.stored_bytes || Crc32c(stored) != frame.checksum)
    return absl::DataLossError("checksum mismatch");
  if (frame.stored_bytes == frame.expanded_bytes) return stored;
  if (ExpandedBytes(stored) != frame.expanded_bytes)
    return absl::DataLossError("a frame has the wrong size");
  std::string blocks;
  RETURN_IF_ERROR(ExpandBatch(stored, &blocks));
  return blocks;
}

absl::Status ForEachTierBlock(
    const LogPlace& place, absl::string_view blocks, Counter from,
    absl::FunctionRef<bool(const StoredBlock&)> take) {
  for (ByteCursor cursor(blocks); !cursor.empty();) {
    Counter first = 0;
    uint32_t size = 0;
    absl::string_view value;
    if (!cursor.TakeLittle(&first) || !cursor.TakeLittle(&size) ||
        !cursor.TakeBytes(size, &value))
      return absl::DataLossError("a frame is truncated");
    if (CounterIndex(first) < CounterIndex(from)) continue;
    ASSIGN_OR_RETURN(
        const StoredBlock block,
        StoredBlock::Verify(BlockKey({place.group, place.log, first}).view(),
                            value));
    if (!take(block)) break;
  }
  return absl::OkStatus();
}

}  // namespace trireme
