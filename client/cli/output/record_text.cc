#include "client/cli/output/record_text.h"

#include <algorithm>
#include <array>
#include <cstddef>

#include "absl/strings/str_cat.h"
#include "client/cli/output/format.h"
#include "client/cli/output/json_text.h"
#include "client/cli/output/plain_prefix.h"
#include "proto/common/text/base64.h"
#include "proto/common/text/utf8.h"

namespace trireme::cli {
namespace {

// Appends some of the text before its first control character, and returns how
// much. Quotes can be so frequent that a branch for them would take most of the
// time.
size_t AppendUntilControl(absl::string_view text, std::string* out) {
  constexpr size_t kChunkBytes = 256;
  std::array<char, 2 * kChunkBytes> buffer;
  const size_t end = std::min(text.size(), kChunkBytes);
  size_t size = 0;
  size_t i = 0;
  for (; i < end && static_cast<unsigned char>(text[i]) >= ' '; ++i) {
    buffer[size] = '\\';
    size += static_cast<size_t>(text[i] == '"') +
            static_cast<size_t>(text[i] == '\\');
    buffer[size++] = text[i];
  }
  out->append(buffer.data(), size);
  return i;
}

void AppendControlEscape(char c, std::string* out) {
  constexpr absl::string_view kEscaped = "\b\f\n\r\t";
  constexpr absl::string_view kLetters = "bfnrt";
  if (const size_t index = kEscaped.find(c); index != kEscaped.npos) {
    out->push_back('\\');
    out->push_back(kLetters[index]);
  } else {
    absl::StrAppend(out, "\\u", absl::Hex(c, absl::kZeroPad4));
  }
}

void AppendBase64String(absl::string_view bytes, std::string* out) {
  out->push_back('"');
  AppendBase64(bytes, out);
  out->push_back('"');
}

void AppendShardField(absl::string_view shard_id, std::string* out) {
  out->append(R"("ShardId":)");
  AppendJsonString(shard_id, out);
  out->push_back(',');
}

void AppendPositionFields(const client::UserRecord& record, std::string* out) {
  out->append(R"("SequenceNumber":)");
  AppendJsonString(record.position.sequence_number, out);
  if (!record.aggregated) return;
  absl::StrAppend(out, R"(,"SubSequenceNumber":)",
                  record.position.sub_sequence_number);
}

void AppendArrivalField(const client::UserRecord& record, std::string* out) {
  out->append(R"(,"ApproximateArrivalTimestamp":")");
  AppendTimeText(record.approximate_arrival_timestamp, out);
  out->push_back('"');
}

void AppendKeyFields(const client::UserRecord& record, std::string* out) {
  if (!record.partition_key.empty()) {
    out->append(R"(,"PartitionKey":)");
    AppendJsonString(record.partition_key, out);
  }
  if (!record.explicit_hash_key.empty()) {
    out->append(R"(,"ExplicitHashKey":)");
    AppendJsonString(record.explicit_hash_key, out);
  }
}

void AppendHeaderObjects(const std::vector<client::Header>& headers,
                         bool shows_text, std::string* out) {
  out->push_back('[');
  for (const client::Header& header : headers) {
    if (&header != headers.data()) out->push_back(',');
    out->append(R"({"Name":)");
    AppendJsonString(header.name, out);
    if (shows_text && IsUtf8(header.value)) {
      out->append(R"(,"Value":)");
      AppendJsonString(header.value, out);
    } else {
      out->append(shows_text ? R"(,"ValueBase64":)" : R"(,"Value":)");
      AppendBase64String(header.value, out);
    }
    out->push_back('}');
  }
  out->push_back(']');
}

void AppendReadableDataFields(const std::string& data, std::string* out) {
  if (IsJsonText(data)) {
    // It is spliced in as text, because parsing it would round numbers. Valid
    // JSON has line breaks only between tokens, where they mean nothing.
    out->append(R"(,"DataFormat":"json","Data":)");
    const auto begin = static_cast<ptrdiff_t>(out->size());
    out->append(data);
    const auto breaks = [](char c) { return c == '\n' || c == '\r'; };
    out->erase(std::remove_if(out->begin() + begin, out->end(), breaks),
               out->end());
  } else if (IsUtf8(data)) {
    out->append(R"(,"DataFormat":"text","Data":)");
    AppendJsonString(data, out);
  } else {
    out->append(R"(,"DataFormat":"binary","DataBase64":)");
    AppendBase64String(data, out);
  }
}

}  // namespace

void AppendJsonString(absl::string_view text, std::string* out) {
  const size_t plain = PlainPrefixBytes<'"', '\\'>(text);
  if (plain < text.size() && !IsUtf8(text)) {
    out->append(Dump(Json(std::string(text)), false));
    return;
  }
  out->push_back('"');
  out->append(text.data(), plain);
  for (text.remove_prefix(plain); !text.empty();) {
    const size_t taken = AppendUntilControl(text, out);
    if (taken == 0) AppendControlEscape(text.front(), out);
    text.remove_prefix(std::max<size_t>(taken, 1));
  }
  out->push_back('"');
}

void AppendTimeText(absl::Time time, std::string* out) {
  // Neighboring records usually arrived in the same put.
  thread_local absl::Time previous;
  thread_local std::string text = TimeText(previous);
  if (time != previous) {
    previous = time;
    text = TimeText(time);
  }
  out->append(text);
}

void AppendPositionText(const client::UserRecord& record, std::string* out) {
  out->append(record.position.sequence_number);
  if (record.aggregated)
    absl::StrAppend(out, ":", record.position.sub_sequence_number);
}

void AppendHeadersText(const std::vector<client::Header>& headers,
                       std::string* out) {
  for (const client::Header& header : headers) {
    if (&header != headers.data()) out->push_back(',');
    AppendDataText(header.name, out);
    out->push_back('=');
    AppendDataText(header.value, out);
  }
}

void AppendHeadersJson(const std::vector<client::Header>& headers,
                       std::string* out) {
  AppendHeaderObjects(headers, /*shows_text=*/false, out);
}

void AppendRecordLine(absl::string_view shard_id,
                      const client::UserRecord& record, std::string* out) {
  out->push_back('{');
  AppendShardField(shard_id, out);
  AppendPositionFields(record, out);
  AppendArrivalField(record, out);
  out->append(R"(,"Data":)");
  AppendBase64String(record.data, out);
  AppendKeyFields(record, out);
  if (!record.headers.empty()) {
    out->append(R"(,"Headers":)");
    AppendHeadersJson(record.headers, out);
  }
  out->append("}\n");
}

void AppendReadableRecordLine(absl::string_view shard_id,
                              const client::UserRecord& record,
                              absl::string_view first_fields,
                              std::string* out) {
  absl::StrAppend(out, "{", first_fields);
  if (!shard_id.empty()) AppendShardField(shard_id, out);
  AppendPositionFields(record, out);
  // A queue's records may come without a time.
  if (record.approximate_arrival_timestamp != absl::UnixEpoch())
    AppendArrivalField(record, out);
  AppendKeyFields(record, out);
  if (!record.headers.empty()) {
    out->append(R"(,"Headers":)");
    AppendHeaderObjects(record.headers, /*shows_text=*/true, out);
  }
  AppendReadableDataFields(record.data, out);
  out->append("}\n");
}

}  // namespace trireme::cli
