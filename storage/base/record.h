// Records as Trireme stores them: encoded once where they enter, the same
// bytes in the entry, in every node's shard log and in the tail buffer
// (docs/internals/storage-format.md, "Record batch").
//
//   batch  = record*
//   record = a plain record (proto/common/records/plain_record.h)
//          | key_bytes u16 | flags u16 | data_bytes u32 | key | data
//          | position u16 | flags u16 | content_bytes u32 | [size u32 | bundle]
// The data of a sealed record (flag 1) is a ciphertext that includes its key.
// The third form (flags 2 and 3) is a sealed record in a bundle, which is one
// ciphertext of several records. With flag 3 the bundle follows, and with flag
// 2 it is that of the previous record. Only puts and reads have the keys
// (server/base/encryption).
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
#include "proto/common/records/plain_record.h"

namespace trireme {

struct BundleMember {
  uint16_t position = 0;       // Among the records in the bundle.
  uint32_t content_bytes = 0;  // Of the record's key, data and headers.
};

// One record inside somebody else's bytes.
struct RecordView {
  // 1..256 characters, at most 1,024 bytes. Empty: none was given.
  absl::string_view partition_key;
  absl::string_view data;  // 0..10 MiB.
  bool is_sealed = false;
  // With this, the record is sealed and `data` is its whole bundle.
  std::optional<BundleMember> member = std::nullopt;
  // Encoded (proto/common/records/record_headers.h). A sealed record has none.
  absl::string_view headers = {};
};

inline RecordView ViewOf(const PlainRecord& record) {
  return {record.partition_key, record.data, false, std::nullopt,
          record.headers};
}

inline constexpr size_t kRecordHeaderBytes = sizeof(RecordPrefix);
// What sealing adds to the bytes of key and data.
inline constexpr size_t kSealBytes = 34;

// Bytes the record takes in a batch, unless it is in a bundle.
inline size_t EncodedRecordBytes(const RecordView& record) {
  return kRecordHeaderBytes + record.partition_key.size() + record.data.size() +
         record.headers.size();
}

// Key, data and headers as they were put: what limits count.
inline size_t ContentBytes(const RecordView& record) {
  if (record.member.has_value()) return record.member->content_bytes;
  const size_t bytes = EncodedRecordBytes(record) - kRecordHeaderBytes;
  return record.is_sealed ? bytes - std::min(bytes, kSealBytes) : bytes;
}

// The same of a whole batch.
size_t ContentBytes(absl::string_view batch);

// Whether the first record is sealed.
bool BeginsSealed(absl::string_view batch);
// The size of a batch that begins sealed if each record were sealed by itself,
// which does not depend on how well bundles compress. It is at least the real
// size, because a bundle can hold records that are not listed.
size_t UnbundledBytes(absl::string_view batch);

// The number of the data key that opens a sealed record; nothing: it is
// corrupt.
std::optional<uint32_t> KeyNumberOf(const RecordView& sealed);

// Appends a record that is in no bundle. CHECKs that the key fits its length
// field.
void AppendRecord(const RecordView& record, std::string* batch);
// Appends room for the record in sealed form. What is returned is to be filled,
// with kSealBytes more than the record's key and data have.
char* AppendSealedRecord(const RecordView& record, std::string* batch);

// Appends records of any form to a batch, and a bundle only once for the
// neighbors that share it. The records' bytes must outlive the writer.
class RecordBatchWriter {
 public:
  explicit RecordBatchWriter(std::string* batch) : batch_(batch) {}

  void Append(const RecordView& record);

 private:
  std::string* const batch_;
  const char* bundle_ = nullptr;  // Of the previous record.
};

struct RecordTotals {
  uint32_t count = 0;
  size_t content_bytes = 0;
};

// Reads a batch from front to back. The bytes must outlive the reader.
class RecordBatchReader {
 public:
  explicit RecordBatchReader(absl::string_view batch) : rest_(batch) {}

  // False at the end or at the first malformed record; status() tells which.
  bool Next(RecordView* record);
  // Passes the records that share the bundle of the last one. That is much
  // faster than reading them.
  RecordTotals SkipRestOfBundle();
  // DataLoss when the batch ends in the middle of a record.
  const absl::Status& status() const { return status_; }
  // The bytes after the records that have been read.
  absl::string_view rest() const { return rest_; }

 private:
  bool Take(RecordView* record);

  absl::string_view rest_;
  absl::string_view bundle_;  // Of the previous record, if it has one.
  absl::Status status_;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_BASE_RECORD_H_
