#include "storage/store/growing_rows.h"

#include <rocksdb/db.h>

#include <algorithm>
#include <array>
#include <optional>
#include <vector>

#include "proto/common/check.h"
#include "storage/store/block_rows.h"
#include "storage/store/slices.h"

namespace trireme {
namespace {

void PutRow(rocksdb::ColumnFamilyHandle* family, const Key& key,
            absl::string_view header, absl::string_view rest,
            rocksdb::WriteBatch& batch) {
  const rocksdb::Slice key_slice = ToSlice(key.view());
  const std::array value = {ToSlice(header), ToSlice(rest)};
  const rocksdb::Status status =
      batch.Put(family, rocksdb::SliceParts(&key_slice, 1),
                rocksdb::SliceParts(value.data(), value.size()));
  CHECK(status.ok(), status.ToString());
}

}  // namespace

void GrowingRows::Add(const HeldBlocks::Placed& placed,
                      rocksdb::WriteBatch& batch) {
  const HeldBlocks::Block& block = placed.block;
  const std::optional<BlockId> id = DecodeBlockKey(block.key.view());
  CHECK(id.has_value(), "a block has the key of another row");
  const Name name(placed.family, {id->group, id->shard});
  const absl::string_view header(block.header.data(), block.header.size());
  if (block.records.size() > kJoinedBlockBytesMax) {
    Finish(name, batch);
    PutRow(placed.family, block.key, header, block.records, batch);
    if (block.is_encrypted) encrypted_bytes_ += block.bytes();
    return;
  }
  Row& row = rows_[name];
  CHECK(row.value.empty() || row.last < id->first, "blocks are out of order");
  const size_t bytes_before = row.value.size();
  JoinBlock(id->first, {header, block.records}, &row.value);
  row.last = id->first;
  const size_t bytes = row.value.size() - bytes_before;
  bytes_ += bytes;
  if (block.is_encrypted) row.encrypted_bytes += bytes;
  // Finishing the larger rows one by one spreads the work over time.
  if (bytes_ >= 2 * bytes_max_) {
    FinishAll(batch);
  } else if (row.value.size() >= kRowBytesMax ||
             (bytes_ > bytes_max_ && row.value.size() * count() >= bytes_)) {
    Finish(name, batch);
  }
}

void GrowingRows::Finish(const Name& name, rocksdb::WriteBatch& batch) {
  const auto found = rows_.find(name);
  if (found == rows_.end()) return;
  const Row& row = found->second;
  const Key key = BlockKey({name.second.group, name.second.log, row.last});
  PutRow(name.first, key, "", WithoutNeedlessJoin(row.value), batch);
  bytes_ -= row.value.size();
  encrypted_bytes_ += row.encrypted_bytes;
  rows_.erase(found);
}

void GrowingRows::FinishAll(rocksdb::WriteBatch& batch) {
  std::vector<Name> names;
  names.reserve(rows_.size());
  for (const auto& [name, row] : rows_) names.push_back(name);
  // RocksDB inserts a row fastest right after its neighbor.
  std::ranges::sort(names, {}, [](const Name& name) {
    return std::pair(name.first->GetID(), name.second);
  });
  for (const Name& name : names) Finish(name, batch);
}

}  // namespace trireme
