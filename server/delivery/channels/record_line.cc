#include "server/delivery/channels/record_line.h"

#include <cstddef>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "proto/common/records/record_headers.h"
#include "proto/common/text/utf8.h"
#include "rapidjson/error/en.h"
#include "rapidjson/reader.h"
#include "server/delivery/channels/avro_decoder.h"
#include "server/delivery/parquet/json_tree.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr absl::string_view kGzipMagic = "\x1F\x8B";
constexpr size_t kEventsMax = 100'000;
constexpr absl::string_view kNotUtf8 =
    "it is binary data, or its encoding is not UTF-8";

absl::Status NotOfFormat(absl::string_view format, absl::string_view data,
                         absl::string_view reason) {
  if (absl::StartsWith(data, kGzipMagic)) {
    reason =
        "it is compressed with gzip; create the channel with `--decompress "
        "gzip`";
  }
  return absl::InvalidArgumentError(
      absl::StrCat("the record is not ", format, ": ", reason));
}

void AppendHeadersField(absl::string_view headers, std::string* out) {
  if (headers.empty()) return;
  out->append(",\"headers\":[");
  for (HeaderView header; TakeHeader(&headers, &header);) {
    out->append("{\"name\":");
    AppendJsonString(header.name, out);
    absl::StrAppend(out, ",\"value\":\"", absl::Base64Escape(header.value),
                    headers.empty() ? "\"}]" : "\"},");
  }
}

absl::Status CheckHeadersOfLines(absl::string_view headers, size_t lines) {
  if (lines == 1) return absl::OkStatus();
  std::string field;
  AppendHeadersField(headers, &field);
  if (field.size() * lines <= kRepeatedHeaderBytesMax) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "the record has ", lines, " JSON values, whose lines would have ",
      field.size() * lines, " bytes of headers; the limit is ",
      kRepeatedHeaderBytesMax));
}

}  // namespace

absl::StatusOr<absl::Span<const RecordLine>> RecordLines::Of(
    const ChannelRecord& record) {
  schema_columns_ = nullptr;
  ASSIGN_OR_RETURN(const absl::string_view data, Decode(record.data));
  events_.clear();
  if (channel_->format() == RecordFormat::kJson) {
    RETURN_IF_ERROR(SplitEvents(data));
  } else if (channel_->format() == RecordFormat::kString &&
             (!IsUtf8(data) || absl::StrContains(data, '\0'))) {
    return NotOfFormat("UTF-8 text", data,
                       IsUtf8(data) ? "it contains a NUL byte" : kNotUtf8);
  } else {
    events_.push_back(data);
  }
  if (channel_->row.with_metadata())
    RETURN_IF_ERROR(CheckHeadersOfLines(record.headers, events_.size()));
  lines_.resize(events_.size());
  // Avro, and the metadata of many events, can make a record much larger.
  for (size_t i = 0, bytes = 0; i < events_.size(); ++i) {
    lines_[i].text.clear();
    Format(record, events_[i], &lines_[i].text);
    lines_[i].event = events_.size() > 1 ? std::string(events_[i]) : "";
    bytes += lines_[i].text.size();
    RETURN_IF_ERROR(memory_->FitRecord(bytes / 2));
  }
  return absl::MakeConstSpan(lines_);
}

absl::StatusOr<absl::string_view> RecordLines::Decode(absl::string_view data) {
  if (channel_->decompression() == Packing::kGzip &&
      absl::StartsWith(data, kGzipMagic)) {
    ASSIGN_OR_RETURN(data, Inflate(CompressedFormat::kGzip, data));
  }
  if (channel_->format() != RecordFormat::kJson) return data;
  const std::optional<GlueRecord> glue = ParseGlueHeader(data);
  if (!glue.has_value()) return data;
  return DecodeGlue(*glue);
}

absl::StatusOr<absl::string_view> RecordLines::DecodeGlue(
    const GlueRecord& record) {
  ASSIGN_OR_RETURN(const GlueSchema* const schema,
                   schemas_->Find(record.version_id));
  if (schema->columns.has_value()) schema_columns_ = &*schema->columns;
  absl::string_view payload = record.payload;
  if (record.is_compressed) {
    ASSIGN_OR_RETURN(payload, Inflate(CompressedFormat::kDeflate, payload));
  }
  if (!schema->avro.has_value()) return payload;
  ASSIGN_OR_RETURN(decoded_, AvroToJson(schema->avro->root(), payload));
  return absl::string_view(decoded_);
}

absl::StatusOr<absl::string_view> RecordLines::Inflate(CompressedFormat format,
                                                       absl::string_view data) {
  absl::StatusOr<std::string> plain = memory_->Decompress(format, data);
  if (IsWaitingForMemory(plain.status())) return plain.status();
  if (absl::IsResourceExhausted(plain.status()))
    return absl::InvalidArgumentError(plain.status().message());
  if (!plain.ok()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the record's compressed data is ", plain.status().message()));
  }
  decoded_ = *std::move(plain);
  return absl::string_view(decoded_);
}

// A record is one value of any kind, or several objects or arrays in a row.
absl::Status RecordLines::SplitEvents(absl::string_view json) {
  constexpr unsigned kFlags =
      rapidjson::kParseInsituFlag | rapidjson::kParseIterativeFlag |
      rapidjson::kParseNumbersAsStringsFlag | rapidjson::kParseStopWhenDoneFlag;
  ConsumeByteOrderMark(&json);
  if (!IsUtf8(json)) return NotOfFormat("JSON", json, kNotUtf8);
  parsed_.assign(json.data(), json.size());
  rapidjson::InsituStringStream in(parsed_.data());
  rapidjson::Reader reader;
  rapidjson::BaseReaderHandler<> nobody;
  bool has_scalar = false;
  do {
    rapidjson::SkipWhitespace(in);
    const size_t start = in.Tell();
    const rapidjson::ParseResult parsed = reader.Parse<kFlags>(in, nobody);
    if (parsed.IsError()) {
      return NotOfFormat(
          "JSON", json,
          absl::StrCat("at byte ", parsed.Offset(), ": ",
                       rapidjson::GetParseError_En(parsed.Code())));
    }
    events_.push_back(absl::StripTrailingAsciiWhitespace(
        json.substr(start, in.Tell() - start)));
    has_scalar = has_scalar || (json[start] != '{' && json[start] != '[');
    rapidjson::SkipWhitespace(in);
    if (events_.size() > kEventsMax) {
      return absl::InvalidArgumentError(absl::StrCat(
          "the record exceeds the limit of ", kEventsMax, " JSON values"));
    }
  } while (in.Tell() < json.size());
  if (!has_scalar || events_.size() == 1) return absl::OkStatus();
  return NotOfFormat(
      "JSON", json,
      "it has several values, and not all of them are objects or arrays");
}

void RecordLines::Format(const ChannelRecord& record, absl::string_view value,
                         std::string* line) const {
  const bool with_metadata = channel_->row.with_metadata();
  if (with_metadata) {
    line->push_back('{');
    AppendRecordMetadata(record, line);
    line->append(",\"data\":");
  }
  if (channel_->format() == RecordFormat::kJson) {
    line->append(value.data(), value.size());
    // JSON has line breaks only between tokens, where a space does as well.
    for (const char line_break : {'\n', '\r'}) {
      for (size_t at = line->find(line_break); at != std::string::npos;
           at = line->find(line_break, at))
        (*line)[at] = ' ';
    }
  } else if (!with_metadata) {
    line->append(value.data(), value.size());
    if (channel_->format() == RecordFormat::kByteArray ||
        absl::EndsWith(value, "\n"))
      return;
  } else if (channel_->format() == RecordFormat::kString) {
    AppendJsonString(value, line);
  } else {
    AppendJsonString(absl::Base64Escape(value), line);
  }
  line->append(with_metadata ? "}\n" : "\n");
}

void AppendRecordMetadata(const ChannelRecord& record, std::string* out) {
  out->append("\"partitionKey\":");
  AppendJsonString(ToUtf8(record.partition_key), out);
  out->append(",\"sequenceNumber\":");
  AppendJsonString(record.sequence_number, out);
  if (record.sub_sequence_number.has_value())
    absl::StrAppend(out,
                    ",\"subSequenceNumber\":", *record.sub_sequence_number);
  absl::StrAppend(out, ",\"approximateArrivalTimestamp\":\"",
                  absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ",
                                   absl::FromUnixMillis(record.arrival_ms),
                                   absl::UTCTimeZone()),
                  "\"");
  AppendHeadersField(record.headers, out);
}

Column ColumnsWithMetadata(const Column* data) {
  Column columns;
  columns.Add("partitionKey", Column(Column::Type::kString));
  columns.Add("sequenceNumber", Column(Column::Type::kString));
  columns.Add("subSequenceNumber", Column(Column::Type::kBigint));
  columns.Add("approximateArrivalTimestamp", Column(Column::Type::kTimestamp));
  if (data != nullptr) columns.Add("data", *data);
  return columns;
}

Column ColumnsOfHeaders() {
  Column header;
  header.Add("name", Column(Column::Type::kString));
  header.Add("value", Column(Column::Type::kString));
  Column columns;
  columns.Add("headers", Column::Of(Column::Type::kArray, std::move(header)));
  return columns;
}

}  // namespace trireme
