// Records as Trireme stores them: encoded once where they enter, the same
// bytes in the entry, in every node's shard log and in the tail buffer
// (docs/internals/storage-format.md, "Record batch").
//
//   batch  = record*
//   record = key_bytes u16 | flags u16 | data_bytes u32 | key | data
// Of a sealed record (flag 1) the data is a cipher, and the key is in it; who
// puts and who reads have the keys (server/base/encryption), nobody in between.
// Integers are little-endian. A batch does not know its shard, its sequence
// numbers or its arrival time: the entry or block around it does.
#ifndef TRIREME_STORAGE_BASE_RECORD_H_
#define TRIREME_STORAGE_BASE_RECORD_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace trireme {

// One record inside somebody else's bytes.
struct RecordView {
  // 1..256 characters, at most 1,024 bytes. Empty: none was given.
  absl::string_view partition_key;
  absl::string_view data;  // 0..10 MiB.
  bool is_sealed = false;
};

inline constexpr size_t kRecordHeaderBytes = 8;
// What sealing adds to the bytes of key and data.
inline constexpr size_t kSealBytes = 34;

// Bytes the record takes in a batch.
inline size_t EncodedRecordBytes(const RecordView& record) {
  return kRecordHeaderBytes + record.partition_key.size() + record.data.size();
}

// Key and data as they were put: what limits count.
inline size_t ContentBytes(const RecordView& record) {
  const size_t bytes = record.partition_key.size() + record.data.size();
  return record.is_sealed ? bytes - std::min(bytes, kSealBytes) : bytes;
}

// The same of a whole batch, whose records are all sealed, or none is.
size_t ContentBytes(absl::string_view batch, uint32_t record_count);

// The number of the data key that opens a sealed record; nothing: it is
// corrupt.
std::optional<uint32_t> KeyNumberOf(const RecordView& sealed);

// Appends one record to `batch`. CHECKs that the key fits its length field.
void AppendRecord(const RecordView& record, std::string* batch);
// Appends room for the record in sealed form. What is returned is to be filled,
// with kSealBytes more than the record's key and data have.
char* AppendSealedRecord(const RecordView& record, std::string* batch);

// Reads a batch from front to back. The bytes must outlive the reader.
class RecordBatchReader {
 public:
  explicit RecordBatchReader(absl::string_view batch) : rest_(batch) {}

  // False at the end or at the first malformed record; status() tells which.
  bool Next(RecordView* record);
  // DataLoss when the batch ends in the middle of a record.
  const absl::Status& status() const { return status_; }

 private:
  absl::string_view rest_;
  absl::Status status_;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_BASE_RECORD_H_
