#include "storage/store/block_sizes.h"

#include <rocksdb/table_properties.h>

#include <algorithm>
#include <functional>
#include <optional>
#include <vector>

#include "absl/numeric/int128.h"
#include "storage/base/fixed_ints.h"
#include "storage/store/block.h"
#include "storage/store/block_rows.h"
#include "storage/store/keys.h"
#include "storage/store/slices.h"
#include "trireme/internal/partition_rows.pb.h"

namespace trireme {
namespace {

// Written to disk. Its value is a BlockSizesRow.
constexpr char kBlockSharesProperty[] = "trireme.block.shares";
// Written by release 0.3: a list of (stream u32, group u32, bytes u64).
constexpr char kBlockSizesProperty[] = "trireme.block.sizes";
// A step has at most this fraction of the newer steps' bytes, unless it is tiny
// or a single block.
constexpr uint64_t kStepShare = 32;
constexpr uint64_t kTinyStepBytes = 2048;

// Blocks come sorted by group and stream, so it collects one share at a time.
class BlockCounter : public rocksdb::TablePropertiesCollector {
 public:
  const char* Name() const override { return "trireme.BlockCounter"; }

  rocksdb::Status AddUserKey(const rocksdb::Slice& key,
                             const rocksdb::Slice& value,
                             rocksdb::EntryType /*type*/,
                             rocksdb::SequenceNumber /*sequence*/,
                             uint64_t file_size) override {
    const std::optional<BlockId> block = DecodeBlockKey(ToView(key));
    if (!block) return rocksdb::Status::OK();
    if (file_size > file_size_)
      DivideWritten(file_size - std::exchange(file_size_, file_size));
    if (share_ == nullptr || share_->group() != block->group.value() ||
        share_->stream() != block->shard.stream.value()) {
      EndShare();
      share_ = row_.add_shares();
      share_->set_group(block->group.value());
      share_->set_stream(block->shard.stream.value());
    }
    SplitRow(ToView(key), ToView(value), &in_row_);
    for (const RowBlock& one : in_row_)
      blocks_.emplace_back(ArrivalOfBlock(one.value),
                           ExpandedBlockBytes(one.value));
    if (unwritten_.empty() || unwritten_.back().first != share_)
      unwritten_.emplace_back(share_, 0);
    unwritten_.back().second += key.size() + value.size();
    return rocksdb::Status::OK();
  }

  rocksdb::Status Finish(
      rocksdb::UserCollectedProperties* properties) override {
    EndShare();
    // RocksDB does not say how well its last block has compressed.
    DivideWritten(UnwrittenBytes());
    (*properties)[kBlockSharesProperty] = row_.SerializeAsString();
    return rocksdb::Status::OK();
  }

  rocksdb::UserCollectedProperties GetReadableProperties() const override {
    return {};
  }

 private:
  using Share = v1::BlockSizesRow::Share;

  uint64_t UnwrittenBytes() const {
    uint64_t total = 0;
    for (const auto& [share, bytes] : unwritten_) total += bytes;
    return total;
  }

  // RocksDB has compressed the rows so far into this many bytes.
  void DivideWritten(uint64_t written) {
    const uint64_t total = UnwrittenBytes();
    for (const auto& [share, bytes] : unwritten_)
      share->set_disk_bytes(share->disk_bytes() + written * bytes / total);
    unwritten_.clear();
  }

  void EndShare() {
    if (blocks_.empty()) return;
    std::ranges::sort(blocks_, std::greater());
    int64_t previous_ms = blocks_.front().first;
    share_->set_last_ms(previous_ms);
    uint64_t newer = 0;
    for (auto block = blocks_.begin(); block != blocks_.end();) {
      const uint64_t bytes_max = std::max(kTinyStepBytes, newer / kStepShare);
      auto [step_ms, bytes] = *block++;
      for (; block != blocks_.end() && bytes + block->second <= bytes_max;
           ++block)
        bytes += block->second;
      share_->add_steps(static_cast<uint64_t>(previous_ms - step_ms));
      share_->add_steps(bytes);
      previous_ms = step_ms;
      newer += bytes;
    }
    blocks_.clear();
  }

  v1::BlockSizesRow row_;
  Share* share_ = nullptr;
  std::vector<RowBlock> in_row_;
  std::vector<std::pair<int64_t, uint64_t>> blocks_;  // Arrivals and sizes.
  uint64_t file_size_ = 0;
  std::vector<std::pair<Share*, uint64_t>> unwritten_;
};

class BlockCounters : public rocksdb::TablePropertiesCollectorFactory {
 public:
  const char* Name() const override { return "trireme.BlockCounters"; }

  // RocksDB takes ownership.
  rocksdb::TablePropertiesCollector* CreateTablePropertiesCollector(
      Context /*context*/) override {
    return new BlockCounter();
  }
};

bool ReadListOfSizes(absl::string_view bytes, v1::BlockSizesRow* row) {
  for (ByteCursor list(bytes); !list.empty();) {
    uint32_t stream = 0;
    uint32_t group = 0;
    uint64_t size = 0;
    if (!list.TakeLittle(&stream) || !list.TakeLittle(&group) ||
        !list.TakeLittle(&size))
      return false;
    v1::BlockSizesRow::Share& share = *row->add_shares();
    share.set_stream(stream);
    share.set_group(group);
    share.set_disk_bytes(size);
    share.set_last_ms(BlockSizes::kUntimedMs);
    share.add_steps(0);
    share.add_steps(size);
  }
  return true;
}

bool ReadShares(const std::map<std::string, std::string>& properties,
                v1::BlockSizesRow* row) {
  const auto shares = properties.find(kBlockSharesProperty);
  if (shares != properties.end()) return row->ParseFromString(shares->second);
  const auto list = properties.find(kBlockSizesProperty);
  return list != properties.end() && ReadListOfSizes(list->second, row);
}

}  // namespace

void BlockSizes::AddFile(const std::map<std::string, std::string>& properties,
                         uint64_t file_bytes, const Horizons& horizons) {
  v1::BlockSizesRow row;
  if (!ReadShares(properties, &row)) {
    complete = false;
    return;
  }
  uint64_t counted = 0;
  for (const auto& share : row.shares()) counted += share.disk_bytes();
  for (const auto& share : row.shares()) {
    const StreamId stream(share.stream());
    const auto horizon = horizons.find(stream);
    Share& sum = shares[{stream, GroupId(share.group())}];
    sum.disk_bytes +=
        static_cast<uint64_t>(absl::uint128(file_bytes) * share.disk_bytes() /
                              std::max<uint64_t>(counted, 1));
    int64_t step_ms = share.last_ms();
    sum.last_ms = std::max(sum.last_ms, step_ms);
    for (int at = 0; at + 1 < share.steps_size(); at += 2) {
      step_ms -= static_cast<int64_t>(share.steps(at));
      if (horizon == horizons.end() || step_ms >= horizon->second)
        sum.bytes += share.steps(at + 1);
    }
    sum.first_ms = std::min(sum.first_ms, step_ms);
  }
}

std::shared_ptr<rocksdb::TablePropertiesCollectorFactory> MakeBlockCounters() {
  return std::make_shared<BlockCounters>();
}

}  // namespace trireme
