#include "client/cli/lambda/handler_response.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "client/status_macros.h"
#include "proto/common/text/json_scanner.h"
#include "proto/common/text/utf8.h"

namespace trireme::cli {
namespace {

// Splits a valid JSON array into the text of its elements, or an object into
// that of its keys and values. It builds no tree, whatever the depth.
class JsonPieces {
 public:
  explicit JsonPieces(absl::string_view container)
      : rest_(container.substr(1)) {}

  // Empty after the last.
  absl::string_view Next() {
    rest_ = absl::StripLeadingAsciiWhitespace(rest_);
    size_t end = 0;
    JsonScanner().Scan(rest_, &end);
    const absl::string_view piece = rest_.substr(0, end);
    // A comma, a colon or the closing bracket follows.
    rest_ = absl::ClippedSubstr(
        absl::StripLeadingAsciiWhitespace(rest_.substr(end)), 1);
    return piece;
  }

 private:
  absl::string_view rest_;
};

// The value of a JSON string, or else the text itself.
std::string Unquoted(absl::string_view value) {
  if (!absl::StartsWith(value, "\"")) return std::string(value);
  return nlohmann::json::parse(value.begin(), value.end()).get<std::string>();
}

// Empty if `object` is no object or lacks the field. The case of the name is
// ignored, because overlooking a report would skip the records in it.
absl::string_view FieldText(absl::string_view object, absl::string_view name) {
  absl::string_view found;
  if (!absl::StartsWith(object, "{")) return found;
  JsonPieces pieces(object);
  for (auto key = pieces.Next(); !key.empty(); key = pieces.Next()) {
    const absl::string_view value = pieces.Next();
    if (absl::EqualsIgnoreCase(Unquoted(key), name)) found = value;
  }
  return found;
}

absl::Status BadResponse(absl::string_view problem, absl::string_view text) {
  std::string shown(Utf8Prefix(ToUtf8(text), 200));
  std::replace_if(shown.begin(), shown.end(), absl::ascii_iscntrl, ' ');
  return absl::InvalidArgumentError(
      absl::StrCat("the handler's response ", problem, ": ", shown));
}

absl::StatusOr<size_t> FirstFailed(
    absl::string_view failures, absl::Span<const client::UserRecord> records) {
  size_t first = records.size();
  if (failures.empty() || failures == "null") return first;
  if (failures.front() != '[') {
    return BadResponse("has batchItemFailures that are not a list", failures);
  }
  JsonPieces items(failures);
  for (auto item = items.Next(); !item.empty(); item = items.Next()) {
    const std::string id = Unquoted(FieldText(item, "itemIdentifier"));
    // The user records of an aggregate share a number. This finds the first.
    const auto record = std::lower_bound(
        records.begin(), records.end(), id,
        [](const client::UserRecord& candidate, const std::string& number) {
          return candidate.position.sequence_number < number;
        });
    if (record == records.end() || record->position.sequence_number != id) {
      return BadResponse(
          "has a failure whose itemIdentifier is not a sequence number of the "
          "batch",
          item);
    }
    first = std::min(first, static_cast<size_t>(record - records.begin()));
  }
  return first;
}

}  // namespace

absl::StatusOr<HandlerResponse> HandlerResponse::Parse(
    absl::string_view body, const client::Batch& batch, bool reports_failures) {
  HandlerResponse response = {batch.records.size()};
  const bool has_window = batch.window.has_value();
  if (has_window ? batch.window->is_final : !reports_failures) return response;
  body = absl::StripAsciiWhitespace(body);
  const bool is_empty =
      body.empty() || body == "null" || body == "\"\"" || body == "[]";
  // The parser would take a NUL byte for the end of the text.
  if (!is_empty && (body.front() != '{' || absl::StrContains(body, '\0') ||
                    !nlohmann::json::accept(body.begin(), body.end()))) {
    return BadResponse("is not a JSON object", body);
  }
  if (reports_failures) {
    CLIENT_ASSIGN_OR_RETURN(
        response.finished,
        FirstFailed(FieldText(body, "batchItemFailures"), batch.records));
  }
  if (!has_window) return response;
  const absl::string_view state = FieldText(body, "state");
  if (state.empty()) {
    return BadResponse("has no state, which tumbling windows require", body);
  }
  // Go and Java write an empty map as null.
  response.state = std::string(state == "null" ? "{}" : state);
  return response;
}

}  // namespace trireme::cli
