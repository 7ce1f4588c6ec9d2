#include "storage/base/entry_payload.h"

#include <google/protobuf/arena.h>

#include <algorithm>
#include <functional>
#include <limits>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "proto/common/check.h"
#include "storage/base/fixed_ints.h"
#include "storage/base/status_macros.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

constexpr uint8_t kPayloadVersion = 1;
constexpr uint8_t kCompressedPayloadVersion = 2;
constexpr uint32_t kCompressedBit = 1U << 31;  // In a batch's record count.

void AppendHeader(PayloadKind kind, uint8_t version, uint32_t batch_count,
                  int64_t stamp_ms, std::string* out) {
  AppendLittle(static_cast<uint8_t>(kind), out);
  AppendLittle(version, out);
  AppendLittle(uint16_t{0}, out);
  AppendLittle(batch_count, out);
  AppendLittle(stamp_ms, out);
}

absl::Status MalformedPayload(absl::string_view what) {
  return absl::DataLossError(absl::StrCat("malformed entry payload: ", what));
}

// With many shards an entry has a stamp for nearly every record, and each would
// be four allocations of its own.
v1::EntryStamps& NewStamps(google::protobuf::Arena& arena) {
  return *v1::EntryStamps::default_instance().New(&arena);
}

// Two batches of one shard would get the same counters.
template <typename Batch, typename ShardOf>
bool ShardsAreDistinct(const std::vector<Batch>& batches, ShardOf shard_of) {
  // Proposers mostly sort, and then one pass of compares is enough.
  bool ascending = true;
  for (size_t i = 1; i < batches.size() && ascending; ++i) {
    ascending = std::invoke(shard_of, batches[i - 1]) <
                std::invoke(shard_of, batches[i]);
  }
  if (ascending) return true;
  absl::flat_hash_set<ShardKey> seen;
  seen.reserve(batches.size());
  for (const Batch& batch : batches) {
    if (!seen.insert(std::invoke(shard_of, batch)).second) return false;
  }
  return true;
}

absl::StatusOr<ShardBatch> TakeBatch(ByteCursor* cursor, uint8_t version) {
  uint32_t stream = 0;
  uint32_t shard = 0;
  uint32_t bytes = 0;
  ShardBatch batch;
  const bool whole =
      cursor->TakeLittle(&stream) && cursor->TakeLittle(&shard) &&
      cursor->TakeLittle(&batch.record_count) && cursor->TakeLittle(&bytes) &&
      cursor->TakeBytes(bytes, &batch.batch);
  if (!whole) return MalformedPayload("it ends in the middle of a batch");
  if (version == kCompressedPayloadVersion &&
      (batch.record_count & kCompressedBit) != 0) {
    batch.record_count -= kCompressedBit;
    batch.expanded_bytes = ExpandedBytes(batch.batch).value_or(0);
    if (!batch.is_compressed())
      return MalformedPayload("a compressed batch has an invalid header");
  }
  if (batch.record_count == 0 || batch.record_count > kEntryPositionsMax ||
      batch.record_count >
          std::max(bytes, batch.expanded_bytes) / kRecordHeaderBytes)
    return MalformedPayload("invalid record count");
  batch.shard = {StreamId(stream), ShardIndex(shard)};
  return batch;
}

absl::Status TakeStamps(ByteCursor* cursor, v1::EntryStamps* stamps) {
  uint32_t size = 0;
  absl::string_view bytes;
  if (!cursor->TakeLittle(&size) || !cursor->TakeBytes(size, &bytes))
    return MalformedPayload("it ends in the middle of its producer stamps");
  if (!stamps->ParseFromArray(bytes.data(), static_cast<int>(size)) ||
      stamps->stamps().empty())
    return MalformedPayload(
        "the producer stamps are empty or cannot be parsed");
  return absl::OkStatus();
}

absl::Status AddStamps(v1::EntryStamps* stamps,
                       std::vector<ShardBatch>* batches) {
  for (v1::BatchStamp& encoded : *stamps->mutable_stamps()) {
    if (encoded.batch() >= batches->size())
      return MalformedPayload("a producer stamp refers to a missing batch");
    ShardBatch& batch = (*batches)[encoded.batch()];
    const uint64_t end =
        batch.stamped.empty()
            ? 0
            : batch.stamped.back().first +
                  uint64_t{batch.stamped.back().stamp->numbers.size()};
    const uint64_t count = uint64_t{encoded.stamp().following_count()} +
                           encoded.stamp().numbers_size();
    if (encoded.stamp().numbers().empty() || encoded.first() < end ||
        encoded.first() + count > batch.record_count)
      return MalformedPayload(
          "a producer stamp refers to an invalid range of records");
    batch.stamped.push_back(
        {encoded.first(), std::make_shared<const ProducerStamp>(
                              DecodeStamp(encoded.mutable_stamp()))});
  }
  return absl::OkStatus();
}

// The pieces of one shard, which become one batch.
struct JoinedBatch {
  std::span<const ShardBatch> pieces;
  uint32_t record_count = 0;
  uint64_t bytes = 0;           // As it is written.
  std::string compressed = {};  // Empty: the pieces are written as they are.

  ShardKey shard() const { return pieces.front().shard; }
  bool is_compressed() const {
    return !compressed.empty() || pieces.front().is_compressed();
  }
};

std::vector<JoinedBatch> Join(std::span<const ShardBatch> pieces,
                              v1::EntryStamps* stamps) {
  std::vector<JoinedBatch> batches;
  batches.reserve(pieces.size());
  for (const ShardBatch& piece : pieces) {
    if (batches.empty() || batches.back().shard() != piece.shard) {
      batches.push_back({{&piece, size_t{0}}});
    } else {
      CHECK(!piece.is_compressed() && !batches.back().is_compressed(),
            "a compressed piece cannot be joined");
    }
    JoinedBatch& batch = batches.back();
    for (const StampedRecords& stamped : piece.stamped) {
      v1::BatchStamp& encoded = *stamps->add_stamps();
      encoded.set_batch(static_cast<uint32_t>(batches.size()) - 1);
      encoded.set_first(batch.record_count + stamped.first);
      EncodeStamp(*stamped.stamp, encoded.mutable_stamp());
    }
    batch.pieces = {batch.pieces.data(), batch.pieces.size() + 1};
    batch.record_count += piece.record_count;
    batch.bytes += piece.batch.size();
  }
  return batches;
}

void MaybeCompress(BatchCompressor* compressor, JoinedBatch* batch) {
  if (compressor == nullptr || batch->is_compressed() ||
      !compressor->Takes(batch->bytes))
    return;
  std::vector<absl::string_view> pieces;
  pieces.reserve(batch->pieces.size());
  for (const ShardBatch& piece : batch->pieces) {
    if (BeginsSealed(piece.batch)) return;
    pieces.push_back(piece.batch);
  }
  batch->compressed =
      compressor->Compress(batch->shard().stream.value(), pieces);
  if (batch->is_compressed()) batch->bytes = batch->compressed.size();
}

void AppendBatch(const JoinedBatch& batch, std::string* out) {
  CHECK(batch.record_count >= 1 && batch.record_count <= kEntryPositionsMax,
        "records of a shard in one entry");
  CHECK(batch.bytes <= std::numeric_limits<uint32_t>::max(), "batch too long");
  AppendLittle(batch.shard().stream.value(), out);
  AppendLittle(batch.shard().shard.value(), out);
  AppendLittle(
      batch.record_count | (batch.is_compressed() ? kCompressedBit : 0), out);
  AppendLittle(static_cast<uint32_t>(batch.bytes), out);
  if (!batch.compressed.empty()) {
    out->append(batch.compressed);
    return;
  }
  for (const ShardBatch& piece : batch.pieces)
    out->append(piece.batch.data(), piece.batch.size());
}

}  // namespace

absl::StatusOr<absl::string_view> ShardBatch::Records(
    std::string* buffer) const {
  if (!is_compressed()) return batch;
  RETURN_IF_ERROR(ExpandBatch(batch, buffer));
  return absl::string_view(*buffer);
}

std::string EncodeRecordsPayload(int64_t stamp_ms,
                                 std::span<const ShardBatch> pieces,
                                 BatchCompressor* compressor) {
  google::protobuf::Arena arena;
  v1::EntryStamps& stamps = NewStamps(arena);
  std::vector<JoinedBatch> batches = Join(pieces, &stamps);
  CHECK(ShardsAreDistinct(batches, &JoinedBatch::shard),
        "pieces of a shard stand apart");
  uint8_t version = kPayloadVersion;
  uint64_t total = kPayloadHeaderBytes;
  for (JoinedBatch& batch : batches) {
    MaybeCompress(compressor, &batch);
    if (batch.is_compressed()) version = kCompressedPayloadVersion;
    total += kShardBatchHeaderBytes + batch.bytes;
  }
  const bool is_stamped = !stamps.stamps().empty();
  const uint32_t stamp_bytes =
      is_stamped ? static_cast<uint32_t>(stamps.ByteSizeLong()) : 0;
  std::string out;
  out.reserve(total + sizeof(stamp_bytes) + stamp_bytes);
  AppendHeader(is_stamped ? PayloadKind::kStamped : PayloadKind::kRecords,
               version, static_cast<uint32_t>(batches.size()), stamp_ms, &out);
  if (is_stamped) {
    AppendLittle(stamp_bytes, &out);
    CHECK(stamps.AppendToString(&out));
  }
  for (const JoinedBatch& batch : batches) AppendBatch(batch, &out);
  return out;
}

std::string EncodeCommandPayload(int64_t stamp_ms, absl::string_view command) {
  std::string out;
  out.reserve(kPayloadHeaderBytes + command.size());
  AppendHeader(PayloadKind::kCommand, kPayloadVersion, 0, stamp_ms, &out);
  out.append(command.data(), command.size());
  return out;
}

absl::StatusOr<DecodedPayload> DecodePayload(absl::string_view payload) {
  ByteCursor cursor(payload);
  uint8_t kind = 0;
  uint8_t version = 0;
  uint16_t zero = 0;
  uint32_t batch_count = 0;
  DecodedPayload decoded;
  const bool whole = cursor.TakeLittle(&kind) && cursor.TakeLittle(&version) &&
                     cursor.TakeLittle(&zero) &&
                     cursor.TakeLittle(&batch_count) &&
                     cursor.TakeLittle(&decoded.stamp_ms);
  if (!whole) return MalformedPayload("it is shorter than its header");
  if (version < kPayloadVersion || version > kCompressedPayloadVersion ||
      zero != 0)
    return MalformedPayload(absl::StrCat("unknown version ", version));
  decoded.kind = static_cast<PayloadKind>(kind);
  if (decoded.kind == PayloadKind::kCommand) {
    if (batch_count != 0)
      return MalformedPayload("a command contains record batches");
    decoded.command = cursor.rest();
    return decoded;
  }
  google::protobuf::Arena arena;
  v1::EntryStamps& stamps = NewStamps(arena);
  if (decoded.kind == PayloadKind::kStamped) {
    RETURN_IF_ERROR(TakeStamps(&cursor, &stamps));
    decoded.kind = PayloadKind::kRecords;
  }
  if (decoded.kind != PayloadKind::kRecords)
    return MalformedPayload(absl::StrCat("unknown kind ", kind));
  // Bounds the reservation by what the bytes can hold.
  if (batch_count > cursor.rest().size() / kShardBatchHeaderBytes)
    return MalformedPayload("the batch count exceeds the payload's size");
  decoded.batches.reserve(batch_count);
  for (uint32_t i = 0; i < batch_count; ++i) {
    ASSIGN_OR_RETURN(ShardBatch batch, TakeBatch(&cursor, version));
    decoded.batches.push_back(std::move(batch));
  }
  RETURN_IF_ERROR(AddStamps(&stamps, &decoded.batches));
  if (!cursor.empty())
    return MalformedPayload("unexpected bytes after the last batch");
  if (!ShardsAreDistinct(decoded.batches, &ShardBatch::shard))
    return MalformedPayload("a shard appears twice");
  return decoded;
}

}  // namespace trireme
