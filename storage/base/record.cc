#include "storage/base/record.h"

#include <limits>
#include <utility>

#include "proto/common/check.h"
#include "proto/common/records/batch_compression.h"
#include "storage/base/fixed_ints.h"

namespace trireme {
namespace {

// Later versions may know more; what we do not know we must not serve.
constexpr uint16_t kSealedFlag = 1;
constexpr uint16_t kSameBundleFlag = 2;
constexpr uint16_t kNewBundleFlag = 3;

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

size_t ContentBytes(absl::string_view batch) {
  size_t bytes = 0;
  RecordBatchReader reader(batch);
  for (RecordView record; reader.Next(&record);) bytes += ContentBytes(record);
  return bytes;
}

bool BeginsSealed(absl::string_view batch) {
  return batch.size() >= kRecordHeaderBytes &&
         batch[offsetof(RecordPrefix, form)] != 0;
}

size_t UnbundledBytes(absl::string_view batch) {
  if (!BeginsSealed(batch)) return batch.size();
  size_t bytes = 0;
  RecordBatchReader reader(batch);
  for (RecordView record; reader.Next(&record);) {
    bytes += kRecordHeaderBytes + ContentBytes(record) +
             (record.is_sealed ? kSealBytes : 0);
    const RecordTotals others = reader.SkipRestOfBundle();
    bytes +=
        others.count * (kRecordHeaderBytes + kSealBytes) + others.content_bytes;
  }
  return std::max(bytes, batch.size());
}

std::optional<uint32_t> KeyNumberOf(const RecordView& sealed) {
  ByteCursor cursor(sealed.data);
  uint32_t number = 0;
  if (!sealed.is_sealed || !cursor.TakeLittle(&number)) return std::nullopt;
  return number;
}

void AppendRecord(const RecordView& record, std::string* batch) {
  CHECK(!record.member.has_value(), "a record needs its bundle");
  if (!record.is_sealed) {
    return AppendPlainRecord(
        {record.partition_key, record.data, record.headers}, batch);
  }
  AppendHeader(record.partition_key.size(), kSealedFlag, record.data.size(),
               batch);
  batch->append(record.partition_key.data(), record.partition_key.size());
  batch->append(record.data.data(), record.data.size());
}

char* AppendSealedRecord(const RecordView& record, std::string* batch) {
  CHECK(record.headers.empty(), "a record with headers needs a bundle");
  const size_t bytes =
      record.partition_key.size() + record.data.size() + kSealBytes;
  AppendHeader(0, kSealedFlag, bytes, batch);
  batch->resize(batch->size() + bytes);
  return batch->data() + batch->size() - bytes;
}

void RecordBatchWriter::Append(const RecordView& record) {
  if (!record.member.has_value()) {
    bundle_ = nullptr;
    return AppendRecord(record, batch_);
  }
  const bool is_new =
      std::exchange(bundle_, record.data.data()) != record.data.data();
  AppendHeader(record.member->position,
               is_new ? kNewBundleFlag : kSameBundleFlag,
               record.member->content_bytes, batch_);
  if (!is_new) return;
  AppendLittle(static_cast<uint32_t>(record.data.size()), batch_);
  batch_->append(record.data.data(), record.data.size());
}

bool RecordBatchReader::Next(RecordView* record) {
  if (rest_.empty()) return false;
  if (Take(record)) return true;
  status_ = absl::DataLossError("malformed record in a batch");
  rest_ = {};
  return false;
}

RecordTotals RecordBatchReader::SkipRestOfBundle() {
  RecordTotals totals;
  if (bundle_.empty()) return totals;
  absl::string_view rest = rest_;
  for (; rest.size() >= kRecordHeaderBytes;
       rest.remove_prefix(kRecordHeaderBytes)) {
    const auto bytes = LoadLittle<uint32_t>(rest.data() + 4);
    if (LoadLittle<uint16_t>(rest.data() + 2) != kSameBundleFlag ||
        bytes > kExpandedBatchBytesMax)
      break;
    ++totals.count;
    totals.content_bytes += bytes;
  }
  rest_ = rest;
  return totals;
}

bool RecordBatchReader::Take(RecordView* record) {
  if (PlainRecord plain; TakePlainRecord(&rest_, &plain)) {
    bundle_ = {};
    *record = ViewOf(plain);
    return true;
  }
  ByteCursor cursor(rest_);
  uint16_t key_bytes_or_position = 0;
  uint16_t flags = 0;
  uint32_t bytes = 0;
  if (!cursor.TakeLittle(&key_bytes_or_position) ||
      !cursor.TakeLittle(&flags) || flags < kSealedFlag ||
      flags > kNewBundleFlag || !cursor.TakeLittle(&bytes))
    return false;
  *record = {{}, {}, /*is_sealed=*/true};
  if (flags == kSealedFlag) {
    bundle_ = {};
    if (!cursor.TakeBytes(key_bytes_or_position, &record->partition_key) ||
        !cursor.TakeBytes(bytes, &record->data))
      return false;
  } else {
    uint32_t size = 0;
    if (flags == kNewBundleFlag &&
        !(cursor.TakeLittle(&size) && cursor.TakeBytes(size, &bundle_)))
      return false;
    if (bundle_.empty() || bytes > kExpandedBatchBytesMax) return false;
    record->data = bundle_;
    record->member = BundleMember{key_bytes_or_position, bytes};
  }
  rest_ = cursor.rest();
  return true;
}

}  // namespace trireme
