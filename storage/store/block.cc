#include "storage/store/block.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "proto/common/records/batch_compression.h"
#include "storage/base/crc32c.h"
#include "storage/base/fixed_ints.h"
#include "storage/base/record.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr uint8_t kBlockVersion = 1;
constexpr uint8_t kCompressedBlockVersion = 2;
// 3 marks a joined row (storage/store/block_rows.h).
constexpr uint8_t kLinkedBlockVersion = 4;
constexpr uint8_t kCompressedLinkedBlockVersion = 5;
constexpr size_t kCrcBytes = 4;
constexpr size_t kArrivalOffset = 12;
constexpr int kVersionBits = 8;

absl::Status Damaged(const BlockId& id, absl::string_view what) {
  return absl::DataLossError(
      absl::StrCat("corrupt block: ", what, " (group ", id.group.value(),
                   ", stream ", id.shard.stream.value(), ", shard ",
                   id.shard.shard.value(), ", counter ", id.first, ")"));
}

uint8_t VersionOf(absl::string_view value) {
  return static_cast<uint8_t>(value[kCrcBytes]);
}

bool HasCompressedBatch(absl::string_view value) {
  return VersionOf(value) == kCompressedBlockVersion ||
         VersionOf(value) == kCompressedLinkedBlockVersion;
}

size_t HeaderBytesOf(absl::string_view value) {
  const bool has_follows = value.size() >= kBlockHeaderBytes &&
                           (VersionOf(value) == kLinkedBlockVersion ||
                            VersionOf(value) == kCompressedLinkedBlockVersion);
  return kBlockHeaderBytes + (has_follows ? sizeof(Counter) : 0);
}

}  // namespace

BlockLink BlockLink::To(Counter end) {
  constexpr uint32_t kPrime = 16'777'213;  // The largest of 24 bits.
  // An interrupted catch-up may leave a log's end at the start of an entry.
  if (end != 0 && CounterPosition(end) == 0) return {};
  return {end == 0 ? 1 : 2 + static_cast<uint32_t>(end % kPrime), end};
}

bool BlockLink::IsTo(Counter end) const {
  return follows.has_value() ? *follows == end
                             : is_known() && hash == To(end).hash;
}

bool BlockView::LeavesGapAfter(Counter from) const {
  if (link.follows.has_value()) return from < *link.follows;
  return from < id.first && link.is_known() && !link.IsTo(0) &&
         !link.IsTo(from);
}

BlockHeader MakeBlockHeader(absl::string_view key, uint32_t record_count,
                            int64_t arrival_ms, absl::string_view batch,
                            bool is_compressed, const BlockLink& link) {
  BlockHeader header(kBlockHeaderBytes + (link.follows ? sizeof(Counter) : 0));
  uint32_t version = is_compressed ? kCompressedBlockVersion : kBlockVersion;
  if (link.follows.has_value()) {
    version =
        is_compressed ? kCompressedLinkedBlockVersion : kLinkedBlockVersion;
    StoreLittle(*link.follows, header.data() + kBlockHeaderBytes);
  }
  StoreLittle(link.hash << kVersionBits | version, header.data() + kCrcBytes);
  StoreLittle(record_count, header.data() + 8);
  StoreLittle(arrival_ms, header.data() + kArrivalOffset);
  const absl::string_view rest(header.data() + kCrcBytes,
                               header.size() - kCrcBytes);
  StoreLittle(Crc32c(batch, Crc32c(rest, Crc32c(key))), header.data());
  return header;
}

BlockView EncodeBlock(BlockView block, std::string* buffer) {
  const BlockHeader header = MakeBlockHeader(
      BlockKey(block.id).view(), block.record_count, block.arrival_ms,
      block.batch, /*is_compressed=*/false, block.link);
  buffer->assign(header.data(), header.size());
  buffer->append(block.batch.data(), block.batch.size());
  block.value = *buffer;
  block.batch = block.value.substr(header.size());
  return block;
}

BlockView WithoutExactLink(BlockView block, std::string* buffer) {
  if (!block.link.follows.has_value()) return block;
  block.link.follows.reset();
  return EncodeBlock(block, buffer);
}

absl::StatusOr<BlockView> VerifyBlock(absl::string_view key,
                                      absl::string_view value) {
  ASSIGN_OR_RETURN(const StoredBlock block, StoredBlock::Verify(key, value));
  if (block.is_compressed)
    return Damaged(block.stored.id, "it is compressed outside the store");
  return block.stored;
}

absl::StatusOr<StoredBlock> StoredBlock::Verify(absl::string_view key,
                                                absl::string_view value) {
  const std::optional<BlockId> id = DecodeBlockKey(key);
  if (!id) return absl::DataLossError("corrupt block: malformed key");
  const size_t header_bytes = HeaderBytesOf(value);
  if (value.size() < header_bytes)
    return Damaged(*id, "shorter than its header");
  if (Crc32c(value.substr(kCrcBytes), Crc32c(key)) !=
      LoadLittle<uint32_t>(value.data()))
    return Damaged(*id, "checksum mismatch");
  BlockView block;
  block.id = *id;
  block.record_count = LoadLittle<uint32_t>(value.data() + 8);
  block.arrival_ms = ArrivalOfBlock(value);
  block.link.hash =
      LoadLittle<uint32_t>(value.data() + kCrcBytes) >> kVersionBits;
  if (header_bytes > kBlockHeaderBytes)
    block.link.follows = LoadLittle<Counter>(value.data() + kBlockHeaderBytes);
  block.batch = value.substr(header_bytes);
  block.value = value;
  // From here on the bytes are what somebody wrote, though perhaps a later
  // version of us, or a peer with other ideas.
  const bool is_compressed = HasCompressedBatch(value);
  if (!is_compressed && VersionOf(value) != kBlockVersion &&
      VersionOf(value) != kLinkedBlockVersion)
    return Damaged(*id, "unknown version");
  const size_t batch_bytes = ExpandedBlockBytes(value) - kBlockHeaderBytes;
  if (block.record_count == 0 || block.record_count > kEntryPositionsMax ||
      block.record_count > batch_bytes / kRecordHeaderBytes ||
      CounterPosition(id->first) != 0 || block.arrival_ms < 0 ||
      block.link.follows > id->first)
    return Damaged(*id, "invalid header");
  return StoredBlock{block, is_compressed, batch_bytes};
}

absl::StatusOr<BlockView> StoredBlock::Expand(std::string* buffer) const {
  if (!is_compressed) return stored;
  const size_t header_bytes =
      kBlockHeaderBytes + (stored.link.follows ? sizeof(Counter) : 0);
  const absl::Status expanded = ExpandBatch(stored.batch, buffer, header_bytes);
  if (!expanded.ok()) return Damaged(stored.id, expanded.message());
  BlockView block = stored;
  block.value = *buffer;
  block.batch = block.value.substr(header_bytes);
  const auto header = MakeBlockHeader(
      BlockKey(block.id).view(), block.record_count, block.arrival_ms,
      block.batch, /*is_compressed=*/false, block.link);
  std::copy(header.begin(), header.end(), buffer->begin());
  return block;
}

absl::StatusOr<BlockView> ReadStoredBlock(absl::string_view key,
                                          absl::string_view value,
                                          std::string* buffer) {
  ASSIGN_OR_RETURN(const StoredBlock block, StoredBlock::Verify(key, value));
  return block.Expand(buffer);
}

size_t ExpandedBlockBytes(absl::string_view value) {
  const size_t header_bytes = HeaderBytesOf(value);
  if (value.size() < header_bytes) return value.size();
  const absl::string_view batch = value.substr(header_bytes);
  return kBlockHeaderBytes + (HasCompressedBatch(value)
                                  ? ExpandedBytes(batch).value_or(0)
                                  : UnbundledBytes(batch));
}

int64_t ArrivalOfBlock(absl::string_view value) {
  if (value.size() < kBlockHeaderBytes) return 0;
  return LoadLittle<int64_t>(value.data() + kArrivalOffset);
}

}  // namespace trireme
