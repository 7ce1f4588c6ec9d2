#include "storage/store/block.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "storage/base/batch_compression.h"
#include "storage/base/crc32c.h"
#include "storage/base/fixed_ints.h"
#include "storage/base/record.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr uint8_t kBlockVersion = 1;
constexpr uint8_t kCompressedBlockVersion = 2;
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

}  // namespace

uint32_t LinkTo(Counter end) {
  constexpr uint32_t kPrime = 16'777'213;  // The largest of 24 bits.
  // An interrupted catch-up may leave a log's end at the start of an entry.
  if (end != 0 && CounterPosition(end) == 0) return kNoLink;
  return end == 0 ? 1 : 2 + static_cast<uint32_t>(end % kPrime);
}

std::array<char, kBlockHeaderBytes> MakeBlockHeader(
    absl::string_view key, uint32_t record_count, int64_t arrival_ms,
    absl::string_view batch, bool is_compressed, uint32_t link) {
  std::array<char, kBlockHeaderBytes> header = {};
  const uint32_t version =
      is_compressed ? kCompressedBlockVersion : kBlockVersion;
  StoreLittle(link << kVersionBits | version, header.data() + kCrcBytes);
  StoreLittle(record_count, header.data() + 8);
  StoreLittle(arrival_ms, header.data() + kArrivalOffset);
  const absl::string_view rest(header.data() + kCrcBytes,
                               header.size() - kCrcBytes);
  StoreLittle(Crc32c(batch, Crc32c(rest, Crc32c(key))), header.data());
  return header;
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
  if (value.size() < kBlockHeaderBytes)
    return Damaged(*id, "shorter than its header");
  if (Crc32c(value.substr(kCrcBytes), Crc32c(key)) !=
      LoadLittle<uint32_t>(value.data()))
    return Damaged(*id, "checksum mismatch");
  BlockView block;
  block.id = *id;
  block.record_count = LoadLittle<uint32_t>(value.data() + 8);
  block.arrival_ms = ArrivalOfBlock(value);
  block.link = LoadLittle<uint32_t>(value.data() + kCrcBytes) >> kVersionBits;
  block.batch = value.substr(kBlockHeaderBytes);
  block.value = value;
  // From here on the bytes are what somebody wrote, though perhaps a later
  // version of us, or a peer with other ideas.
  const bool is_compressed = VersionOf(value) == kCompressedBlockVersion;
  if (!is_compressed && VersionOf(value) != kBlockVersion)
    return Damaged(*id, "unknown version");
  const size_t batch_bytes = ExpandedBlockBytes(value) - kBlockHeaderBytes;
  if (block.record_count == 0 || block.record_count > kEntryPositionsMax ||
      block.record_count > batch_bytes / kRecordHeaderBytes ||
      CounterPosition(id->first) != 0 || block.arrival_ms < 0)
    return Damaged(*id, "invalid header");
  return StoredBlock{block, is_compressed, batch_bytes};
}

absl::StatusOr<BlockView> StoredBlock::Expand(std::string* buffer) const {
  if (!is_compressed) return stored;
  const absl::Status expanded =
      ExpandBatch(stored.batch, buffer, kBlockHeaderBytes);
  if (!expanded.ok()) return Damaged(stored.id, expanded.message());
  BlockView block = stored;
  block.value = *buffer;
  block.batch = block.value.substr(kBlockHeaderBytes);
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
  if (value.size() < kBlockHeaderBytes) return value.size();
  const absl::string_view batch = value.substr(kBlockHeaderBytes);
  return kBlockHeaderBytes + (VersionOf(value) == kCompressedBlockVersion
                                  ? ExpandedBytes(batch).value_or(0)
                                  : UnbundledBytes(batch));
}

int64_t ArrivalOfBlock(absl::string_view value) {
  if (value.size() < kBlockHeaderBytes) return 0;
  return LoadLittle<int64_t>(value.data() + kArrivalOffset);
}

}  // namespace trireme
