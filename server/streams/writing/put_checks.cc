#include "server/streams/writing/put_checks.h"

#include <algorithm>
#include <bitset>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "proto/common/records/record_headers.h"
#include "proto/common/text/utf8.h"
#include "server/base/limits/limits.h"
#include "server/streams/writing/encoded_batches.h"
#include "storage/base/errors.h"
#include "storage/base/producer_stamp.h"
#include "storage/base/record.h"
#include "storage/base/status_macros.h"
#include "storage/base/validation.h"

namespace trireme {
namespace {

// Less than 2^124 (docs/reference/contract.md#sequence-numbers).
constexpr size_t kOldNumberDigitsMax = 37;
// Between who gave a number and this node.
constexpr absl::Duration kClockDifferenceMax = absl::Minutes(1);

bool IsProducerIdCharacter(char c) {
  return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
         absl::string_view("_.:-").find(c) != absl::string_view::npos;
}

void CheckEntryShape(absl::string_view path, const PutEntry& entry,
                     Violations* violations) {
  // Names are built only when something is wrong: this runs for every record.
  // Whether there must be a key depends on the stream: CheckKeysGiven.
  const size_t key_characters = Utf8Characters(entry.partition_key);
  if (key_characters > kPartitionKeyCharactersMax) {
    violations->CheckLength(absl::StrCat(path, "partitionKey"),
                            entry.partition_key, key_characters, 0,
                            kPartitionKeyCharactersMax);
  }
  if (entry.data.size() > kDataBytesMax) {
    const std::string shown =
        absl::StrCat("java.nio.HeapByteBuffer[pos=0 lim=", entry.data.size(),
                     " cap=", entry.data.size(), "]");
    violations->CheckLength(absl::StrCat(path, "data"), shown,
                            entry.data.size(), 0, kDataBytesMax);
  }
  if (!entry.explicit_hash_key.empty() && !IsHashKey(entry.explicit_hash_key)) {
    violations->AddMismatch(absl::StrCat(path, "explicitHashKey"),
                            entry.explicit_hash_key, kHashKeyPattern.text);
  }
}

void AddCountViolation(size_t count, size_t records_max,
                       Violations* violations) {
  violations->CheckLength("records", absl::StrCat("[", count, " records]"),
                          count, 1, records_max);
}

absl::Status CheckHeadersOf(size_t index, const PutEntry& entry) {
  if (entry.headers.empty()) return absl::OkStatus();
  const absl::Status valid = CheckHeaders(entry.headers);
  return valid.ok() ? valid : InvalidHeaders(index, valid);
}

// Returns the first error of any headers, which Kinesis has no violation for.
absl::Status AddViolations(std::span<const PutEntry> records,
                           Violations* violations) {
  absl::Status headers;
  for (size_t i = 0; i < records.size(); ++i) {
    const PutEntry& entry = records[i];
    if (!entry.headers.empty()) headers.Update(CheckHeadersOf(i, entry));
    if (entry.partition_key.size() <= kPartitionKeyCharactersMax &&
        entry.data.size() <= kDataBytesMax && entry.explicit_hash_key.empty())
      continue;
    // Checked without a path first, so that good records cost no string.
    Violations probe;
    CheckEntryShape("", entry, &probe);
    if (probe.empty()) continue;
    CheckEntryShape(absl::StrCat("records.", i + 1, ".member."), entry,
                    violations);
  }
  return headers;
}

absl::Status CheckNumbers(const std::optional<PutProducer>& producer,
                          std::span<const PutEntry> records) {
  if (!producer.has_value()) {
    for (const PutEntry& record : records) {
      if (record.number == 0 && record.after_number == 0) continue;
      return MakeError(
          ErrorReason::kInvalidArgument,
          absl::StrCat("a record has ",
                       record.number != 0 ? "number " : "after_number ",
                       record.number != 0 ? record.number : record.after_number,
                       ", but the request has no producer; set "
                       "`producer`, or omit the numbers"));
    }
    return absl::OkStatus();
  }
  const absl::string_view id = producer->id;
  RETURN_IF_ERROR(CheckProducerId(id));
  std::bitset<kProducerWindow> numbers;  // From the oldest on.
  for (const PutEntry& record : records) {
    const uint64_t oldest = producer->oldest_number;
    if (record.number == 0 || record.number < oldest ||
        record.number - oldest >= kProducerWindow) {
      return MakeError(
          ErrorReason::kInvalidArgument,
          absl::StrCat("record number ", record.number, " of producer '", id,
                       "' is out of range: it must be at least 1, at least "
                       "oldest_number (",
                       oldest, "), and less than oldest_number + ",
                       kProducerWindow));
    }
    if (record.after_number == record.number) {
      return MakeError(
          ErrorReason::kInvalidArgument,
          absl::StrCat("record number ", record.number, " of producer '", id,
                       "' has itself as after_number; name an earlier record"));
    }
    if (numbers.test(record.number - oldest)) {
      return MakeError(
          ErrorReason::kInvalidArgument,
          absl::StrCat("two records of producer '", id, "' have number ",
                       record.number, "; give each record its own number"));
    }
    numbers.set(record.number - oldest);
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status InvalidHeaders(size_t index, const absl::Status& why) {
  return MakeError(ErrorReason::kInvalidArgument,
                   absl::StrCat("record ", index + 1,
                                " has invalid headers: ", why.message()));
}

absl::Status CheckProducerId(absl::string_view id) {
  if (id.empty() || id.size() > kProducerIdBytesMax ||
      !std::all_of(id.begin(), id.end(), IsProducerIdCharacter)) {
    return MakeError(
        ErrorReason::kInvalidArgument,
        absl::StrCat("invalid producer_id '",
                     Utf8Prefix(id, kProducerIdBytesMax), "' (", id.size(),
                     " bytes); use 1 to ", kProducerIdBytesMax,
                     " characters from [a-zA-Z0-9_.:-]"));
  }
  return absl::OkStatus();
}

absl::Status CheckPutRecordShape(const PutRecordRequest& request) {
  Violations violations;
  CheckEntryShape("", request.record, &violations);
  const absl::string_view ordering = request.sequence_number_for_ordering;
  if (!ordering.empty()) {
    violations.CheckPattern("sequenceNumberForOrdering", ordering,
                            kSequenceNumberPattern);
  }
  RETURN_IF_ERROR(violations.ToStatus());
  RETURN_IF_ERROR(CheckHeadersOf(0, request.record));
  return CheckNumbers(request.producer, std::span(&request.record, 1));
}

absl::Status CheckRecordShapes(std::span<const PutEntry> records) {
  Violations violations;
  const absl::Status headers = AddViolations(records, &violations);
  RETURN_IF_ERROR(violations.ToStatus());
  return headers;
}

absl::Status CheckRecordCount(size_t count, size_t records_max) {
  Violations violations;
  AddCountViolation(count, records_max, &violations);
  return violations.ToStatus();
}

absl::Status CheckPutRecordsShape(const PutRecordsRequest& request) {
  Violations violations;
  const size_t count = request.records.size();
  AddCountViolation(count, request.records_max, &violations);
  const absl::Status headers = AddViolations(request.records, &violations);
  RETURN_IF_ERROR(violations.ToStatus());
  RETURN_IF_ERROR(headers);
  RETURN_IF_ERROR(CheckNumbers(request.producer, request.records));
  const uint64_t bytes = EncodedBytesOf(request) - count * kRecordHeaderBytes;
  if (bytes > kPutRecordsBytesMax) {
    return MakeError(
        ErrorReason::kInvalidArgument,
        absl::StrCat("Records size exceeds 10 MB limit: the request is ", bytes,
                     " bytes, keys included; the limit is ",
                     kPutRecordsBytesMax));
  }
  return absl::OkStatus();
}

absl::Status CheckKeysGiven(const Stream& stream,
                            std::span<const PutEntry> records, bool is_batch) {
  if (stream.distribution == RecordDistribution::kAuto) {
    return absl::OkStatus();
  }
  Violations violations;
  for (size_t i = 0; i < records.size(); ++i) {
    if (!records[i].partition_key.empty()) continue;
    violations.AddNull(
        is_batch ? absl::StrCat("records.", i + 1, ".member.partitionKey")
                 : "partitionKey");
  }
  return violations.ToStatus();
}

absl::Status CheckTakesNumbers(const Stream& stream) {
  if (stream.distribution != RecordDistribution::kAuto) return absl::OkStatus();
  return MakeError(
      ErrorReason::kInvalidArgument,
      absl::StrCat("stream '", stream.name,
                   "' does not support exactly-once puts, because its record "
                   "distribution strategy is AUTO; put at least once, or "
                   "change the strategy to USER_PARTITION_KEY"));
}

absl::Status CheckRecordSizes(const Stream& stream,
                              std::span<const PutEntry> records) {
  for (size_t i = 0; i < records.size(); ++i) {
    const uint64_t bytes = records[i].record().content_bytes();
    if (bytes <= stream.record_bytes_max) continue;
    return MakeError(
        ErrorReason::kInvalidArgument,
        absl::StrCat(
            records.size() == 1
                ? std::string("record")
                : absl::StrCat("record ", i + 1, " of ", records.size()),
            " is ", bytes, " bytes including its partition key",
            records[i].headers.empty() ? "" : " and headers",
            ", which exceeds the limit of ", stream.record_bytes_max,
            " bytes for stream '", stream.name,
            "'; send a smaller record, or raise the limit (up to 10 MiB) with "
            "UpdateMaxRecordSize"));
  }
  return absl::OkStatus();
}

absl::Status BadOrderingNumber(absl::string_view text, const Stream& stream,
                               const Account& account) {
  return MakeError(ErrorReason::kInvalidArgument,
                   absl::StrCat("ExclusiveMinimumSequenceNumber ", text,
                                " used in PutRecord on stream ", stream.name,
                                " under account ", account.id, " is invalid."));
}

bool MayNameUnknownShard(absl::string_view ordering, const Stream& stream) {
  // Nearly every put: not worth the error that parsing nothing makes.
  if (ordering.empty()) return false;
  const absl::StatusOr<SequenceNumber> number = SequenceNumber::Parse(ordering);
  return number.ok() && stream.FindShard(number->shard) == nullptr;
}

absl::StatusOr<std::optional<Counter>> OrderingCounter(absl::string_view text,
                                                       const Stream& stream,
                                                       const Shard& shard,
                                                       absl::Time now,
                                                       const Account& account) {
  // Numbers of the first layouts, "0" among them, are below all of today's.
  if (text.size() <= kOldNumberDigitsMax) return std::nullopt;
  const absl::StatusOr<SequenceNumber> number = SequenceNumber::Parse(text);
  if (!number.ok()) return BadOrderingNumber(text, stream, account);
  if (number->shard == shard.index &&
      number->shard_created_s == shard.created_s) {
    return number->counter;
  }
  const absl::Time given =
      absl::FromUnixSeconds(static_cast<int64_t>(number->record_s));
  if (given > now + kClockDifferenceMax) {
    return BadOrderingNumber(text, stream, account);
  }
  return std::nullopt;
}

}  // namespace trireme
