#include "server/delivery/parquet/exact_number.h"

#include <array>
#include <charconv>
#include <cmath>
#include <cstddef>

#include "absl/strings/ascii.h"
#include "absl/strings/charconv.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

namespace trireme {
namespace {

constexpr int64_t kExponentMax = 1'000'000'000;
constexpr int64_t kInt64Digits = 19;
// Every decimal of so many digits survives the trip through a normal double.
constexpr int64_t kSafeDoubleDigits = 15;
constexpr int64_t kSafeDoubleScale = 300;
constexpr size_t kComparedDigitsMax = 310;

int64_t ExponentOf(absl::string_view text) {
  const bool is_negative = absl::ConsumePrefix(&text, "-");
  absl::ConsumePrefix(&text, "+");
  int64_t value = 0;
  for (const char digit : text)
    value = std::min(value * 10 + (digit - '0'), kExponentMax);
  return is_negative ? -value : value;
}

}  // namespace

ExactNumber::ExactNumber(absl::string_view literal) : literal_(literal) {
  is_negative_ = absl::ConsumePrefix(&literal, "-");
  for (size_t i = 0; i < literal.size(); ++i) {
    const char c = literal[i];
    if (absl::ascii_isdigit(c)) {
      if (c != '0' || !digits_.empty()) digits_.push_back(c);
      if (!is_integer_literal_) --exponent_;
      continue;
    }
    is_integer_literal_ = false;
    if (c == '.') continue;
    exponent_ += ExponentOf(literal.substr(i + 1));
    break;
  }
  for (; !digits_.empty() && digits_.back() == '0'; ++exponent_)
    digits_.pop_back();
  if (digits_.empty()) exponent_ = 0;
}

int64_t ExactNumber::integer_digits() const {
  return std::max<int64_t>(0, static_cast<int64_t>(digits_.size()) + exponent_);
}

std::optional<int64_t> ExactNumber::AsInt64() const {
  int64_t value = 0;
  if (scale() > 0 || integer_digits() > kInt64Digits ||
      !absl::SimpleAtoi(ToPlainText(), &value))
    return std::nullopt;
  return value;
}

bool ExactNumber::FitsDouble() const {
  if (digits_.size() <= kSafeDoubleDigits &&
      integer_digits() <= kSafeDoubleDigits && scale() <= kSafeDoubleScale)
    return true;
  double value = 0;
  absl::from_chars(literal_.begin(), literal_.end(), value);
  if (!std::isfinite(value) || digits_.size() > kComparedDigitsMax)
    return false;
  std::array<char, 2 * kComparedDigitsMax> text;
  const auto prints_the_same = [&](auto... format) {
    const char* const end =
        std::to_chars(text.begin(), text.end(), value, format...).ptr;
    return HasValueOf({text.data(), static_cast<size_t>(end - text.data())});
  };
  if (is_integer_literal_) return prints_the_same(std::chars_format::fixed, 0);
  return prints_the_same(std::chars_format::scientific) ||
         prints_the_same(std::chars_format::scientific,
                         static_cast<int>(digits_.size()) - 1);
}

std::string ExactNumber::ToPlainText() const {
  if (digits_.empty()) return "0";
  std::string text = digits_;
  const auto fraction = static_cast<size_t>(scale());
  if (fraction == 0) {
    text.append(static_cast<size_t>(exponent_), '0');
  } else {
    if (text.size() <= fraction)
      text = std::string(fraction + 1 - text.size(), '0') + text;
    text.insert(text.size() - fraction, 1, '.');
  }
  return is_negative_ ? absl::StrCat("-", text) : text;
}

bool ExactNumber::HasValueOf(absl::string_view literal) const {
  const ExactNumber other(literal);
  return other.digits_ == digits_ && other.exponent_ == exponent_;
}

}  // namespace trireme
