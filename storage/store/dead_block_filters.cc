#include "storage/store/dead_block_filters.h"

#include <optional>
#include <string>

#include "absl/strings/match.h"
#include "storage/store/block.h"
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
                    std::string* /*new_value*/,
                    std::string* skip_until) const override {
    *skip_until = EndOfDeadRows(ToView(key), ToView(value));
    return skip_until->empty() ? Decision::kKeep
                               : Decision::kRemoveAndSkipUntil;
  }

 private:
  // Empty if the row stays.
  std::string EndOfDeadRows(absl::string_view key,
                            absl::string_view value) const {
    const Key times(KeyKind::kTime);
    if (absl::StartsWith(key, times.view())) return times.PrefixEnd();
    const std::optional<BlockId> id = DecodeBlockKey(key);
    if (!id) return "";
    const int64_t horizon_ms = horizons_->Of({id->group, id->shard});
    if (horizon_ms == LogHorizons::kAllIsDead)
      return ShardBlocksKey(id->group, id->shard).PrefixEnd();
    // A corrupt block stays, so that a reader reports it.
    const absl::StatusOr<StoredBlock> block = StoredBlock::Verify(key, value);
    if (!block.ok() || block->stored.arrival_ms >= horizon_ms) return "";
    return BlockKey(*id).PrefixEnd();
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
