#include "server/channels/record_line.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "rapidjson/memorystream.h"
#include "rapidjson/reader.h"
#include "storage/text/utf8.h"

namespace trireme {
namespace {

constexpr absl::string_view kByteOrderMark = "\xEF\xBB\xBF";

std::string Quote(absl::string_view text) {
  return nlohmann::json(std::string(text))
      .dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

// An object's members, but for its braces.
std::string MetadataOf(const client::UserRecord& record) {
  std::string members = absl::StrCat(
      "\"partitionKey\":", Quote(record.partition_key),
      ",\"sequenceNumber\":", Quote(record.position.sequence_number));
  if (record.aggregated) {
    absl::StrAppend(&members, ",\"subSequenceNumber\":",
                    record.position.sub_sequence_number);
  }
  absl::StrAppend(&members, ",\"approximateArrivalTimestamp\":\"",
                  absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ",
                                   record.approximate_arrival_timestamp,
                                   absl::UTCTimeZone()),
                  "\"");
  return members;
}

bool IsJson(absl::string_view text) {
  constexpr unsigned kWhole = rapidjson::kParseIterativeFlag |
                              rapidjson::kParseValidateEncodingFlag |
                              rapidjson::kParseNumbersAsStringsFlag;
  rapidjson::MemoryStream in(text.data(), text.size());
  rapidjson::BaseReaderHandler<> nobody;
  // A zero byte is the end to it.
  return !rapidjson::Reader().Parse<kWhole>(in, nobody).IsError() &&
         in.Tell() == text.size();
}

// On one line: between values any space will do.
absl::StatusOr<std::string> JsonIn(absl::string_view data) {
  absl::ConsumePrefix(&data, kByteOrderMark);
  if (!IsJson(data))
    return absl::InvalidArgumentError("The record is no JSON.");
  std::string json(absl::StripAsciiWhitespace(data));
  std::replace(json.begin(), json.end(), '\n', ' ');
  std::replace(json.begin(), json.end(), '\r', ' ');
  return json;
}

// The value that stands for the record beside its key.
absl::StatusOr<std::string> ValueOf(absl::string_view data,
                                    RecordFormat format) {
  if (format == RecordFormat::kJson) return JsonIn(data);
  if (format == RecordFormat::kByteArray)
    return absl::StrCat("\"", absl::Base64Escape(data), "\"");
  if (!IsUtf8(data))
    return absl::InvalidArgumentError("The record is no text in UTF-8.");
  return Quote(data);
}

// Where the string that begins at `from` ends, behind its quote.
size_t EndOfString(absl::string_view json, size_t from) {
  size_t end = from + 1;
  while (json[end] != '"') end += json[end] == '\\' ? 2 : 1;
  return end + 1;
}

}  // namespace

std::string WithPlainNames(absl::string_view json) {
  std::string plain;
  plain.reserve(json.size());
  size_t at = 0;
  while (at < json.size()) {
    const size_t quote = std::min(json.find('"', at), json.size());
    absl::StrAppend(&plain, json.substr(at, quote - at));
    if (quote == json.size()) break;
    at = EndOfString(json, quote);
    const size_t next = json.find_first_not_of(" \t\r\n", at);
    const size_t begin = plain.size();
    absl::StrAppend(&plain, json.substr(quote, at - quote));
    if (next == absl::string_view::npos || json[next] != ':') continue;
    for (size_t i = begin + 1; i + 1 < plain.size(); ++i) {
      const auto byte = static_cast<unsigned char>(plain[i]);
      if (!absl::ascii_isalnum(byte) && absl::ascii_isascii(byte))
        plain[i] = '_';
    }
    if (plain.size() == begin + 2) plain.insert(begin + 1, 1, '_');
  }
  return plain;
}

absl::StatusOr<std::string> LineOf(const client::UserRecord& record,
                                   const v1::ChannelRow& channel) {
  const auto format = static_cast<RecordFormat>(channel.format());
  if (!channel.with_metadata() && format == RecordFormat::kByteArray)
    return record.data;
  if (!channel.with_metadata() && format == RecordFormat::kString)
    return absl::StrCat(record.data,
                        absl::EndsWith(record.data, "\n") ? "" : "\n");
  absl::StatusOr<std::string> value = ValueOf(record.data, format);
  if (!value.ok()) return value.status();
  if (channel.parquet()) {
    if (!channel.with_metadata() && value->front() != '{')
      return absl::InvalidArgumentError("The record is no JSON object.");
    *value = WithPlainNames(*value);
  }
  if (!channel.with_metadata()) return absl::StrCat(*value, "\n");
  return absl::StrCat("{", MetadataOf(record), ",\"data\":", *value, "}\n");
}

std::string ErrorLineOf(const client::UserRecord& record,
                        absl::string_view problem) {
  return absl::StrCat("{\"errorMessage\":", Quote(problem), ",",
                      MetadataOf(record), ",\"data\":\"",
                      absl::Base64Escape(record.data), "\"}\n");
}

}  // namespace trireme
