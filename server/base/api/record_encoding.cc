#include "server/base/api/record_encoding.h"

#include <array>
#include <utility>

#include "absl/strings/str_cat.h"
#include "proto/common/check.h"
#include "server/base/encryption/record_encryption.h"
#include "storage/base/errors.h"
#include "storage/base/record.h"
#include "storage/base/sequence_number.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

// Tags of length-delimited fields: field << 3 | 2.
constexpr char kRecordsTag = 1 << 3 | 2;         // Of the event or response.
constexpr char kSequenceNumberTag = 1 << 3 | 2;  // Of a Record.
constexpr char kArrivalTag = 2 << 3 | 2;
constexpr char kPartitionKeyTag = 3 << 3 | 2;
constexpr char kDataTag = 4 << 3 | 2;
// google.protobuf.Timestamp's; varints.
constexpr char kSecondsTag = 1 << 3;
constexpr char kNanosTag = 2 << 3;

// Room for tags, lengths, sequence number and arrival time of one record.
constexpr size_t kOverheadBytes = 112;
// What a record of today takes of these, give or take a few bytes.
constexpr uint64_t kFramingBytes = 80;

size_t VarintBytes(uint64_t value) {
  size_t bytes = 1;
  while (value >= 0x80) {
    value >>= 7;
    ++bytes;
  }
  return bytes;
}

// The short fields of a record. Appending each to a string would take longer
// than copying its data.
class ShortFields {
 public:
  void AddNumber(char tag, uint64_t value) {
    bytes_[size_++] = tag;
    for (; value >= 0x80; value >>= 7)
      bytes_[size_++] = static_cast<char>(value | 0x80);
    bytes_[size_++] = static_cast<char>(value);
  }
  void Add(absl::string_view bytes) {
    CHECK(bytes.size() <= bytes_.size() - size_, "a field is too long");
    size_ += bytes.copy(bytes_.data() + size_, bytes.size());
  }
  void AddField(char tag, absl::string_view bytes) {
    AddNumber(tag, bytes.size());
    Add(bytes);
  }
  absl::string_view view() const { return {bytes_.data(), size_}; }
  // Leaves nothing here.
  void MoveTo(std::string* out) {
    out->append(bytes_.data(), std::exchange(size_, 0));
  }

 private:
  std::array<char, kOverheadBytes> bytes_ = {};
  size_t size_ = 0;
};

size_t FieldBytes(absl::string_view bytes) {
  return 1 + VarintBytes(bytes.size()) + bytes.size();
}

// The field approximate_arrival_timestamp, the same for a whole batch.
ShortFields ArrivalField(int64_t arrival_ms) {
  ShortFields timestamp;
  if (const int64_t seconds = arrival_ms / 1000; seconds != 0)
    timestamp.AddNumber(kSecondsTag, static_cast<uint64_t>(seconds));
  if (const int64_t nanos = arrival_ms % 1000 * 1'000'000; nanos != 0)
    timestamp.AddNumber(kNanosTag, static_cast<uint64_t>(nanos));
  ShortFields field;
  field.AddField(kArrivalTag, timestamp.view());
  return field;
}

void AppendEncoded(const RecordView& record, absl::string_view number,
                   absl::string_view arrival, std::string* out) {
  size_t bytes = FieldBytes(number) + arrival.size();
  // Empty fields are left out, as protobuf itself does.
  if (!record.partition_key.empty()) bytes += FieldBytes(record.partition_key);
  if (!record.data.empty()) bytes += FieldBytes(record.data);
  ShortFields fields;
  fields.AddNumber(kRecordsTag, bytes);
  fields.AddField(kSequenceNumberTag, number);
  fields.Add(arrival);
  for (const auto& [tag, value] :
       {std::pair(kPartitionKeyTag, record.partition_key),
        std::pair(kDataTag, record.data)}) {
    if (!value.empty()) fields.AddNumber(tag, value.size());
    fields.MoveTo(out);
    out->append(value.data(), value.size());
  }
}

// The number at the front of `encoded`, which goes on after it.
uint64_t TakeVarint(absl::string_view* encoded) {
  uint64_t value = 0;
  for (int shift = 0;; shift += 7) {
    CHECK(!encoded->empty() && shift < 64, "an encoded batch is cut off");
    const auto byte = static_cast<uint8_t>(encoded->front());
    encoded->remove_prefix(1);
    value |= static_cast<uint64_t>(byte & 0x7f) << shift;
    if (byte < 0x80) return value;
  }
}

absl::string_view TakeField(absl::string_view* encoded) {
  const uint64_t length = TakeVarint(encoded);
  CHECK(length <= encoded->size(), "an encoded batch is cut off");
  const absl::string_view bytes = encoded->substr(0, length);
  encoded->remove_prefix(length);
  return bytes;
}

// The fields of the record at the front of `encoded`, which goes on after it.
absl::string_view TakeFields(absl::string_view* encoded) {
  CHECK(!encoded->empty() && encoded->front() == kRecordsTag,
        "an encoded batch is not where its records are");
  encoded->remove_prefix(1);
  return TakeField(encoded);
}

// Bytes of the record at the front of `encoded`, its tag and length included.
size_t FirstRecordBytes(absl::string_view encoded) {
  const size_t before = encoded.size();
  TakeFields(&encoded);
  return before - encoded.size();
}

int64_t ArrivalMs(absl::string_view timestamp) {
  uint64_t ms = 0;
  while (!timestamp.empty()) {
    const char tag = timestamp.front();
    timestamp.remove_prefix(1);
    const uint64_t value = TakeVarint(&timestamp);
    ms += tag == kSecondsTag ? value * 1000 : value / 1'000'000;
  }
  return static_cast<int64_t>(ms);
}

// A reader needs the sequence number to continue after a record without a key.
absl::Status NameRecord(const absl::Status& status, absl::string_view number) {
  if (ReasonOf(status) != ErrorReason::kKmsNotFound) return status;
  return MakeError(
      ErrorReason::kKmsNotFound,
      absl::StrCat("cannot decrypt record ", number, ": ", status.message()));
}

}  // namespace

absl::StatusOr<std::string> EncodeRecords(const BatchOrigin& origin,
                                          absl::string_view batch,
                                          const DataKeys* keys) {
  size_t bytes = 0;
  RecordView record;
  for (RecordBatchReader reader(batch); reader.Next(&record);)
    bytes += kOverheadBytes + ContentBytes(record);
  std::string out;
  out.reserve(bytes);

  const ShortFields arrival = ArrivalField(origin.arrival_ms);
  std::string number =
      SequenceNumber{origin.shard_created_s, origin.shard, origin.first,
                     static_cast<uint64_t>(origin.arrival_ms / 1000)}
          .ToString();
  RecordBatchReader reader(batch);
  RecordDecryptor decryptor(keys, origin.stream);
  while (reader.Next(&record)) {
    if (record.is_sealed) {
      if (keys == nullptr)
        return absl::DataLossError(
            "cannot decrypt a record: no data keys are available");
      const absl::StatusOr<RecordView> plain = decryptor.Open(record);
      if (!plain.ok()) return NameRecord(plain.status(), number);
      record = *plain;
    }
    AppendEncoded(record, number, arrival.view(), &out);
    SequenceNumber::Increment(&number);
  }
  RETURN_IF_ERROR(reader.status());
  return out;
}

EncodedRecord TakeRecord(absl::string_view* encoded) {
  absl::string_view fields = TakeFields(encoded);
  EncodedRecord record;
  while (!fields.empty()) {
    const char tag = fields.front();
    fields.remove_prefix(1);
    const absl::string_view bytes = TakeField(&fields);
    switch (tag) {
      case kSequenceNumberTag:
        record.sequence_number = bytes;
        break;
      case kArrivalTag:
        record.arrival_ms = ArrivalMs(bytes);
        break;
      case kPartitionKeyTag:
        record.partition_key = bytes;
        break;
      case kDataTag:
        record.data = bytes;
        break;
      default:
        CHECK(false, "an encoded record has an unknown field");
    }
  }
  return record;
}

uint64_t CountedBytes(const RecordRun& run) {
  const uint64_t framing = uint64_t{run.record_count} * kFramingBytes;
  return run.bytes > framing ? run.bytes - framing : 0;
}

bool AppendToRun(const EncodedBatch& batch, const RunLimits& limits,
                 RecordRun* run) {
  absl::string_view rest = *batch.bytes;
  Counter counter = batch.first;
  const Counter end = batch.first + batch.record_count;
  for (; counter < run->next && counter < end; ++counter) {
    rest.remove_prefix(FirstRecordBytes(rest));
  }
  size_t taken = 0;
  uint32_t records = 0;
  bool limited = false;
  for (; counter < end; ++counter) {
    const size_t bytes = FirstRecordBytes(rest.substr(taken));
    const uint32_t count = run->record_count + records;
    limited = count >= limits.records_max ||
              (count > 0 && run->bytes + taken + bytes > limits.bytes_max);
    if (limited) break;
    taken += bytes;
    ++records;
  }
  if (records > 0) {
    run->spans.push_back({batch.bytes, rest.substr(0, taken)});
    run->record_count += records;
    run->bytes += taken;
    run->next = counter;
    run->last_arrival_ms = batch.arrival_ms;
  }
  return !limited;
}

}  // namespace trireme
