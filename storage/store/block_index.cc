#include "storage/store/block_index.h"

#include <rocksdb/table_properties.h>

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>
#include <vector>

#include "storage/store/block.h"
#include "storage/store/block_rows.h"
#include "storage/store/keys.h"
#include "storage/store/slices.h"
#include "trireme/internal/partition_rows.pb.h"

namespace trireme {
namespace {

// Written to disk. Its value is a BlockIndexRow.
constexpr char kBlockIndexProperty[] = "trireme.block.index";
constexpr int kNumbersPerRange = 8;

std::string EncodeBlockIndex(const BlockIndex& index) {
  v1::BlockIndexRow row;
  row.set_last_ms(index.last_ms());
  for (const LogRange& range : index.ranges()) {
    row.add_ranges(range.place.group.value());
    row.add_ranges(range.place.log.stream.value());
    row.add_ranges(range.place.log.shard.value());
    row.add_ranges(CounterIndex(range.first));
    row.add_ranges(range.until - range.first);
    row.add_ranges(static_cast<uint64_t>(index.last_ms() - range.last_ms));
    row.add_ranges(static_cast<uint64_t>(range.last_ms - range.first_ms));
    row.add_ranges(range.bytes);
  }
  return row.SerializeAsString();
}

// A corrupt block gets the widest range, so that a reader finds and reports it.
LogRange RangeOfBlock(const BlockId& id, absl::string_view key,
                      absl::string_view value) {
  LogRange range = {.place = {id.group, id.shard},
                    .first = MakeCounter(CounterIndex(id.first), 0),
                    .until = id.first + kEntryPositionsMax,
                    .last_ms = std::numeric_limits<int64_t>::max(),
                    .bytes = key.size() + value.size()};
  const absl::StatusOr<StoredBlock> block = StoredBlock::Verify(key, value);
  if (!block.ok()) return range;
  range.until = block->stored.last() + 1;
  range.first_ms = block->stored.arrival_ms;
  range.last_ms = block->stored.arrival_ms;
  return range;
}

class IndexCollector : public rocksdb::TablePropertiesCollector {
 public:
  const char* Name() const override { return "trireme.IndexCollector"; }

  rocksdb::Status AddUserKey(const rocksdb::Slice& key,
                             const rocksdb::Slice& value,
                             rocksdb::EntryType /*type*/,
                             rocksdb::SequenceNumber /*sequence*/,
                             uint64_t /*file_size*/) override {
    if (!DecodeBlockKey(ToView(key))) return rocksdb::Status::OK();
    SplitRow(ToView(key), ToView(value), &blocks_);
    for (const auto& [block_key, block] : blocks_) {
      const absl::string_view view = block_key.view();
      index_.Append(RangeOfBlock(*DecodeBlockKey(view), view, block));
    }
    return rocksdb::Status::OK();
  }

  rocksdb::Status Finish(
      rocksdb::UserCollectedProperties* properties) override {
    (*properties)[kBlockIndexProperty] = EncodeBlockIndex(index_);
    return rocksdb::Status::OK();
  }

  rocksdb::UserCollectedProperties GetReadableProperties() const override {
    return {};
  }

 private:
  BlockIndex index_;
  std::vector<RowBlock> blocks_;
};

class IndexCollectors : public rocksdb::TablePropertiesCollectorFactory {
 public:
  const char* Name() const override { return "trireme.IndexCollectors"; }

  // RocksDB takes ownership.
  rocksdb::TablePropertiesCollector* CreateTablePropertiesCollector(
      Context /*context*/) override {
    return new IndexCollector();
  }
};

}  // namespace

std::optional<BlockIndex> BlockIndex::OfFile(
    const std::map<std::string, std::string>& properties) {
  const auto found = properties.find(kBlockIndexProperty);
  v1::BlockIndexRow row;
  if (found == properties.end() || !row.ParseFromString(found->second) ||
      row.ranges_size() % kNumbersPerRange != 0)
    return std::nullopt;
  BlockIndex index;
  for (int at = 0; at < row.ranges_size();) {
    const auto next = [&] { return row.ranges(at++); };
    LogRange range;
    range.place.group = GroupId(static_cast<uint32_t>(next()));
    range.place.log.stream = StreamId(static_cast<uint32_t>(next()));
    range.place.log.shard = ShardIndex(static_cast<uint32_t>(next()));
    range.first = MakeCounter(next(), 0);
    range.until = range.first + next();
    range.last_ms = row.last_ms() - static_cast<int64_t>(next());
    range.first_ms = range.last_ms - static_cast<int64_t>(next());
    range.bytes = next();
    index.Append(range);
  }
  return index;
}

std::shared_ptr<rocksdb::TablePropertiesCollectorFactory>
BlockIndex::Collectors() {
  return std::make_shared<IndexCollectors>();
}

void BlockIndex::Append(const LogRange& range) {
  last_ms_ = std::max(last_ms_, range.last_ms);
  bytes_ += range.bytes;
  if (ranges_.empty() || ranges_.back().place != range.place) {
    ranges_.push_back(range);
    return;
  }
  LogRange& known = ranges_.back();
  known.first = std::min(known.first, range.first);
  known.until = std::max(known.until, range.until);
  known.first_ms = std::min(known.first_ms, range.first_ms);
  known.last_ms = std::max(known.last_ms, range.last_ms);
  known.bytes += range.bytes;
}

void BlockIndex::Merge(const BlockIndex& other) {
  std::vector<LogRange> both;
  std::ranges::merge(ranges_, other.ranges_, std::back_inserter(both), {},
                     &LogRange::place, &LogRange::place);
  *this = BlockIndex();
  for (const LogRange& range : both) Append(range);
  ranges_.shrink_to_fit();
}

const LogRange* BlockIndex::Find(const LogPlace& place) const {
  const auto found =
      std::ranges::lower_bound(ranges_, place, {}, &LogRange::place);
  return found != ranges_.end() && found->place == place ? &*found : nullptr;
}

}  // namespace trireme
