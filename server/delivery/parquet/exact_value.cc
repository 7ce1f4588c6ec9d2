#include "server/delivery/parquet/exact_value.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/time/civil_time.h"
#include "absl/time/time.h"
#include "server/delivery/parquet/exact_number.h"

namespace trireme {
namespace {

constexpr size_t kMicrosecondDigits = 6;
constexpr absl::string_view kDatePattern = "0000-00-00";
constexpr absl::string_view kTimePattern = "00:00:00";

// `pattern` has a zero for each digit.
bool ConsumePattern(absl::string_view pattern, absl::string_view* text) {
  if (text->size() < pattern.size()) return false;
  for (size_t i = 0; i < pattern.size(); ++i) {
    const char c = (*text)[i];
    if (pattern[i] == '0' ? !absl::ascii_isdigit(c) : c != pattern[i])
      return false;
  }
  text->remove_prefix(pattern.size());
  return true;
}

bool IsDateText(absl::string_view text) {
  absl::CivilDay day;
  absl::string_view rest = text;
  return ConsumePattern(kDatePattern, &rest) && rest.empty() &&
         absl::ParseCivilTime(text, &day) && day.year() > 0;
}

// The time in UTC, if the text is RFC 3339 and has whole microseconds.
std::optional<std::string> TimestampText(absl::string_view text) {
  absl::string_view rest = text;
  if (!ConsumePattern(kDatePattern, &rest) ||
      !absl::ConsumePrefix(&rest, "T") || !ConsumePattern(kTimePattern, &rest))
    return std::nullopt;
  // A leap second would become the next second.
  if (text[text.size() - rest.size() - 2] == '6') return std::nullopt;
  if (absl::ConsumePrefix(&rest, ".")) {
    const absl::string_view fraction =
        rest.substr(0, rest.find_first_not_of("0123456789"));
    if (fraction.find_first_not_of('0', kMicrosecondDigits) !=
        absl::string_view::npos)
      return std::nullopt;
  }
  absl::Time time;
  if (!absl::ParseTime(absl::RFC3339_full, text, &time, nullptr) ||
      absl::ToCivilYear(time, absl::UTCTimeZone()).year() < 1)
    return std::nullopt;
  return absl::FormatTime("%E4Y-%m-%d %H:%M:%E6S", time, absl::UTCTimeZone());
}

bool AppendLiteral(absl::string_view text, std::string* out) {
  out->append(text.data(), text.size());
  return true;
}

bool AppendQuoted(absl::string_view text, std::string* out) {
  AppendJsonString(text, out);
  return true;
}

bool AppendExactNumber(absl::string_view literal, const Column& column,
                       std::string* out) {
  // Most numbers are short integers, which both types hold as they are written.
  constexpr size_t kShortDigits = 9;
  if ((column.type() == Column::Type::kBigint ||
       column.type() == Column::Type::kInt) &&
      literal.size() <= kShortDigits &&
      std::ranges::all_of(literal, [](char c) { return c >= '0' && c <= '9'; }))
    return AppendLiteral(literal, out);
  const ExactNumber number(literal);
  if (column.type() == Column::Type::kDouble)
    return number.FitsDouble() && AppendLiteral(literal, out);
  if (column.type() == Column::Type::kDecimal) {
    // As a string, it does not pass through a double.
    return number.scale() <= column.scale() &&
           number.integer_digits() <= column.precision() - column.scale() &&
           AppendQuoted(number.ToPlainText(), out);
  }
  const std::optional<int64_t> integer = number.AsInt64();
  if (!integer.has_value()) return false;
  return (column.type() == Column::Type::kBigint ||
          std::in_range<int32_t>(*integer)) &&
         AppendLiteral(absl::AlphaNum(*integer).Piece(), out);
}

}  // namespace

bool AppendExactValue(const JsonNode& value, const Column& column,
                      std::string* out) {
  const bool is_string = value.kind == JsonNode::Kind::kString;
  switch (column.type()) {
    case Column::Type::kBoolean:
      return value.kind == JsonNode::Kind::kBoolean &&
             AppendLiteral(value.text, out);
    case Column::Type::kString:
      return is_string && AppendQuoted(value.text, out);
    case Column::Type::kDate:
      return is_string && IsDateText(value.text) &&
             AppendQuoted(value.text, out);
    case Column::Type::kTimestamp:
    case Column::Type::kTimestampTz: {
      const auto time = is_string ? TimestampText(value.text) : std::nullopt;
      const bool has_zone = column.type() == Column::Type::kTimestampTz;
      return time.has_value() &&
             AppendQuoted(has_zone ? *time + "+00" : *time, out);
    }
    case Column::Type::kJson: {
      std::string json;
      AppendJsonText(value, &json);
      return AppendQuoted(json, out);
    }
    default:
      return value.kind == JsonNode::Kind::kNumber &&
             AppendExactNumber(value.text, column, out);
  }
}

}  // namespace trireme
