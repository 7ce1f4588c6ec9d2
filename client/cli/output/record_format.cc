#include "client/cli/output/record_format.h"

#include <optional>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "client/cli/output/record_text.h"

namespace trireme::cli {
namespace {

// %v is rpk's name for %s.
constexpr absl::string_view kTemplateVerbs = "svkhSpoT";

std::optional<char> TemplateEscape(absl::string_view pair) {
  if (pair == "%%") return '%';
  if (pair == "\\\\") return '\\';
  if (pair == "\\n") return '\n';
  if (pair == "\\r") return '\r';
  if (pair == "\\t") return '\t';
  if (pair == "\\0") return '\0';
  return std::nullopt;
}

void AppendTemplateValue(char verb, absl::string_view shard_id,
                         const client::UserRecord& record, std::string* out) {
  switch (verb) {
    case 's':
    case 'v':
      out->append(record.data);
      break;
    case 'k':
      out->append(record.partition_key);
      break;
    case 'h':
      AppendHeadersText(record.headers, out);
      break;
    case 'S':
      absl::StrAppend(out, record.data.size());
      break;
    case 'p':
      absl::StrAppend(out, shard_id);
      break;
    case 'o':
      AppendPositionText(record, out);
      break;
    case 'T':
      absl::StrAppend(out,
                      absl::ToUnixMillis(record.approximate_arrival_timestamp));
      break;
    default:
      break;
  }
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
                       "' in the template; use %s, %k, %h, %S, %p, %o, %T, "
                       "%%, \\n, \\r, \\t, \\0 or \\\\"));
    }
  }
  return format;
}

void RecordFormat::Append(absl::string_view shard_id,
                          const client::UserRecord& record, std::string* out,
                          absl::string_view first_fields) const {
  if (parts_.empty())
    return AppendReadableRecordLine(shard_id, record, first_fields, out);
  for (const Part& part : parts_) {
    out->append(part.text);
    AppendTemplateValue(part.verb, shard_id, record, out);
  }
}

}  // namespace trireme::cli
