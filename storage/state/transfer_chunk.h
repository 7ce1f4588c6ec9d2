// TransferChunk writes one chunk of a replication group's state, for catch-up
// and for backups (docs/internals/storage-format.md#catch-up-chunks).
#ifndef TRIREME_STORAGE_STATE_TRANSFER_CHUNK_H_
#define TRIREME_STORAGE_STATE_TRANSFER_CHUNK_H_

#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "storage/base/crc32c.h"
#include "storage/base/fixed_ints.h"
#include "storage/catalog/catalog_tables.h"
#include "storage/consumer_groups/consumer_group_rows.h"
#include "storage/shards/claims.h"
#include "storage/shards/shard_table.h"
#include "storage/state/group_install.h"
#include "storage/state/replicated_state.h"
#include "storage/store/block.h"

namespace trireme {

inline constexpr uint8_t kTransferVersion = 1;

// Sent between nodes; never renumber.
enum class TransferItem : uint8_t {
  kBegin = 1,         // index u64 | term u64 | stamp_ms i64
  kShard = 2,         // stream u32 | shard u32 | size u32 | ShardStateRow
  kBlock = 3,         // stream u32 | shard u32 | counter u64 | size u32 | block
  kStream = 4,        // size u32 | StreamRow
  kNextStreamId = 5,  // id u32
  kEnd = 6,           // nothing
  kAccount = 7,       // size u32 | AccountRow
  kClaims = 8,        // size u32 | ClaimsRow
  // stream u32 | shard u32 | index u64 | ordinal u32 | size u32 | ProducerRow
  kProducer = 9,
  // size u32 | key (keys.h) | size u32 | ConsumerGroupRow, WorkerRow, LeaseRow
  kConsumerGroup = 10,
  // size u32 | key (keys.h) | size u32 | ItemTableRow, or an item's version and
  // bytes
  kItemTable = 11,
  kTierObject = 12,  // size u32 | TierObjectRow
  // stream u32 | shard u32 | from u64 | until u64 | first_ms i64 | last_ms i64
  // | object_count u32 | size u32 | first_object
  kHole = 13,
};

class TransferChunk {
 public:
  explicit TransferChunk(GroupId group) : bytes_(kChunkCrcBytes, '\0') {
    AppendLittle(kTransferVersion, &bytes_);
    AppendLittle(group.value(), &bytes_);
  }

  bool full() const { return bytes_.size() >= kChunkBytes; }
  size_t room() const { return full() ? 0 : kChunkBytes - bytes_.size(); }
  std::string Take() {
    StoreLittle(Crc32c(absl::string_view(bytes_).substr(kChunkCrcBytes)),
                bytes_.data());
    return std::move(bytes_);
  }

  void Begin(const AppliedPosition& position) {
    Start(TransferItem::kBegin);
    AppendLittle(position.index, &bytes_);
    AppendLittle(position.term, &bytes_);
    AppendLittle(position.stamp_ms, &bytes_);
  }
  void AddShard(const ShardChange& shard) {
    Start(TransferItem::kShard);
    AppendShard(shard.shard);
    AppendSized(EncodeShardRecord(shard.record));
  }
  void AddBlock(const BlockView& block) {
    Start(TransferItem::kBlock);
    AppendShard(block.id.shard);
    AppendLittle(block.id.first, &bytes_);
    AppendSized(block.value);
  }
  void AddStream(const Stream& stream) {
    Start(TransferItem::kStream);
    AppendSized(EncodeStream(stream));
  }
  void AddClaims(const Claims& claims) {
    Start(TransferItem::kClaims);
    AppendSized(EncodeClaims(claims));
  }
  void AddProducer(const ProducerRowPlace& place, absl::string_view row) {
    Start(TransferItem::kProducer);
    AppendShard(place.shard);
    AppendLittle(place.row.index, &bytes_);
    AppendLittle(place.row.ordinal, &bytes_);
    AppendSized(row);
  }
  void AddNextStreamId(uint32_t id) {
    Start(TransferItem::kNextStreamId);
    AppendLittle(id, &bytes_);
  }
  void AddAccount(const AccountSettings& account) {
    Start(TransferItem::kAccount);
    AppendSized(EncodeAccount(account));
  }
  void AddConsumerGroup(const ConsumerGroupRowChange& row) {
    Start(TransferItem::kConsumerGroup);
    AppendSized(row.key);
    AppendSized(*row.row);
  }
  void AddItemTable(absl::string_view key, absl::string_view row) {
    Start(TransferItem::kItemTable);
    AppendSized(key);
    AppendSized(row);
  }
  void AddTierObject(absl::string_view row) {
    Start(TransferItem::kTierObject);
    AppendSized(row);
  }
  void AddHole(const LogHole& hole) {
    Start(TransferItem::kHole);
    AppendShard(hole.log);
    AppendLittle(hole.from, &bytes_);
    AppendLittle(hole.until, &bytes_);
    AppendLittle(hole.first_ms, &bytes_);
    AppendLittle(hole.last_ms, &bytes_);
    AppendLittle(hole.object_count, &bytes_);
    AppendSized(hole.first_object);
  }
  void End() { Start(TransferItem::kEnd); }

 private:
  static constexpr size_t kChunkCrcBytes = 4;
  static constexpr size_t kChunkBytes = 1 << 20;

  void Start(TransferItem item) {
    AppendLittle(static_cast<uint8_t>(item), &bytes_);
  }
  void AppendShard(const ShardKey& shard) {
    AppendLittle(shard.stream.value(), &bytes_);
    AppendLittle(shard.shard.value(), &bytes_);
  }
  void AppendSized(absl::string_view bytes) {
    AppendLittle(static_cast<uint32_t>(bytes.size()), &bytes_);
    bytes_.append(bytes.data(), bytes.size());
  }

  std::string bytes_;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_STATE_TRANSFER_CHUNK_H_
