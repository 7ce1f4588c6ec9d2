#include "proto/common/text/byte_size.h"

#include <algorithm>
#include <array>
#include <cmath>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

namespace trireme {
namespace {

constexpr absl::string_view kLetters = "kmgt";
constexpr std::array<absl::string_view, 5> kUnits = {"", "KiB", "MiB", "GiB",
                                                     "TiB"};
constexpr uint64_t kBinary = 1024;

// Of one unit; 0: there is none of that name.
double BytesOfUnit(absl::string_view unit) {
  if (unit.empty() || unit == "b") return 1;
  const size_t power = kLetters.find(unit.front());
  if (power == absl::string_view::npos) return 0;
  const absl::string_view rest = unit.substr(1);
  if (!rest.empty() && rest != "b" && rest != "i" && rest != "ib") return 0;
  const double base = rest == "b" ? 1000 : kBinary;
  return std::pow(base, static_cast<double>(power + 1));
}

// Digits with at most one point between them: no sign, no exponent.
std::optional<double> ParseAmount(absl::string_view digits) {
  double amount = 0;
  if (digits.empty() || !absl::ascii_isdigit(digits.front()) ||
      !absl::ascii_isdigit(digits.back()) ||
      !absl::SimpleAtod(digits, &amount)) {
    return std::nullopt;
  }
  return amount;
}

// Splits behind the number; spaces between it and the unit are left out.
std::pair<absl::string_view, absl::string_view> Split(absl::string_view text) {
  const size_t end =
      std::min(text.find_first_not_of("0123456789."), text.size());
  return {text.substr(0, end),
          absl::StripLeadingAsciiWhitespace(text.substr(end))};
}

}  // namespace

std::optional<uint64_t> ParseByteSize(absl::string_view text) {
  const auto [digits, unit] = Split(text);
  // Exactly, where a double would round.
  uint64_t whole = 0;
  if (unit.empty() && absl::SimpleAtoi(digits, &whole)) return whole;
  const std::optional<double> amount = ParseAmount(digits);
  const double unit_bytes = BytesOfUnit(absl::AsciiStrToLower(unit));
  if (!amount.has_value() || unit_bytes == 0) return std::nullopt;
  const double bytes = *amount * unit_bytes;
  constexpr double kBytesEnd = 18446744073709551616.0;  // 2^64
  if (bytes >= kBytesEnd) return std::nullopt;
  return static_cast<uint64_t>(bytes);
}

std::optional<uint64_t> ParseByteSizeOrPart(absl::string_view text,
                                            uint64_t whole) {
  const auto [digits, unit] = Split(text);
  if (unit != "%") return ParseByteSize(text);
  constexpr double kPercents = 100;
  const std::optional<double> percents = ParseAmount(digits);
  if (!percents.has_value() || *percents > kPercents) return std::nullopt;
  return static_cast<uint64_t>(static_cast<double>(whole) * *percents /
                               kPercents);
}

std::string ByteSizeText(uint64_t bytes) {
  size_t unit = 0;
  while (bytes > 0 && bytes % kBinary == 0 && unit + 1 < kUnits.size()) {
    bytes /= kBinary;
    ++unit;
  }
  return absl::StrCat(bytes, kUnits[unit]);
}

}  // namespace trireme
