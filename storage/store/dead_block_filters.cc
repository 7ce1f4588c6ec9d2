#include "storage/store/dead_block_filters.h"

#include <algorithm>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "storage/store/block.h"
#include "storage/store/block_rows.h"
#include "storage/store/keys.h"
#include "storage/store/slices.h"

namespace trireme {
namespace {

class DeadBlockFilter final : public rocksdb::CompactionFilter {
 public:
  explicit DeadBlockFilter(const LogHorizons* horizons) : horizons_(horizons) {}

  const char* Name() const override { return "trireme.DeadBlockFilter"; }

  // Unlike kRemove, skipping leaves no tombstone. None is needed, because a
  // block's key is written only once in a partition.
  Decision FilterV2(int /*level*/, const rocksdb::Slice& key,
                    ValueType /*type*/, const rocksdb::Slice& value,
                    std::string* new_value,
                    std::string* skip_until) const override {
    const Key times(KeyKind::kTime);
    if (absl::StartsWith(ToView(key), times.view()))
      return SkipUntil(times.PrefixEnd(), skip_until);
    const std::optional<BlockId> id = DecodeBlockKey(ToView(key));
    if (!id) return Decision::kKeep;
    const int64_t horizon_ms = horizons_->Of({id->group, id->shard});
    if (horizon_ms == LogHorizons::kAllIsDead)
      return SkipUntil(ShardBlocksKey(id->group, id->shard).PrefixEnd(),
                       skip_until);
    const Counter tiered = horizons_->TieredUntil({id->group, id->shard});
    if (id->first < tiered) {
      return SkipUntil(
          std::string(BlockKey({id->group, id->shard, tiered}).view()),
          skip_until);
    }
    std::vector<RowBlock> blocks;
    SplitRow(ToView(key), ToView(value), &blocks);
    // A corrupt block stays, so that a reader reports it.
    const auto live = std::ranges::find_if(blocks, [&](const RowBlock& one) {
      const auto block = StoredBlock::Verify(one.key.view(), one.value);
      return !block.ok() || (block->stored.arrival_ms >= horizon_ms &&
                             block->stored.id.first >= tiered);
    });
    if (live == blocks.begin()) return Decision::kKeep;
    if (live == blocks.end())
      return SkipUntil(BlockKey(*id).PrefixEnd(), skip_until);
    new_value->clear();
    for (const RowBlock& one : std::span(live, blocks.end()))
      JoinBlock(DecodeBlockKey(one.key.view())->first, {one.value}, new_value);
    return Decision::kChangeValue;
  }

 private:
  static Decision SkipUntil(std::string end, std::string* skip_until) {
    *skip_until = std::move(end);
    return Decision::kRemoveAndSkipUntil;
  }

  const LogHorizons* const horizons_;
};

}  // namespace

std::unique_ptr<rocksdb::CompactionFilter>
DeadBlockFilters::CreateCompactionFilter(
    const rocksdb::CompactionFilter::Context& /*context*/) {
  const LogHorizons* const horizons = horizons_;
  if (horizons == nullptr) return nullptr;
  return std::make_unique<DeadBlockFilter>(horizons);
}

}  // namespace trireme
