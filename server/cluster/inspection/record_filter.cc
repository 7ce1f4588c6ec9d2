#include "server/cluster/inspection/record_filter.h"

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "proto/common/text/utf8.h"
#include "re2/re2.h"
#include "server/delivery/parquet/exact_number.h"

namespace trireme {
namespace {

// The same text for 1.10 and 11e-1, without rounding.
std::string NormalNumber(absl::string_view literal) {
  constexpr int64_t kDigitsMax = 400;
  const ExactNumber number(literal);
  if (number.integer_digits() > kDigitsMax || number.scale() > kDigitsMax)
    return std::string(literal);
  return number.ToPlainText();
}

bool LooksLikeJson(absl::string_view data) {
  data = absl::StripLeadingAsciiWhitespace(data);
  return absl::StartsWith(data, "{") || absl::StartsWith(data, "[");
}

// The parser rejects numbers beyond a double, such as 1e400, which are valid
// JSON. As strings they still match their own text. False if there are none.
bool QuoteHugeNumbers(absl::string_view json, std::string* quoted) {
  static const LazyRE2 kNext = {R"(((?:"(?:[^"\\]|\\.)*"|[^"])*?))"
                                R"((-?\d[\d.]*[eE]\+?\d{3,}|-?\d{300}[\d.]*))"};
  re2::StringPiece rest(json.data(), json.size());
  std::string before;
  std::string number;
  while (RE2::Consume(&rest, *kNext, &before, &number))
    absl::StrAppend(quoted, before, "\"", number, "\"");
  if (quoted->empty()) return false;
  quoted->append(rest.data(), rest.size());
  return true;
}

}  // namespace

RecordFilter::RecordFilter(absl::string_view text, absl::string_view json_field,
                           std::optional<std::string> json_value)
    : field_(json_field), value_(std::move(json_value)) {
  if (!text.empty()) {
    RE2::Options options;
    options.set_literal(true);
    options.set_case_sensitive(false);
    options.set_log_errors(false);
    text_ = std::make_unique<RE2>(std::string(text), options);
  }
  if (value_.has_value() && tree_.Parse(*value_).ok() &&
      tree_.root().kind == JsonNode::Kind::kNumber)
    number_ = NormalNumber(tree_.root().text);
}

RecordFilter::~RecordFilter() = default;

absl::StatusOr<bool> RecordFilter::Matches(absl::string_view partition_key,
                                           absl::string_view data) {
  const bool has_text = Contains(partition_key) || Contains(data);
  // JSON may have the text in escapes, as in "M\u00fcller".
  if (!has_text && !absl::StrContains(data, '\\')) return false;
  if (has_text && field_.is_root()) return true;
  ConsumeByteOrderMark(&data);
  if (absl::Status parsed = Parse(data); !parsed.ok()) {
    if (field_.is_root() || !LooksLikeJson(data)) return false;
    return parsed;
  }
  if (!has_text && !ContainsUnescaped(tree_.root())) return false;
  if (field_.is_root()) return true;
  for (const JsonNode& value : tree_.root()) {
    for (const std::string& reading : field_.readings()) {
      if (HasField(value, reading)) return true;
    }
  }
  return false;
}

absl::Status RecordFilter::Parse(absl::string_view data) {
  absl::Status parsed = tree_.ParseSequence(data);
  std::string quoted;
  if (!parsed.ok() && LooksLikeJson(data) && QuoteHugeNumbers(data, &quoted) &&
      tree_.ParseSequence(quoted).ok())
    return absl::OkStatus();
  return parsed;
}

bool RecordFilter::Contains(absl::string_view text) const {
  return text_ == nullptr ||
         RE2::PartialMatch(re2::StringPiece(text.data(), text.size()), *text_);
}

bool RecordFilter::ContainsUnescaped(const JsonNode& node) const {
  if (Contains(node.key) || Contains(node.text)) return true;
  for (const JsonNode& child : node) {
    if (ContainsUnescaped(child)) return true;
  }
  return false;
}

bool RecordFilter::HasField(const JsonNode& node,
                            absl::string_view path) const {
  const bool is_array = node.kind == JsonNode::Kind::kArray;
  size_t index = 0;
  for (const JsonNode& child : node) {
    if (is_array && HasField(child, path)) return true;
    const FieldPath::Match match =
        is_array ? FieldPath::Follow(path, std::to_string(index++))
                 : FieldPath::Follow(path, child.key);
    if (match.is_whole ? HasValue(child)
                       : match.rest.has_value() && HasField(child, *match.rest))
      return true;
  }
  return false;
}

bool RecordFilter::HasValue(const JsonNode& node) const {
  if (!value_.has_value()) return true;
  switch (node.kind) {
    case JsonNode::Kind::kObject:
      return false;
    case JsonNode::Kind::kArray:
      for (const JsonNode& element : node) {
        if (HasValue(element)) return true;
      }
      return false;
    case JsonNode::Kind::kNumber:
      return number_ == NormalNumber(node.text);
    case JsonNode::Kind::kNull:
      return value_ == "null";
    default:
      return node.text == *value_;
  }
}

}  // namespace trireme
