#include "storage/store/block_sizes.h"

#include <rocksdb/table_properties.h>

#include <optional>

#include "storage/base/fixed_ints.h"
#include "storage/store/block.h"
#include "storage/store/keys.h"
#include "storage/store/slices.h"

namespace trireme {
namespace {

// Written to disk. Its value is a list of (stream u32, group u32, bytes u64).
constexpr char kBlockSizesProperty[] = "trireme.block.sizes";

class BlockCounter : public rocksdb::TablePropertiesCollector {
 public:
  const char* Name() const override { return "trireme.BlockCounter"; }

  rocksdb::Status AddUserKey(const rocksdb::Slice& key,
                             const rocksdb::Slice& value,
                             rocksdb::EntryType /*type*/,
                             rocksdb::SequenceNumber /*sequence*/,
                             uint64_t /*file_size*/) override {
    if (const std::optional<BlockId> block = DecodeBlockKey(ToView(key)))
      sizes_.bytes[{block->shard.stream, block->group}] +=
          ExpandedBlockBytes(ToView(value));
    return rocksdb::Status::OK();
  }

  rocksdb::Status Finish(
      rocksdb::UserCollectedProperties* properties) override {
    std::string list;
    for (const auto& [owner, bytes] : sizes_.bytes) {
      AppendLittle(owner.first.value(), &list);
      AppendLittle(owner.second.value(), &list);
      AppendLittle(bytes, &list);
    }
    (*properties)[kBlockSizesProperty] = std::move(list);
    return rocksdb::Status::OK();
  }

  rocksdb::UserCollectedProperties GetReadableProperties() const override {
    return {};
  }

 private:
  BlockSizes sizes_;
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

}  // namespace

void BlockSizes::AddFile(const std::map<std::string, std::string>& properties) {
  const auto found = properties.find(kBlockSizesProperty);
  if (found == properties.end()) {
    complete = false;
    return;
  }
  for (ByteCursor list(found->second); !list.empty();) {
    uint32_t stream = 0;
    uint32_t group = 0;
    uint64_t size = 0;
    if (!list.TakeLittle(&stream) || !list.TakeLittle(&group) ||
        !list.TakeLittle(&size)) {
      complete = false;
      return;
    }
    bytes[{StreamId(stream), GroupId(group)}] += size;
  }
}

std::shared_ptr<rocksdb::TablePropertiesCollectorFactory> MakeBlockCounters() {
  return std::make_shared<BlockCounters>();
}

}  // namespace trireme
