#include "client/cli/output/record_format.h"

#include <optional>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "client/cli/output/json_text.h"
#include "proto/common/text/utf8.h"

namespace trireme::cli {
namespace {

// %v is rpk's name for %s.
constexpr absl::string_view kTemplateVerbs = "svkSpoT";

std::optional<char> TemplateEscape(absl::string_view pair) {
  if (pair == "%%") return '%';
  if (pair == "\\\\") return '\\';
  if (pair == "\\n") return '\n';
  if (pair == "\\r") return '\r';
  if (pair == "\\t") return '\t';
  if (pair == "\\0") return '\0';
  return std::nullopt;
}

void PrintTemplateValue(std::ostream& out, char verb,
                        absl::string_view shard_id,
                        const client::UserRecord& record) {
  switch (verb) {
    case 's':
    case 'v':
      out << record.data;
      break;
    case 'k':
      out << record.partition_key;
      break;
    case 'S':
      out << record.data.size();
      break;
    case 'p':
      out << shard_id;
      break;
    case 'o':
      out << record.position.sequence_number;
      if (record.aggregated) out << ':' << record.position.sub_sequence_number;
      break;
    case 'T':
      out << absl::ToUnixMillis(record.approximate_arrival_timestamp);
      break;
    default:
      break;
  }
}

// The last two fields of a record's object.
std::string DataFieldsOf(const std::string& data) {
  if (IsJsonText(data)) {
    // Valid JSON has line breaks only between tokens, where they mean nothing.
    return absl::StrCat(R"("DataFormat":"json","Data":)",
                        absl::StrReplaceAll(data, {{"\n", ""}, {"\r", ""}}));
  }
  if (IsUtf8(data)) {
    return absl::StrCat(R"("DataFormat":"text","Data":)",
                        Dump(Json(data), false));
  }
  return absl::StrCat(R"("DataFormat":"binary","DataBase64":")",
                      absl::Base64Escape(data), "\"");
}

void PrintRecordObject(std::ostream& out, absl::string_view shard_id,
                       const client::UserRecord& record, Json fields) {
  if (!shard_id.empty()) fields["ShardId"] = std::string(shard_id);
  fields["SequenceNumber"] = record.position.sequence_number;
  if (record.aggregated) {
    fields["SubSequenceNumber"] = record.position.sub_sequence_number;
  }
  // A queue's records may come without a time.
  if (record.approximate_arrival_timestamp != absl::UnixEpoch()) {
    fields["ApproximateArrivalTimestamp"] =
        TimeText(record.approximate_arrival_timestamp);
  }
  if (!record.partition_key.empty()) {
    fields["PartitionKey"] = record.partition_key;
  }
  if (!record.explicit_hash_key.empty()) {
    fields["ExplicitHashKey"] = record.explicit_hash_key;
  }
  // The data is spliced in as text, because parsing it would round numbers.
  std::string line = Dump(fields, false);
  line.back() = ',';
  out << line << DataFieldsOf(record.data) << "}\n";
}

}  // namespace

absl::StatusOr<RecordFormat> RecordFormat::Parse(absl::string_view text) {
  RecordFormat format;
  if (text == "json") return format;
  if (text == "raw") text = "%s\\n";
  if (!absl::StrContains(text, '%')) {
    return absl::InvalidArgumentError(
        absl::StrCat("unknown format '", text,
                     "'; use json, raw or a template such as '%k %s\\n'"));
  }
  format.parts_.emplace_back();
  for (size_t i = 0; i < text.size(); ++i) {
    Part& part = format.parts_.back();
    if (text[i] != '%' && text[i] != '\\') {
      part.text.push_back(text[i]);
      continue;
    }
    const absl::string_view pair = text.substr(i++, 2);
    if (const std::optional<char> escaped = TemplateEscape(pair)) {
      part.text.push_back(*escaped);
    } else if (pair[0] == '%' && pair.size() == 2 &&
               absl::StrContains(kTemplateVerbs, pair[1])) {
      part.verb = pair[1];
      format.parts_.emplace_back();
    } else {
      return absl::InvalidArgumentError(
          absl::StrCat("unknown '", pair,
                       "' in the template; use %s, %k, %S, %p, %o, %T, %%, "
                       "\\n, \\r, \\t, \\0 or \\\\"));
    }
  }
  return format;
}

void RecordFormat::Print(std::ostream& out, absl::string_view shard_id,
                         const client::UserRecord& record,
                         const Json& extra) const {
  if (parts_.empty()) return PrintRecordObject(out, shard_id, record, extra);
  for (const Part& part : parts_) {
    out << part.text;
    PrintTemplateValue(out, part.verb, shard_id, record);
  }
}

}  // namespace trireme::cli
