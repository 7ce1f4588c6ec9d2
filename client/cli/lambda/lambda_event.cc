#include "client/cli/lambda/lambda_event.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "client/internal/batch/tumbling_window.h"
#include "proto/common/processes/function_pool.h"
#include "proto/common/text/base64.h"
#include "proto/common/text/utf8.h"

namespace trireme::cli {
namespace {

constexpr absl::string_view kRecordStart =
    R"({"kinesis":{"kinesisSchemaVersion":"1.0","partitionKey":")";
constexpr absl::string_view kBeforeSequence = R"(","sequenceNumber":")";
constexpr absl::string_view kBeforeData = R"(","data":")";
constexpr absl::string_view kBeforeArrival =
    R"(","approximateArrivalTimestamp":)";
constexpr absl::string_view kBeforeSubSequence = R"(,"subSequenceNumber":)";
constexpr absl::string_view kBeforeHeaders = R"(,"headers":[)";
constexpr absl::string_view kBeforeHeaderName = R"({"name":")";
constexpr absl::string_view kBeforeHeaderValue = R"(","value":")";
constexpr absl::string_view kAfterHeader = R"("},)";
constexpr absl::string_view kBeforeEventId =
    R"(},"eventSource":"aws:kinesis","eventVersion":"1.0","eventID":")";
// Upper bounds: the shard ID, the timestamp and the separators of a record;
// two sub-sequence numbers; and an event without records, state and ARN.
constexpr uint64_t kRecordValueBytes = 48;
constexpr uint64_t kSubSequenceBytes = kBeforeSubSequence.size() + 16;
constexpr uint64_t kEnvelopeBytes = 512;

bool NeedsEscape(char c) {
  return static_cast<unsigned char>(c) < ' ' || c == '"' || c == '\\';
}

void AppendJsonText(absl::string_view text, std::string* to) {
  if (std::none_of(text.begin(), text.end(), NeedsEscape) && IsUtf8(text)) {
    to->append(text.data(), text.size());
    return;
  }
  // The keys inside an aggregate can be any bytes.
  for (const char c : ToUtf8(text)) {
    if (NeedsEscape(c)) {
      absl::StrAppend(to, "\\u", absl::Hex(c, absl::kZeroPad4));
    } else {
      to->push_back(c);
    }
  }
}

uint64_t JsonTextBytes(absl::string_view text) {
  return text.size() +
         5 * static_cast<uint64_t>(std::ranges::count_if(text, NeedsEscape));
}

uint64_t Base64Bytes(absl::string_view bytes) {
  return (bytes.size() + 2) / 3 * 4;
}

// Lambda has no such field, so records without headers do not get it.
void AppendEventHeaders(const client::UserRecord& record, std::string* to) {
  if (record.headers.empty()) return;
  absl::StrAppend(to, kBeforeHeaders);
  for (const client::Header& header : record.headers) {
    absl::StrAppend(to, kBeforeHeaderName);
    AppendJsonText(header.name, to);
    absl::StrAppend(to, kBeforeHeaderValue);
    AppendBase64(header.value, to);
    absl::StrAppend(to, kAfterHeader);
  }
  to->back() = ']';
}

uint64_t EventHeadersBytes(const client::UserRecord& record) {
  uint64_t bytes = record.headers.empty() ? 0 : kBeforeHeaders.size();
  for (const client::Header& header : record.headers) {
    bytes += kBeforeHeaderName.size() + JsonTextBytes(header.name) +
             kBeforeHeaderValue.size() + Base64Bytes(header.value) +
             kAfterHeader.size();
  }
  return bytes;
}

std::string JsonTextField(absl::string_view name, absl::string_view value) {
  std::string field = absl::StrCat("\"", name, "\":\"");
  AppendJsonText(value, &field);
  return field + "\"";
}

std::string ArrivalSeconds(absl::Time time) {
  const int64_t ms = std::max<int64_t>(0, absl::ToUnixMillis(time));
  return absl::StrCat(ms / 1000, ".", absl::Dec(ms % 1000, absl::kZeroPad3));
}

std::string WindowTime(absl::Time time) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", time, absl::UTCTimeZone());
}

}  // namespace

EventWriter::EventWriter(absl::string_view source_arn, absl::string_view region,
                         absl::string_view identity_arn)
    : source_field_(JsonTextField("eventSourceARN", source_arn)),
      record_end_(absl::StrCat(R"(","eventName":"aws:kinesis:record",)",
                               JsonTextField("invokeIdentityArn", identity_arn),
                               ",", JsonTextField("awsRegion", region), ",",
                               source_field_, "}")) {}

void EventWriter::Write(const client::Batch& batch, std::string* event) const {
  event->assign(R"({"Records":[)");
  // Neighboring records usually arrived in the same put.
  absl::Time arrival = absl::InfinitePast();
  std::string arrival_text;
  for (const client::UserRecord& record : batch.records) {
    if (&record != &batch.records.front()) event->push_back(',');
    if (record.approximate_arrival_timestamp != arrival) {
      arrival = record.approximate_arrival_timestamp;
      arrival_text = ArrivalSeconds(arrival);
    }
    const client::RecordPosition& position = record.position;
    absl::StrAppend(event, kRecordStart);
    AppendJsonText(record.partition_key, event);
    absl::StrAppend(event, kBeforeSequence, position.sequence_number,
                    kBeforeData);
    AppendBase64(record.data, event);
    absl::StrAppend(event, kBeforeArrival, arrival_text);
    if (record.aggregated) {
      absl::StrAppend(event, kBeforeSubSequence, position.sub_sequence_number);
    }
    AppendEventHeaders(record, event);
    absl::StrAppend(event, kBeforeEventId, batch.shard_id, ":",
                    position.sequence_number);
    // Handlers detect duplicates by this ID, so it must be unique.
    if (record.aggregated) {
      absl::StrAppend(event, ":", position.sub_sequence_number);
    }
    event->append(record_end_);
  }
  event->push_back(']');
  if (batch.window.has_value()) {
    const client::BatchWindow& window = *batch.window;
    absl::StrAppend(event, R"(,"window":{"start":")", WindowTime(window.start),
                    R"(","end":")", WindowTime(window.end), R"("},"state":)",
                    window.state.empty() ? "{}" : window.state, ",",
                    JsonTextField("shardId", batch.shard_id), ",",
                    source_field_, R"(,"isFinalInvokeForWindow":)",
                    window.is_final ? "true" : "false",
                    R"(,"isWindowTerminatedEarly":)",
                    window.is_terminated_early ? "true" : "false");
  }
  event->push_back('}');
}

void EventWriter::LimitBatches(client::BatchOptions& options) const {
  options.batch_bytes_max =
      kFunctionPayloadBytesMax - kEnvelopeBytes - source_field_.size();
  if (options.tumbling_window > absl::ZeroDuration()) {
    options.batch_bytes_max -= client::TumblingWindow::kStateBytesMax;
  }
  const uint64_t fixed = kRecordStart.size() + kBeforeSequence.size() +
                         kBeforeData.size() + kBeforeArrival.size() +
                         kBeforeEventId.size() + record_end_.size() +
                         kRecordValueBytes;
  options.record_bytes = [fixed](const client::UserRecord& record) {
    return fixed + JsonTextBytes(record.partition_key) +
           Base64Bytes(record.data) + EventHeadersBytes(record) +
           2 * record.position.sequence_number.size() +
           (record.aggregated ? kSubSequenceBytes : 0);
  };
}

}  // namespace trireme::cli
