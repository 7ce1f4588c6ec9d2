// ExactNumber is the value of a JSON number, without rounding. It says which
// column types can hold that value.
#ifndef TRIREME_SERVER_DELIVERY_PARQUET_EXACT_NUMBER_H_
#define TRIREME_SERVER_DELIVERY_PARQUET_EXACT_NUMBER_H_

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"

namespace trireme {

class ExactNumber {
 public:
  // `literal` must be a JSON number, and must outlive this object.
  explicit ExactNumber(absl::string_view literal);

  // It was written without a decimal point and without an exponent.
  bool is_integer_literal() const { return is_integer_literal_; }
  // The digits that it needs before and after the decimal point.
  int64_t integer_digits() const;
  int64_t scale() const { return std::max<int64_t>(0, -exponent_); }

  std::optional<int64_t> AsInt64() const;
  // Whether the nearest double prints as the same digits. An integer literal
  // must be that double exactly.
  bool FitsDouble() const;
  // Without an exponent. Check integer_digits() and scale() first.
  std::string ToPlainText() const;

 private:
  bool HasValueOf(absl::string_view literal) const;

  absl::string_view literal_;
  bool is_integer_literal_ = true;
  bool is_negative_ = false;
  // The value is digits_ times ten to the power of exponent_. There are no
  // leading or trailing zeros, so zero has no digits.
  std::string digits_;
  int64_t exponent_ = 0;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_PARQUET_EXACT_NUMBER_H_
