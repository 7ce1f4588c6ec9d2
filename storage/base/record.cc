#include "storage/base/record.h"

#include <limits>

#include "proto/common/check.h"
#include "storage/base/fixed_ints.h"

namespace trireme {
namespace {

// Later versions may know more; what we do not know we must not serve.
constexpr uint16_t kSealedFlag = 1;

void AppendHeader(size_t key_bytes, uint16_t flags, size_t data_bytes,
                  std::string* batch) {
  CHECK(key_bytes <= std::numeric_limits<uint16_t>::max(),
        "partition key too long");
  CHECK(data_bytes <= std::numeric_limits<uint32_t>::max(), "record too long");
  char header[kRecordHeaderBytes];
  StoreLittle(static_cast<uint16_t>(key_bytes), header);
  StoreLittle(flags, header + 2);
  StoreLittle(static_cast<uint32_t>(data_bytes), header + 4);
  batch->append(header, sizeof(header));
}

}  // namespace

size_t ContentBytes(absl::string_view batch, uint32_t record_count) {
  RecordView first;
  RecordBatchReader(batch).Next(&first);
  const size_t overhead =
      kRecordHeaderBytes + (first.is_sealed ? kSealBytes : 0);
  return batch.size() - std::min(batch.size(), overhead * record_count);
}

std::optional<uint32_t> KeyNumberOf(const RecordView& sealed) {
  ByteCursor cursor(sealed.data);
  uint32_t number = 0;
  if (!sealed.is_sealed || !cursor.TakeLittle(&number)) return std::nullopt;
  return number;
}

void AppendRecord(const RecordView& record, std::string* batch) {
  AppendHeader(record.partition_key.size(), record.is_sealed ? kSealedFlag : 0,
               record.data.size(), batch);
  batch->append(record.partition_key.data(), record.partition_key.size());
  batch->append(record.data.data(), record.data.size());
}

char* AppendSealedRecord(const RecordView& record, std::string* batch) {
  const size_t bytes =
      record.partition_key.size() + record.data.size() + kSealBytes;
  AppendHeader(0, kSealedFlag, bytes, batch);
  batch->resize(batch->size() + bytes);
  return batch->data() + batch->size() - bytes;
}

bool RecordBatchReader::Next(RecordView* record) {
  if (rest_.empty()) return false;
  ByteCursor cursor(rest_);
  uint16_t key_bytes = 0;
  uint16_t flags = 0;
  uint32_t data_bytes = 0;
  const bool whole = cursor.TakeLittle(&key_bytes) &&
                     cursor.TakeLittle(&flags) && flags <= kSealedFlag &&
                     cursor.TakeLittle(&data_bytes) &&
                     cursor.TakeBytes(key_bytes, &record->partition_key) &&
                     cursor.TakeBytes(data_bytes, &record->data);
  if (!whole) {
    status_ = absl::DataLossError("malformed record in a batch");
    rest_ = {};
    return false;
  }
  record->is_sealed = flags == kSealedFlag;
  rest_ = cursor.rest();
  return true;
}

}  // namespace trireme
