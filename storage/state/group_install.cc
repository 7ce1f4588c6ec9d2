#include "storage/state/group_install.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "storage/base/crc32c.h"
#include "storage/base/sequence_number.h"
#include "storage/base/status_macros.h"
#include "storage/catalog/catalog_tables.h"
#include "storage/consumer_groups/consumer_group_rows.h"
#include "storage/state/transfer_chunk.h"
#include "storage/tables/table_rows.h"

namespace trireme {
namespace {

absl::Status MalformedTransfer(absl::string_view what) {
  return absl::DataLossError(absl::StrCat("malformed snapshot chunk: ", what));
}

bool TakeSized(ByteCursor* cursor, absl::string_view* bytes) {
  uint32_t size = 0;
  return cursor->TakeLittle(&size) && cursor->TakeBytes(size, bytes);
}

bool TakeShard(ByteCursor* cursor, ShardKey* shard) {
  uint32_t stream = 0;
  uint32_t index = 0;
  if (!cursor->TakeLittle(&stream) || !cursor->TakeLittle(&index)) return false;
  *shard = {StreamId(stream), ShardIndex(index)};
  return true;
}

}  // namespace

std::string EncodeHeld(std::span<const ShardChange> shards) {
  std::string held;
  AppendLittle(kTransferVersion, &held);
  for (const ShardChange& shard : shards) {
    if (shard.record.dropped) continue;
    AppendLittle(shard.shard.stream.value(), &held);
    AppendLittle(shard.shard.shard.value(), &held);
    AppendLittle(shard.record.next, &held);
  }
  return held;
}

absl::StatusOr<HeldShards> DecodeHeld(absl::string_view held) {
  HeldShards shards;
  if (held.empty()) return shards;  // Nothing is held.
  ByteCursor cursor(held);
  uint8_t version = 0;
  if (!cursor.TakeLittle(&version) || version != kTransferVersion)
    return MalformedTransfer(
        "the list of existing records has an unknown version");
  while (!cursor.empty()) {
    ShardKey shard;
    Counter next = 0;
    if (!TakeShard(&cursor, &shard) || !cursor.TakeLittle(&next))
      return MalformedTransfer("the list of existing records is truncated");
    shards[shard] = next;
  }
  return shards;
}

namespace {

std::string WithEntry(absl::string_view held, const ShardChange& entry) {
  std::string extended = EncodeHeld({&entry, 1});
  if (!held.empty())
    extended.replace(0, sizeof(kTransferVersion), held.data(), held.size());
  return extended;
}

}  // namespace

std::string WithExactLinks(absl::string_view held) {
  return WithEntry(held, {kHeldExactLinks});
}

std::string AcceptingHoles(absl::string_view held, Counter until) {
  return WithEntry(held, {kHeldAcceptsHoles, {.next = until}});
}

absl::Status GroupInstall::Add(GroupId group, absl::string_view chunk,
                               std::vector<BlockView>* blocks) {
  ByteCursor cursor(chunk);
  uint32_t crc = 0;
  uint8_t version = 0;
  uint32_t chunk_group = 0;
  if (!cursor.TakeLittle(&crc) || crc != Crc32c(cursor.rest()))
    return MalformedTransfer("checksum mismatch");
  if (!cursor.TakeLittle(&version) || version != kTransferVersion)
    return MalformedTransfer("unknown version");
  if (!cursor.TakeLittle(&chunk_group) || chunk_group != group.value())
    return MalformedTransfer("it belongs to another group");
  tier_objects_.clear();
  for (bool is_first = true; !cursor.empty(); is_first = false)
    RETURN_IF_ERROR(AddItem(group, is_first, &cursor, blocks));
  return absl::OkStatus();
}

absl::Status GroupInstall::AddItem(GroupId group, bool is_first,
                                   ByteCursor* chunk,
                                   std::vector<BlockView>* blocks) {
  uint8_t item = 0;
  chunk->TakeLittle(&item);
  if (static_cast<TransferItem>(item) == TransferItem::kBegin && is_first)
    return Begin(chunk);
  const bool is_hole = static_cast<TransferItem>(item) == TransferItem::kHole;
  if (!begun_ || complete_ != is_hole)
    return MalformedTransfer("it is out of order");
  switch (static_cast<TransferItem>(item)) {
    case TransferItem::kShard:
      return AddShard(chunk);
    case TransferItem::kBlock:
      return AddBlock(group, chunk, blocks);
    case TransferItem::kStream:
      return AddStream(chunk);
    case TransferItem::kNextStreamId:
      if (!chunk->TakeLittle(&next_stream_id_))
        return MalformedTransfer("it is truncated");
      return absl::OkStatus();
    case TransferItem::kClaims:
      return AddClaims(chunk);
    case TransferItem::kProducer:
      return AddProducer(chunk);
    case TransferItem::kAccount:
      return AddAccount(chunk);
    case TransferItem::kConsumerGroup:
      return AddConsumerGroup(chunk);
    case TransferItem::kItemTable:
      return AddItemTable(chunk);
    case TransferItem::kTierObject:
      return AddTierObject(group, chunk);
    case TransferItem::kHole:
      return AddHole(chunk);
    case TransferItem::kEnd:
      complete_ = true;
      return absl::OkStatus();
    case TransferItem::kBegin:
      return MalformedTransfer("a second snapshot begins inside it");
  }
  return MalformedTransfer(absl::StrCat("unknown item ", item));
}

absl::Status GroupInstall::Begin(ByteCursor* chunk) {
  *this = GroupInstall();
  begun_ = true;
  if (!chunk->TakeLittle(&position_.index) ||
      !chunk->TakeLittle(&position_.term) ||
      !chunk->TakeLittle(&position_.stamp_ms))
    return MalformedTransfer("it is truncated");
  return absl::OkStatus();
}

absl::Status GroupInstall::AddShard(ByteCursor* chunk) {
  ShardKey shard;
  absl::string_view row;
  if (!TakeShard(chunk, &shard) || !TakeSized(chunk, &row))
    return MalformedTransfer("it is truncated");
  ASSIGN_OR_RETURN(ShardRecord record, DecodeShardRecord(row));
  shards_.push_back({shard, record});
  return absl::OkStatus();
}

absl::Status GroupInstall::AddBlock(GroupId group, ByteCursor* chunk,
                                    std::vector<BlockView>* blocks) {
  BlockId id;
  id.group = group;
  absl::string_view value;
  if (!TakeShard(chunk, &id.shard) || !chunk->TakeLittle(&id.first) ||
      !TakeSized(chunk, &value))
    return MalformedTransfer("it is truncated");
  ASSIGN_OR_RETURN(BlockView block, VerifyBlock(BlockKey(id).view(), value));
  if (CounterIndex(id.first) > position_.index && !RecordOf(id.shard).imported)
    return MalformedTransfer("a block beyond the source's position");
  blocks->push_back(block);
  return absl::OkStatus();
}

ShardRecord GroupInstall::RecordOf(ShardKey shard) const {
  const auto found = std::lower_bound(
      shards_.begin(), shards_.end(), shard,
      [](const ShardChange& a, const ShardKey& b) { return a.shard < b; });
  if (found == shards_.end() || found->shard != shard) return ShardRecord();
  return found->record;
}

absl::Status GroupInstall::AddClaims(ByteCursor* chunk) {
  absl::string_view row;
  if (!TakeSized(chunk, &row)) return MalformedTransfer("it is truncated");
  ASSIGN_OR_RETURN(claims_, DecodeClaims(row));
  return absl::OkStatus();
}

absl::Status GroupInstall::AddProducer(ByteCursor* chunk) {
  ShardKey shard;
  ProducerRowId id;
  absl::string_view bytes;
  if (!TakeShard(chunk, &shard) || !chunk->TakeLittle(&id.index) ||
      !chunk->TakeLittle(&id.ordinal) || !TakeSized(chunk, &bytes))
    return MalformedTransfer("it is truncated");
  ASSIGN_OR_RETURN(ProducerRow row, DecodeProducerRow(bytes));
  // They are built from in this order.
  if (!producers_.empty() &&
      std::tie(producers_.back().shard, producers_.back().id) >=
          std::tie(shard, id))
    return MalformedTransfer("producers are out of order");
  producers_.push_back({shard, id, std::move(row)});
  return absl::OkStatus();
}

absl::Status GroupInstall::AddStream(ByteCursor* chunk) {
  absl::string_view row;
  if (!TakeSized(chunk, &row)) return MalformedTransfer("it is truncated");
  ASSIGN_OR_RETURN(std::shared_ptr<const Stream> stream, DecodeStream(row));
  streams_.push_back(std::move(stream));
  return absl::OkStatus();
}

absl::Status GroupInstall::AddAccount(ByteCursor* chunk) {
  absl::string_view row;
  if (!TakeSized(chunk, &row)) return MalformedTransfer("it is truncated");
  ASSIGN_OR_RETURN(account_, DecodeAccount(row));
  return absl::OkStatus();
}

absl::Status GroupInstall::AddConsumerGroup(ByteCursor* chunk) {
  absl::string_view key;
  absl::string_view row;
  if (!TakeSized(chunk, &key) || !TakeSized(chunk, &row))
    return MalformedTransfer("it is truncated");
  return AddConsumerGroupRow(key, row, &groups_);
}

absl::Status GroupInstall::AddTierObject(GroupId group, ByteCursor* chunk) {
  absl::string_view row;
  if (!TakeSized(chunk, &row)) return MalformedTransfer("it is truncated");
  ASSIGN_OR_RETURN(TierObject object, TierObject::Decode(group, row));
  tier_objects_.push_back(std::move(object));
  return absl::OkStatus();
}

absl::Status GroupInstall::AddHole(ByteCursor* chunk) {
  LogHole hole;
  absl::string_view object;
  if (!TakeShard(chunk, &hole.log) || !chunk->TakeLittle(&hole.from) ||
      !chunk->TakeLittle(&hole.until) || !chunk->TakeLittle(&hole.first_ms) ||
      !chunk->TakeLittle(&hole.last_ms) ||
      !chunk->TakeLittle(&hole.object_count) || !TakeSized(chunk, &object))
    return MalformedTransfer("it is truncated");
  if (hole.from >= hole.until || hole.until > kCounterMax)
    return MalformedTransfer("a hole has invalid counters");
  hole.first_object = std::string(object);
  holes_.push_back(std::move(hole));
  return absl::OkStatus();
}

Counter GroupInstall::LostUntil(ShardKey log) const {
  Counter until = RecordOf(log).lost_until;
  for (const LogHole& hole : holes_) {
    if (hole.log == log) until = std::max(until, hole.until);
  }
  return until;
}

absl::Status GroupInstall::AddItemTable(ByteCursor* chunk) {
  absl::string_view key;
  absl::string_view row;
  if (!TakeSized(chunk, &key) || !TakeSized(chunk, &row))
    return MalformedTransfer("it is truncated");
  return AddTableRow(key, row, &tables_);
}

}  // namespace trireme
