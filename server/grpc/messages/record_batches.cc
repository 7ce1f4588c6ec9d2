#include "server/grpc/messages/record_batches.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "google/protobuf/repeated_field.h"
#include "proto/common/records/batch_compression.h"
#include "proto/common/text/quantity.h"
#include "proto/common/text/utf8.h"
#include "server/base/api/error_map.h"
#include "storage/base/errors.h"
#include "storage/base/record.h"
#include "storage/base/shard_id.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

using Lengths = google::protobuf::RepeatedField<uint32_t>;

absl::Status Malformed(const v1::RecordBatch& batch, absl::string_view why) {
  return MakeError(
      ErrorReason::kInvalidArgument,
      absl::StrCat("the batch of ", Quantity(RecordCountOf(batch), "record"),
                   " for ", batch.shard_id(), " is malformed: ", why));
}

absl::Status CheckTotal(const v1::RecordBatch& batch, const Lengths& lengths,
                        absl::string_view what, size_t bytes) {
  uint64_t total = 0;
  for (const uint32_t length : lengths) total += length;
  if (total == bytes) return absl::OkStatus();
  return Malformed(batch, absl::StrCat(what, " has ", Quantity(bytes, "byte"),
                                       ", but its lengths add up to ", total));
}

// The text is whole characters; a part of it is, too, unless it begins within
// one.
bool BeginsWithinCharacter(absl::string_view text) {
  return !text.empty() && ContinuesUtf8Character(text.front());
}

// Each was written behind the one before it.
bool FollowEachOther(std::span<const PutResult> results) {
  SequenceNumber expected = results.front().sequence_number;
  return std::all_of(
      results.begin(), results.end(), [&](const PutResult& result) {
        const bool follows = result.status.ok() && !result.duplicate &&
                             result.sequence_number == expected;
        ++expected.counter;
        return follows;
      });
}

absl::Status FillFromColumns(const v1::RecordBatch& batch,
                             std::span<PutEntry> entries) {
  const int count = batch.partition_key_bytes_size();
  if (batch.data_bytes_size() != count) {
    return Malformed(batch, absl::StrCat("data_bytes has ",
                                         Quantity(batch.data_bytes_size(),
                                                  "entry", "entries"),
                                         "; it needs one per record"));
  }
  absl::string_view keys = batch.partition_keys();
  absl::string_view data = batch.data();
  RETURN_IF_ERROR(CheckTotal(batch, batch.partition_key_bytes(),
                             "partition_keys", keys.size()));
  RETURN_IF_ERROR(CheckTotal(batch, batch.data_bytes(), "data", data.size()));
  for (int i = 0; i < count; ++i) {
    const absl::string_view key = keys.substr(0, batch.partition_key_bytes(i));
    if (BeginsWithinCharacter(key)) {
      return Malformed(batch, absl::StrCat("the partition key of record ",
                                           i + 1, " is not valid UTF-8"));
    }
    entries[i].partition_key = key;
    entries[i].data = data.substr(0, batch.data_bytes(i));
    keys.remove_prefix(key.size());
    data.remove_prefix(batch.data_bytes(i));
  }
  return absl::OkStatus();
}

absl::StatusOr<EncodedPutBatch> EncodedBatchIn(const v1::RecordBatch& batch,
                                               size_t first) {
  if (batch.partition_key_bytes_size() > 0 || batch.data_bytes_size() > 0 ||
      !batch.partition_keys().empty() || !batch.data().empty())
    return Malformed(batch, "it has both encoded_records and keys or data");
  const absl::string_view bytes = batch.encoded_records();
  EncodedPutBatch encoded{static_cast<uint32_t>(first),
                          batch.record_count(),
                          bytes.size(),
                          {},
                          bytes};
  if (batch.compression() == v1::COMPRESSION_ZSTD) {
    const std::optional<uint32_t> expanded = ExpandedBytes(bytes);
    if (!expanded.has_value() || !IsPortableFrame(bytes)) {
      return Malformed(
          batch,
          absl::StrCat("encoded_records must be one zstd frame without a "
                       "dictionary, whose header has a content size and a "
                       "window of at most ",
                       kExpandedBatchBytesMax, " bytes"));
    }
    encoded.record_bytes = *expanded;
    encoded.frame = std::exchange(encoded.records, {});
  } else if (batch.compression() != v1::COMPRESSION_UNSPECIFIED) {
    return Malformed(batch, absl::StrCat("its compression ",
                                         static_cast<int>(batch.compression()),
                                         " is unknown"));
  }
  if (encoded.record_bytes / kRecordHeaderBytes < encoded.record_count) {
    return Malformed(batch,
                     absl::StrCat("its records have only ",
                                  Quantity(encoded.record_bytes, "byte")));
  }
  return encoded;
}

}  // namespace

size_t RecordCountOf(const v1::RecordBatch& batch) {
  return batch.encoded_records().empty()
             ? static_cast<size_t>(batch.partition_key_bytes_size())
             : batch.record_count();
}

absl::Status AppendBatch(const v1::RecordBatch& batch,
                         PutRecordsRequest* request) {
  const size_t count = RecordCountOf(batch);
  if (count == 0) return Malformed(batch, "it is empty");
  const auto number_count = static_cast<size_t>(batch.numbers_size());
  if (number_count != 0 && number_count != count) {
    return Malformed(
        batch,
        absl::StrCat("numbers has ", Quantity(number_count, "entry", "entries"),
                     "; it needs one per record, or none"));
  }
  ASSIGN_OR_RETURN(const ShardIndex shard, ParseShardId(batch.shard_id()));
  const size_t first = request->records.size();
  request->records.resize(first + count,
                          {.shard = shard,
                           .after_number = batch.after_number(),
                           .range_digest = batch.range_digest()});
  const std::span<PutEntry> entries =
      std::span(request->records).subspan(first);
  for (size_t i = 0; i < number_count; ++i)
    entries[i].number = batch.numbers(static_cast<int>(i));
  if (batch.encoded_records().empty()) return FillFromColumns(batch, entries);
  ASSIGN_OR_RETURN(request->encoded.emplace_back(),
                   EncodedBatchIn(batch, first));
  return absl::OkStatus();
}

bool ToMessage(const PutResult& result, v1::PutRecordsResult* message) {
  if (result.status.ok()) {
    message->set_shard_id(ShardIdToString(result.sequence_number.shard));
    result.sequence_number.AppendTo(message->mutable_sequence_number());
    message->set_duplicate(result.duplicate);
    message->set_content_differs(result.content_differs);
    return false;
  }
  RecordError error = DescribeRecordError(result.status);
  message->set_error_code(std::move(error.code));
  message->set_error_message(std::move(error.message));
  return true;
}

int32_t ToMessage(std::span<const PutResult> results,
                  v1::RecordBatchResult* message) {
  if (FollowEachOther(results)) {
    const SequenceNumber& first = results.front().sequence_number;
    message->set_shard_id(ShardIdToString(first.shard));
    first.AppendTo(message->mutable_first_sequence_number());
    return 0;
  }
  int32_t failed = 0;
  for (const PutResult& result : results) {
    if (ToMessage(result, message->add_records())) ++failed;
  }
  return failed;
}

}  // namespace trireme
