#include "server/delivery/channels/firehose/java_time_pattern.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"
#include "absl/time/civil_time.h"
#include "server/delivery/channels/object_key.h"

namespace trireme {
namespace {

constexpr std::array<absl::string_view, 12> kMonthNames = {
    "January", "February", "March",     "April",   "May",      "June",
    "July",    "August",   "September", "October", "November", "December"};
constexpr std::array<absl::string_view, 7> kWeekdayNames = {
    "Monday", "Tuesday",  "Wednesday", "Thursday",
    "Friday", "Saturday", "Sunday"};

// The text of `count` equal letters, or nothing if Trireme lacks that field.
std::optional<std::string> TimeField(char letter, int count,
                                     const absl::TimeZone::CivilInfo& at) {
  const auto number = [count](int64_t value, int count_max) {
    return count > count_max
               ? std::nullopt
               : std::optional(absl::StrFormat("%0*d", count, value));
  };
  const auto year = [&](int64_t value) {
    return number(count == 2 ? value % 100 : value, 4);
  };
  const auto name = [count](absl::string_view full) {
    return count > 4 ? std::nullopt
                     : std::optional<std::string>(
                           count == 4 ? full : full.substr(0, 3));
  };
  const absl::CivilSecond time = at.cs;
  // A week begins on Sunday, and belongs to the year of its last day.
  const absl::CivilDay saturday =
      absl::NextWeekday(absl::CivilDay(time) - 1, absl::Weekday::saturday);
  switch (letter) {
    case 'y':
    case 'u':
      return year(time.year());
    case 'Y':
      return year(saturday.year());
    case 'w':
      return number((absl::GetYearDay(saturday) + 6) / 7, 2);
    case 'M':
      return count <= 2 ? number(time.month(), 2)
                        : name(kMonthNames.at(time.month() - 1));
    case 'd':
      return number(time.day(), 2);
    case 'D':
      return number(absl::GetYearDay(time), 3);
    case 'E':
      return name(
          kWeekdayNames.at(static_cast<size_t>(absl::GetWeekday(time))));
    case 'H':
      return number(time.hour(), 2);
    case 'h':
      return number((time.hour() + 11) % 12 + 1, 2);
    case 'a':
      if (count > 1) return std::nullopt;
      return time.hour() < 12 ? "AM" : "PM";
    case 'm':
      return number(time.minute(), 2);
    case 's':
      return number(time.second(), 2);
    case 'S':
      if (count > 9) return std::nullopt;
      return absl::StrFormat("%09d", absl::ToInt64Nanoseconds(at.subsecond))
          .substr(0, count);
    default:
      return std::nullopt;
  }
}

// `pattern` follows an opening quote. Two quotes in a row stand for one.
bool ConsumeQuoted(absl::string_view* pattern, std::string* out) {
  for (;;) {
    const size_t end = pattern->find('\'');
    if (end == absl::string_view::npos) return false;
    absl::StrAppend(out, pattern->substr(0, end));
    pattern->remove_prefix(end + 1);
    if (!absl::ConsumePrefix(pattern, "'")) return true;
    out->push_back('\'');
  }
}

}  // namespace

absl::StatusOr<std::string> FormatJavaTime(absl::string_view pattern,
                                           absl::Time time,
                                           absl::TimeZone zone) {
  if (pattern.empty())
    return absl::InvalidArgumentError("a timestamp pattern is empty");
  const bool is_any = time == kAnyKeyTime;
  const absl::TimeZone::CivilInfo at =
      is_any ? absl::UTCTimeZone().At(kLateKeyTime) : zone.At(time);
  std::string text;
  while (!pattern.empty()) {
    const char first = pattern[0];
    if (absl::ConsumePrefix(&pattern, "''")) {
      text += '\'';
    } else if (absl::ConsumePrefix(&pattern, "'")) {
      if (!ConsumeQuoted(&pattern, &text))
        return absl::InvalidArgumentError(
            "a timestamp pattern has no closing quote");
    } else if (absl::ascii_isalpha(first) || absl::StrContains("[]{#", first)) {
      const size_t count =
          std::min(pattern.find_first_not_of(first), pattern.size());
      const std::optional<std::string> field =
          TimeField(first, static_cast<int>(count), at);
      if (!field) {
        return absl::InvalidArgumentError(absl::StrCat(
            "'", pattern.substr(0, count),
            "' is not supported in a timestamp pattern; use the letters "
            "yuYwMdDEHhamsS, and put other text in single quotes"));
      }
      text += is_any ? std::string(field->size(), '*') : *field;
      pattern.remove_prefix(count);
    } else {
      text += first;
      pattern.remove_prefix(1);
    }
  }
  return text;
}

}  // namespace trireme
