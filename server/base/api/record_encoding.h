// Records in the forms clients get them: the wire bytes of `records` or of
// `blocks` (proto/trireme/v1/records.proto), made once from a batch and
// shared by everyone who reads it. Written by hand because the batch already
// holds the bytes: a message object a record would copy each of them twice.
#ifndef TRIREME_SERVER_BASE_API_RECORD_ENCODING_H_
#define TRIREME_SERVER_BASE_API_RECORD_ENCODING_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/base/ids.h"
#include "storage/store/block.h"

namespace trireme {

class DataKeys;

// What a batch does not know of itself.
struct BatchOrigin {
  ShardIndex shard;
  uint64_t shard_created_s = 0;  // Unix seconds.
  Counter first = 0;             // Of the batch's first record.
  int64_t arrival_ms = 0;        // Unix milliseconds; of all its records.
  StreamId stream;
};

enum class ReadForm { kRecords, kBlocks };

// The form kRecords of a batch that is not compressed. `keys` open encrypted
// records; null: there are none. Errors: those of RecordDecryptor::Open, and
// DataLoss when the batch is malformed.
absl::StatusOr<std::string> EncodeRecords(const BatchOrigin& origin,
                                          absl::string_view batch,
                                          const DataKeys* keys = nullptr);

// A record of an encoded batch, for front ends whose wire is another.
struct EncodedRecord {
  absl::string_view sequence_number;
  int64_t arrival_ms = 0;
  absl::string_view partition_key;  // Empty: none.
  absl::string_view data;
  absl::string_view header_fields = {};  // Empty: it has no headers.

  // Encoded as in proto/common/records/record_headers.h.
  std::string Headers() const;
};
// The record at the front of `encoded`, which has the form kRecords and goes on
// after it. The views are of `encoded`'s bytes.
EncodedRecord TakeRecord(absl::string_view* encoded);

// Part of an encoded batch, on a record's border at both ends.
struct EncodedSpan {
  std::shared_ptr<const std::string> owner;
  absl::string_view bytes;
  uint32_t record_count = 0;
  Counter next = 0;        // The position after its last record.
  int64_t arrival_ms = 0;  // Of all its records.
};

// Consecutive records of one shard, ready to be sent.
struct RecordRun {
  std::vector<EncodedSpan> spans;
  uint32_t record_count = 0;
  size_t bytes = 0;             // Without compression.
  Counter next = 0;             // The position after the last record.
  int64_t last_arrival_ms = 0;  // Of the last record, if any.
  ReadForm form = ReadForm::kRecords;
  size_t content_bytes = 0;  // Only of kBlocks; see CountedBytes.
};

// What limits count of a run: about the bytes of its keys, data and headers.
uint64_t CountedBytes(const RecordRun& run);

// How much of a run to take.
struct RunLimits {
  uint32_t records_max = 0;
  size_t bytes_max = 0;  // At least one record is taken whatever its size.
  // The run may have the form kBlocks. To make that likely for the next run, it
  // ends before a block that does not fit whole, unless that is its first.
  bool accepts_blocks = false;
};

// An encoded batch and which counters it holds.
struct EncodedBatch {
  std::shared_ptr<const std::string> bytes;
  Counter first = 0;
  uint32_t record_count = 0;
  int64_t arrival_ms = 0;
  ReadForm form = ReadForm::kRecords;
  // These two are set only for kBlocks.
  size_t expanded_bytes = 0;
  size_t content_bytes = 0;
};

// The form in which `run` takes the block whose first counter in its shard is
// `first`. Nothing: the run ends before it.
std::optional<ReadForm> FormOfNext(const RecordRun& run,
                                   const RunLimits& limits, Counter first,
                                   const StoredBlock& block);

// Errors: those of EncodeRecords.
absl::StatusOr<EncodedBatch> EncodeForReaders(ReadForm form,
                                              const BatchOrigin& origin,
                                              const StoredBlock& block,
                                              const DataKeys* keys);

// Appends the records of `batch` at or beyond `run->next` to `run`, in so far
// as the limits allow. False when the limits ended the run. The batch has the
// form that FormOfNext has returned.
bool AppendToRun(const EncodedBatch& batch, const RunLimits& limits,
                 RecordRun* run);

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_API_RECORD_ENCODING_H_
