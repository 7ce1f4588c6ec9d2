#include "server/delivery/parquet/hive_value.h"

#include <array>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <system_error>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/charconv.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/time/civil_time.h"
#include "absl/time/time.h"
#include "proto/common/text/utf8.h"
#include "server/delivery/parquet/exact_number.h"

namespace trireme {
namespace {

constexpr size_t kFractionDigitsMax = 9;
// The OpenX SerDe reads an integer of this many characters as milliseconds.
constexpr size_t kEpochMillisecondsBytesMin = 13;
// More digits than any date or time in the range has.
constexpr int64_t kEpochDigitsMax = 15;
constexpr int64_t kEpochScaleMax = 400;
constexpr int64_t kYearMax = 9'999;

absl::string_view TakeDigits(absl::string_view* text) {
  const absl::string_view digits =
      text->substr(0, text->find_first_not_of("0123456789"));
  text->remove_prefix(digits.size());
  return digits;
}

// Also takes the forms that strings have and JSON does not: +1, 007, .5 and 5.
std::optional<ExactNumber> NumberInText(absl::string_view text) {
  absl::string_view rest = text;
  if (absl::ConsumePrefix(&rest, "+")) {
    text = rest;
  } else {
    absl::ConsumePrefix(&rest, "-");
  }
  size_t digits = TakeDigits(&rest).size();
  if (absl::ConsumePrefix(&rest, ".")) digits += TakeDigits(&rest).size();
  if (absl::ConsumePrefix(&rest, "e") || absl::ConsumePrefix(&rest, "E")) {
    if (!absl::ConsumePrefix(&rest, "-")) absl::ConsumePrefix(&rest, "+");
    if (TakeDigits(&rest).empty()) return std::nullopt;
  }
  if (digits == 0 || !rest.empty()) return std::nullopt;
  return ExactNumber(text);
}

template <typename Integer>
std::optional<std::string> HiveIntegerText(absl::string_view text) {
  const std::optional<ExactNumber> number = NumberInText(text);
  const std::optional<int64_t> value =
      number.has_value() ? number->AsInt64() : std::nullopt;
  if (!value.has_value() || !std::in_range<Integer>(*value))
    return std::nullopt;
  return absl::StrCat(*value);
}

template <typename Real>
std::optional<std::string> HiveRealText(absl::string_view text) {
  if (text == "NaN" || text == "Infinity" || text == "-Infinity")
    return std::string(text);
  if (!NumberInText(text).has_value()) return std::nullopt;
  absl::ConsumePrefix(&text, "+");
  Real value = 0;
  const std::errc error = absl::from_chars(text.begin(), text.end(), value).ec;
  // A number that is too small is out of range too, and rounds to zero.
  if (error != std::errc() && value != 0) return std::nullopt;
  std::array<char, 32> shortest;
  return std::string(
      shortest.data(),
      std::to_chars(shortest.begin(), shortest.end(), value).ptr);
}

std::optional<std::string> HiveDecimalText(absl::string_view text,
                                           const Column& column) {
  const std::optional<ExactNumber> number = NumberInText(text);
  if (!number.has_value() || number->scale() > column.scale() ||
      number->integer_digits() > column.precision() - column.scale())
    return std::nullopt;
  return number->ToPlainText();
}

std::optional<std::string> HiveBinaryText(absl::string_view base64) {
  std::string bytes;
  if (!absl::Base64Unescape(base64, &bytes)) return std::nullopt;
  constexpr absl::string_view kHexDigits = "0123456789abcdef";
  std::string text;
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    if (absl::ascii_isprint(byte) && c != '\\' && c != '\'' && c != '"') {
      text.push_back(c);
    } else {
      text.append({'\\', 'x', kHexDigits[byte / 16], kHexDigits[byte % 16]});
    }
  }
  return text;
}

// Takes from `digits_min` to `digits_max` digits after `prefix`.
bool TakeTimeField(absl::string_view prefix, size_t digits_min,
                   size_t digits_max, absl::string_view* text, int* value) {
  if (!absl::ConsumePrefix(text, prefix)) return false;
  absl::string_view field = text->substr(0, digits_max);
  const absl::string_view digits = TakeDigits(&field);
  text->remove_prefix(digits.size());
  return digits.size() >= digits_min && absl::SimpleAtoi(digits, value);
}

// The duration of the digits after a decimal point, in whole nanoseconds.
absl::Duration FractionOfSecond(absl::string_view digits) {
  int64_t nanoseconds = 0;
  for (size_t i = 0; i < kFractionDigitsMax; ++i)
    nanoseconds = nanoseconds * 10 + (i < digits.size() ? digits[i] - '0' : 0);
  return absl::Nanoseconds(nanoseconds);
}

// Nothing or Z for UTC, or else +hh, +hhmm or +hh:mm.
std::optional<absl::Duration> ZoneOffsetInText(absl::string_view text) {
  if (text.empty() || text == "Z" || text == "z") return absl::ZeroDuration();
  const bool is_west = text.front() == '-';
  int hours = 0;
  int minutes = 0;
  if (!TakeTimeField(is_west ? "-" : "+", 2, 2, &text, &hours) || hours > 23)
    return std::nullopt;
  if (!text.empty() &&
      (!TakeTimeField(text.front() == ':' ? ":" : "", 2, 2, &text, &minutes) ||
       minutes > 59 || !text.empty()))
    return std::nullopt;
  return absl::Minutes((is_west ? -1 : 1) * (hours * 60 + minutes));
}

struct CalendarTime {
  absl::Time local;  // As if its zone were UTC.
  absl::Duration offset;
};

// A date, which a time of day and a zone may follow.
std::optional<CalendarTime> CalendarTimeInText(absl::string_view text) {
  int year = 0;
  int month = 0;
  int day = 0;
  if (!TakeTimeField("", 4, 4, &text, &year) ||
      !TakeTimeField("-", 1, 2, &text, &month) ||
      !TakeTimeField("-", 1, 2, &text, &day))
    return std::nullopt;
  const absl::CivilDay date(year, month, day);
  if (date.month() != month || date.day() != day) return std::nullopt;
  absl::Time local = absl::FromCivil(date, absl::UTCTimeZone());
  if (text.empty()) return CalendarTime{local, absl::ZeroDuration()};
  int hour = 0;
  int minute = 0;
  int second = 0;
  if (!absl::StrContains("Tt ", text.front()) ||
      !TakeTimeField(text.substr(0, 1), 2, 2, &text, &hour) ||
      !TakeTimeField(":", 2, 2, &text, &minute) ||
      !TakeTimeField(":", 2, 2, &text, &second) || hour > 23 || minute > 59 ||
      second > 59)
    return std::nullopt;
  local += absl::Hours(hour) + absl::Minutes(minute) + absl::Seconds(second);
  if (absl::ConsumePrefix(&text, ".")) {
    const absl::string_view digits = TakeDigits(&text);
    if (digits.empty() || digits.size() > kFractionDigitsMax)
      return std::nullopt;
    local += FractionOfSecond(digits);
  }
  const std::optional<absl::Duration> offset = ZoneOffsetInText(text);
  if (!offset.has_value()) return std::nullopt;
  return CalendarTime{local, *offset};
}

std::optional<absl::Time> TimeOfEpochNumber(const ExactNumber& number) {
  if (number.integer_digits() > kEpochDigitsMax ||
      number.scale() > kEpochScaleMax)
    return std::nullopt;
  const std::string plain = number.ToPlainText();
  absl::string_view rest = plain;
  const int sign = absl::ConsumePrefix(&rest, "-") ? -1 : 1;
  int64_t whole = 0;
  if (!absl::SimpleAtoi(TakeDigits(&rest), &whole)) return std::nullopt;
  if (number.is_integer_literal() && plain.size() >= kEpochMillisecondsBytesMin)
    return absl::FromUnixMillis(sign * whole);
  return absl::UnixEpoch() +
         sign * (absl::Seconds(whole) +
                 FractionOfSecond(absl::StripPrefix(rest, ".")));
}

std::optional<std::string> TimeTextInRange(absl::string_view format,
                                           absl::Time time) {
  const int64_t year = absl::ToCivilYear(time, absl::UTCTimeZone()).year();
  if (year < 1 || year > kYearMax) return std::nullopt;
  return absl::FormatTime(format, time, absl::UTCTimeZone());
}

// Digits after the microseconds are dropped. A column of nanoseconds would end
// in the year 2262, and rejecting them would reject most records from Go.
std::optional<std::string> HiveTimestampText(absl::string_view text) {
  std::optional<absl::Time> time;
  if (const auto calendar = CalendarTimeInText(text)) {
    time = calendar->local - calendar->offset;
  } else if (const auto number = NumberInText(text)) {
    time = TimeOfEpochNumber(*number);
  }
  if (!time.has_value()) return std::nullopt;
  return TimeTextInRange("%E4Y-%m-%d %H:%M:%E6S", *time);
}

std::optional<std::string> HiveDateText(absl::string_view text) {
  absl::Time time;
  int32_t epoch_days = 0;
  if (const auto calendar = CalendarTimeInText(text)) {
    time = calendar->local;
  } else if (NumberInText(text).has_value() &&
             absl::SimpleAtoi(text, &epoch_days)) {
    time = absl::UnixEpoch() + absl::Hours(24) * epoch_days;
  } else {
    return std::nullopt;
  }
  if ((time - absl::UnixEpoch()) % absl::Hours(24) != absl::ZeroDuration())
    return std::nullopt;
  return TimeTextInRange("%E4Y-%m-%d", time);
}

std::optional<std::string> HiveStringText(const JsonNode& value,
                                          const Column& column) {
  std::string text;
  if (value.kind == JsonNode::Kind::kString) {
    text = std::string(value.text);
  } else {
    AppendJsonText(value, &text);
  }
  if (column.type() != Column::Type::kString &&
      std::cmp_greater(Utf8Characters(text), column.length()))
    return std::nullopt;
  return text;
}

}  // namespace

std::optional<std::string> HiveValueText(const JsonNode& value,
                                         const Column& column) {
  // It is empty for an array or an object, which only a string type can hold.
  const absl::string_view text = value.text;
  switch (column.type()) {
    case Column::Type::kBoolean:
      if (!absl::EqualsIgnoreCase(text, "true") &&
          !absl::EqualsIgnoreCase(text, "false"))
        return std::nullopt;
      return absl::AsciiStrToLower(text);
    case Column::Type::kTinyint:
      return HiveIntegerText<int8_t>(text);
    case Column::Type::kSmallint:
      return HiveIntegerText<int16_t>(text);
    case Column::Type::kInt:
      return HiveIntegerText<int32_t>(text);
    case Column::Type::kBigint:
      return HiveIntegerText<int64_t>(text);
    case Column::Type::kFloat:
      return HiveRealText<float>(text);
    case Column::Type::kDouble:
      return HiveRealText<double>(text);
    case Column::Type::kDecimal:
      return HiveDecimalText(text, column);
    case Column::Type::kString:
    case Column::Type::kVarchar:
    case Column::Type::kChar:
      return HiveStringText(value, column);
    case Column::Type::kBinary:
      if (value.kind != JsonNode::Kind::kString) return std::nullopt;
      return HiveBinaryText(text);
    case Column::Type::kDate:
      return HiveDateText(text);
    case Column::Type::kTimestamp:
      return HiveTimestampText(text);
    default:
      return std::nullopt;
  }
}

}  // namespace trireme
