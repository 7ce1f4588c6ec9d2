#include "storage/store/block_sizes.h"

#include <rocksdb/table_properties.h>

#include <algorithm>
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
// Release 0.4 merged blocks up to this size, whatever the newer steps had.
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
      steps_.Add(ArrivalOfBlock(one.value), ExpandedBlockBytes(one.value));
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
    const std::vector<SizeStep> steps = steps_.Take();
    if (steps.empty()) return;
    int64_t previous_ms = steps.front().last_ms;
    share_->set_last_ms(previous_ms);
    for (const SizeStep& step : steps) {
      share_->add_steps(static_cast<uint64_t>(previous_ms - step.last_ms));
      share_->add_steps(step.bytes);
      share_->add_spans_ms(static_cast<uint64_t>(step.last_ms - step.first_ms));
      previous_ms = step.last_ms;
    }
  }

  v1::BlockSizesRow row_;
  Share* share_ = nullptr;
  std::vector<RowBlock> in_row_;
  SizeStepsBuilder steps_;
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

std::vector<SizeStep> StepsOfShare(const v1::BlockSizesRow::Share& share) {
  std::vector<SizeStep> steps;
  int64_t last_ms = share.last_ms();
  uint64_t newer = 0;
  for (int at = 0; at + 1 < share.steps_size(); at += 2) {
    last_ms -= static_cast<int64_t>(share.steps(at));
    SizeStep step{last_ms, last_ms, share.steps(at + 1)};
    if (at / 2 < share.spans_ms_size()) {
      step.first_ms -= static_cast<int64_t>(share.spans_ms(at / 2));
    } else if (last_ms == BlockSizes::kUntimedMs ||
               step.bytes <= std::max(kTinyStepBytes, newer / kSizeStepShare)) {
      // It may have several blocks, which reach back to the next step.
      step.first_ms = at + 2 < share.steps_size()
                          ? last_ms - static_cast<int64_t>(share.steps(at + 2))
                          : 0;
    }
    newer += step.bytes;
    steps.push_back(step);
  }
  return steps;
}

}  // namespace

void BlockSizes::Share::Add(const SizeStep& step, int64_t horizon_ms) {
  bytes += step.Since(horizon_ms);
  first_ms = std::min(first_ms, step.first_ms);
  last_ms = std::max(last_ms, step.last_ms);
  known_ms = std::min(known_ms, step.last_ms);
}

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
    for (const SizeStep& step : StepsOfShare(share))
      sum.Add(step, horizon == horizons.end() ? 0 : horizon->second);
  }
}

std::shared_ptr<rocksdb::TablePropertiesCollectorFactory> MakeBlockCounters() {
  return std::make_shared<BlockCounters>();
}

}  // namespace trireme
