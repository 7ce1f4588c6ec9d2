// What a replication group's entries hold (docs/internals/storage-format.md,
// "Entry payload"): either records of many shards, with the stamps of their
// producers if any have some, or one command.
//
//   payload  = kind u8 | version u8 | zero u16 | batch_count u32 |
//              stamp_ms i64 | body
//   records:   body = (stream u32 | shard u32 | record_count u32 | bytes u32 |
//                      batch)*                  one batch a shard
//   stamped:   body = bytes u32 | a serialized trireme.v1.EntryStamps |
//                     the body of records
//   command:   body = a serialized trireme.v1.Command
// The version is 2 if any batch is compressed, and otherwise 1. The top bit of
// record_count marks a compressed batch (batch_compression.h).
// Integers are little-endian. `stamp_ms` is the leader's wall clock in Unix
// milliseconds, never less than the group's previous one
// (docs/internals/architecture.md#time): the arrival time of the records.
#ifndef TRIREME_STORAGE_BASE_ENTRY_PAYLOAD_H_
#define TRIREME_STORAGE_BASE_ENTRY_PAYLOAD_H_

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "proto/common/records/batch_compression.h"
#include "storage/base/ids.h"
#include "storage/base/producer_stamp.h"
#include "storage/base/record.h"

namespace trireme {

// Written to disk; never renumber.
enum class PayloadKind : uint8_t { kRecords = 1, kCommand = 2, kStamped = 3 };

inline constexpr size_t kPayloadHeaderBytes = 16;
inline constexpr size_t kShardBatchHeaderBytes = 16;

// One shard's records in an entry, inside somebody else's bytes. Record i of
// it has the counter MakeCounter(entry index, i).
struct ShardBatch {
  ShardKey shard;
  uint32_t record_count = 0;
  absl::string_view batch;  // May be compressed; see Records().
  std::vector<StampedRecords> stamped = {};  // By first record; none overlap.
  uint32_t expanded_bytes = 0;               // 0: `batch` is not compressed.

  bool is_compressed() const { return expanded_bytes > 0; }
  // The size of the encoded records, without compression.
  size_t record_bytes() const {
    return is_compressed() ? expanded_bytes : UnbundledBytes(batch);
  }
  // The encoded records. They are in `buffer` if the batch is compressed.
  // Errors: DataLoss.
  absl::StatusOr<absl::string_view> Records(std::string* buffer) const;
};

// A records payload. Each piece of `pieces` is a part of a shard's batch;
// pieces of one shard must stand side by side and become one batch. A
// compressed piece must be the only one of its shard.
std::string EncodeRecordsPayload(int64_t stamp_ms,
                                 std::span<const ShardBatch> pieces,
                                 BatchCompressor* compressor = nullptr);
std::string EncodeCommandPayload(int64_t stamp_ms, absl::string_view command);

struct DecodedPayload {
  PayloadKind kind = PayloadKind::kRecords;  // Or kCommand.
  int64_t stamp_ms = 0;
  std::vector<ShardBatch> batches;  // kRecords. Record lengths not yet checked.
  absl::string_view command;        // kCommand.
};

// Views into `payload`. DataLoss when it is malformed.
absl::StatusOr<DecodedPayload> DecodePayload(absl::string_view payload);

}  // namespace trireme

#endif  // TRIREME_STORAGE_BASE_ENTRY_PAYLOAD_H_
