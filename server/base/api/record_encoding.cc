#include "server/base/api/record_encoding.h"

#include <array>
#include <utility>

#include "absl/strings/str_cat.h"
#include "proto/common/check.h"
#include "proto/common/records/batch_compression.h"
#include "proto/common/records/record_headers.h"
#include "proto/common/records/sequence_step.h"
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
constexpr char kHeadersTag = 5 << 3 | 2;
constexpr char kHeaderNameTag = 1 << 3 | 2;  // Of a RecordHeader.
constexpr char kHeaderValueTag = 2 << 3 | 2;
constexpr char kBlocksTag = 8 << 3 | 2;          // Of the event or response.
constexpr char kEncodedRecordsTag = 5 << 3 | 2;  // Of a RecordBlock.
// RecordBlock's varints.
constexpr char kArrivalMsTag = 2 << 3;
constexpr char kRecordCountTag = 3 << 3;
constexpr char kCompressionTag = 4 << 3;
// google.protobuf.Timestamp's; varints.
constexpr char kSecondsTag = 1 << 3;
constexpr char kNanosTag = 2 << 3;

// Room for tags, lengths, sequence number and arrival time of one record or
// block.
constexpr size_t kOverheadBytes = 112;
// What a record of today takes of these, give or take a few bytes.
constexpr uint64_t kFramingBytes = 80;
// A run of single records ends at this size, so that the next read can return
// whole blocks, which is faster.
constexpr size_t kBytesBeforeBlocks = 256 << 10;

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

size_t HeaderBytes(const HeaderView& header) {
  return FieldBytes(header.name) + FieldBytes(header.value);
}

size_t HeaderFieldsBytes(absl::string_view headers) {
  size_t bytes = 0;
  for (HeaderView header; TakeHeader(&headers, &header);)
    bytes += 1 + VarintBytes(HeaderBytes(header)) + HeaderBytes(header);
  return bytes;
}

void AppendHeaderFields(absl::string_view headers, std::string* out) {
  ShortFields fields;
  for (HeaderView header; TakeHeader(&headers, &header);) {
    fields.AddNumber(kHeadersTag, HeaderBytes(header));
    for (const auto& [tag, value] :
         {std::pair(kHeaderNameTag, header.name),
          std::pair(kHeaderValueTag, header.value)}) {
      fields.AddNumber(tag, value.size());
      fields.MoveTo(out);
      out->append(value.data(), value.size());
    }
  }
}

void AppendEncoded(const RecordView& record, absl::string_view number,
                   absl::string_view arrival, std::string* out) {
  size_t bytes = FieldBytes(number) + arrival.size();
  // Empty fields are left out, as protobuf itself does.
  if (!record.partition_key.empty()) bytes += FieldBytes(record.partition_key);
  if (!record.data.empty()) bytes += FieldBytes(record.data);
  if (!record.headers.empty()) bytes += HeaderFieldsBytes(record.headers);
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
  if (!record.headers.empty()) AppendHeaderFields(record.headers, out);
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

// The bytes of the field at the front of `encoded`, without its tag and length.
absl::string_view TakeTagged(absl::string_view* encoded) {
  encoded->remove_prefix(1);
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
  return TakeTagged(encoded);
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

absl::Status NoKeys() {
  return absl::DataLossError(
      "cannot decrypt a record: no data keys are available");
}

std::string SequenceNumberAt(const BatchOrigin& origin, uint32_t position) {
  return SequenceNumber{origin.shard_created_s, origin.shard,
                        origin.first + position,
                        static_cast<uint64_t>(origin.arrival_ms / 1000)}
      .ToString();
}

// Makes the form kBlocks of one stored block.
class BlockEncoder {
 public:
  BlockEncoder(const BatchOrigin& origin, const DataKeys* keys)
      : origin_(origin), keys_(keys), decryptor_(keys, origin.stream) {}

  absl::Status Add(const StoredBlock& block) {
    const BlockView& stored = block.stored;
    if (!block.is_compressed && HasSealed(stored.batch))
      return AddDecrypted(stored.batch);
    AppendBlock(stored.batch, stored.record_count, block.is_compressed,
                block.batch_bytes);
    return absl::OkStatus();
  }

  EncodedBatch Finish() && {
    return {std::make_shared<const std::string>(std::move(out_)),
            origin_.first,
            count_,
            origin_.arrival_ms,
            ReadForm::kBlocks,
            expanded_bytes_,
            content_bytes_};
  }

 private:
  // A block has both kinds if its stream's encryption has just changed.
  static bool HasSealed(absl::string_view batch) {
    for (PlainRecord record; TakePlainRecord(&batch, &record);) {
    }
    return !batch.empty();
  }

  absl::Status AddDecrypted(absl::string_view batch) {
    if (keys_ == nullptr) return NoKeys();
    out_.reserve(batch.size() + kOverheadBytes);
    RecordBatchReader reader(batch);
    for (RecordView record; reader.Next(&record);) {
      const absl::Status added = AddFrom(record, &reader);
      if (!added.ok())
        return NameRecord(added,
                          SequenceNumberAt(origin_, count_ + plain_count_));
    }
    AppendPlain();
    return reader.status();
  }

  absl::Status AddFrom(RecordView record, RecordBatchReader* rest) {
    if (record.member.has_value() && record.member->position == 0) {
      ASSIGN_OR_RETURN(const bool is_added, AddFrame(record, rest));
      if (is_added) return absl::OkStatus();
    }
    if (record.is_sealed) {
      ASSIGN_OR_RETURN(record, decryptor_.Open(record));
    }
    AppendRecord(record, &plain_);
    ++plain_count_;
    return absl::OkStatus();
  }

  // Adds the frame of the bundle that begins with `first`, unless it holds
  // records that the batch does not list, such as duplicates.
  absl::StatusOr<bool> AddFrame(const RecordView& first,
                                RecordBatchReader* rest) {
    ASSIGN_OR_RETURN(const absl::string_view frame, decryptor_.FrameOf(first));
    const size_t expanded = ExpandedBytes(frame).value_or(0);
    // It must save more than its own block and the next one take.
    if (frame.size() + 2 * kOverheadBytes > expanded) return false;
    RecordBatchReader reader = *rest;
    const RecordTotals others = reader.SkipRestOfBundle();
    const uint32_t count = 1 + others.count;
    // Every record takes some bytes, and none is listed twice.
    if (count * kRecordHeaderBytes + ContentBytes(first) +
            others.content_bytes !=
        expanded)
      return false;
    *rest = std::move(reader);
    AppendPlain();
    AppendBlock(frame, count, /*is_compressed=*/true, expanded);
    return true;
  }

  void AppendPlain() {
    if (plain_count_ == 0) return;
    AppendBlock(plain_, std::exchange(plain_count_, 0), /*is_compressed=*/false,
                plain_.size());
    plain_.clear();
  }

  void AppendBlock(absl::string_view records, uint32_t count,
                   bool is_compressed, size_t expanded) {
    ShortFields fields;
    fields.AddField(kSequenceNumberTag, SequenceNumberAt(origin_, count_));
    fields.AddNumber(kArrivalMsTag, static_cast<uint64_t>(origin_.arrival_ms));
    fields.AddNumber(kRecordCountTag, count);
    if (is_compressed) fields.AddNumber(kCompressionTag, v1::COMPRESSION_ZSTD);
    fields.AddNumber(kEncodedRecordsTag, records.size());
    ShortFields block;
    block.AddNumber(kBlocksTag, fields.view().size() + records.size());
    absl::StrAppend(&out_, block.view(), fields.view(), records);
    count_ += count;
    expanded_bytes_ += expanded;
    content_bytes_ += expanded - count * kRecordHeaderBytes;
  }

  const BatchOrigin origin_;
  const DataKeys* const keys_;
  RecordDecryptor decryptor_;
  std::string out_;
  uint32_t count_ = 0;  // Of the records in `out_`.
  size_t expanded_bytes_ = 0;
  size_t content_bytes_ = 0;
  std::string plain_;  // Decrypted records that follow those.
  uint32_t plain_count_ = 0;
};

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
  std::string number = SequenceNumberAt(origin, 0);
  RecordBatchReader reader(batch);
  RecordDecryptor decryptor(keys, origin.stream);
  while (reader.Next(&record)) {
    if (record.is_sealed) {
      if (keys == nullptr) return NoKeys();
      const absl::StatusOr<RecordView> plain = decryptor.Open(record);
      if (!plain.ok()) return NameRecord(plain.status(), number);
      record = *plain;
    }
    AppendEncoded(record, number, arrival.view(), &out);
    IncrementSequenceNumber(&number);
  }
  RETURN_IF_ERROR(reader.status());
  return out;
}

std::optional<ReadForm> FormOfNext(const RecordRun& run,
                                   const RunLimits& limits, Counter first,
                                   const StoredBlock& block) {
  if (!limits.accepts_blocks) return ReadForm::kRecords;
  const bool is_first = run.record_count == 0;
  const ReadForm form = is_first ? ReadForm::kBlocks : run.form;
  if (form == ReadForm::kRecords && run.bytes >= kBytesBeforeBlocks)
    return std::nullopt;
  const uint32_t count = block.stored.record_count;
  const size_t bytes = block.batch_bytes +
                       kOverheadBytes * (form == ReadForm::kBlocks ? 1 : count);
  if (run.next <= first && run.record_count + count <= limits.records_max &&
      run.bytes + bytes <= limits.bytes_max)
    return form;
  return is_first ? std::optional(ReadForm::kRecords) : std::nullopt;
}

absl::StatusOr<EncodedBatch> EncodeForReaders(ReadForm form,
                                              const BatchOrigin& origin,
                                              const StoredBlock& block,
                                              const DataKeys* keys) {
  if (form == ReadForm::kBlocks) {
    BlockEncoder encoder(origin, keys);
    RETURN_IF_ERROR(encoder.Add(block));
    return std::move(encoder).Finish();
  }
  std::string expanded;
  if (block.is_compressed)
    RETURN_IF_ERROR(ExpandBatch(block.stored.batch, &expanded));
  ASSIGN_OR_RETURN(
      std::string bytes,
      EncodeRecords(origin, block.is_compressed ? expanded : block.stored.batch,
                    keys));
  return EncodedBatch{std::make_shared<const std::string>(std::move(bytes)),
                      origin.first, block.stored.record_count,
                      origin.arrival_ms};
}

std::string EncodedRecord::Headers() const {
  std::string headers;
  for (absl::string_view rest = header_fields; !rest.empty();) {
    absl::string_view fields = TakeTagged(&rest);
    const absl::string_view name = TakeTagged(&fields);
    // They were checked when they were put.
    AddHeader({name, TakeTagged(&fields)}, &headers).IgnoreError();
  }
  return headers;
}

EncodedRecord TakeRecord(absl::string_view* encoded) {
  absl::string_view fields = TakeFields(encoded);
  EncodedRecord record;
  while (!fields.empty() && fields.front() != kHeadersTag) {
    const char tag = fields.front();
    const absl::string_view bytes = TakeTagged(&fields);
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
  record.header_fields = fields;
  return record;
}

uint64_t CountedBytes(const RecordRun& run) {
  if (run.form == ReadForm::kBlocks) return run.content_bytes;
  const uint64_t framing = uint64_t{run.record_count} * kFramingBytes;
  return run.bytes > framing ? run.bytes - framing : 0;
}

bool AppendToRun(const EncodedBatch& batch, const RunLimits& limits,
                 RecordRun* run) {
  if (batch.form == ReadForm::kBlocks) {
    run->form = ReadForm::kBlocks;
    run->spans.push_back({batch.bytes, *batch.bytes, batch.record_count,
                          batch.first + batch.record_count, batch.arrival_ms});
    run->record_count += batch.record_count;
    run->bytes += batch.expanded_bytes + kOverheadBytes;
    run->content_bytes += batch.content_bytes;
    run->next = batch.first + batch.record_count;
    run->last_arrival_ms = batch.arrival_ms;
    return true;
  }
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
    run->spans.push_back({batch.bytes, rest.substr(0, taken), records, counter,
                          batch.arrival_ms});
    run->record_count += records;
    run->bytes += taken;
    run->next = counter;
    run->last_arrival_ms = batch.arrival_ms;
  }
  return !limited;
}

}  // namespace trireme
