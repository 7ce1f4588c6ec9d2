// A range of IP addresses: 10.0.0.0/8, 2001:db8::/32, or one address. It is
// inline, because the client library is also built without the rest.
#ifndef TRIREME_PROTO_COMMON_TEXT_ADDRESS_RANGE_H_
#define TRIREME_PROTO_COMMON_TEXT_ADDRESS_RANGE_H_

#include <arpa/inet.h>

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/numeric/int128.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"

namespace trireme {

class AddressRange {
 public:
  static std::optional<AddressRange> Parse(absl::string_view text) {
    const std::pair<absl::string_view, absl::string_view> parts =
        absl::StrSplit(text, absl::MaxSplits('/', 1));
    const std::optional<absl::uint128> first = ReadAddress(parts.first);
    const int bits_max = IsVersion4(parts.first) ? 32 : 128;
    int bits = bits_max;
    if (!first.has_value() || (absl::StrContains(text, '/') &&
                               (!absl::SimpleAtoi(parts.second, &bits) ||
                                bits < 0 || bits > bits_max)))
      return std::nullopt;
    AddressRange range;
    range.first_ = *first;
    if (bits_max - bits < 128)
      range.mask_ = absl::Uint128Max() << (bits_max - bits);
    return range;
  }
  static bool IsRange(absl::string_view text) {
    return Parse(text).has_value();
  }

  // False for text that is not an address.
  bool Contains(absl::string_view address) const {
    const std::optional<absl::uint128> number = ReadAddress(address);
    return number.has_value() && ((*number ^ first_) & mask_) == 0;
  }

 private:
  static bool IsVersion4(absl::string_view address) {
    return !absl::StrContains(address, ':');
  }
  // An address of version 4 is read as ::ffff:a.b.c.d.
  static std::optional<absl::uint128> ReadAddress(absl::string_view text) {
    const std::string address =
        absl::StrCat(IsVersion4(text) ? "::ffff:" : "", text);
    std::array<uint8_t, 16> bytes{};
    if (absl::StrContains(text, '\0') ||
        inet_pton(AF_INET6, address.c_str(), bytes.data()) != 1)
      return std::nullopt;
    absl::uint128 number = 0;
    for (const uint8_t byte : bytes) number = number << 8 | byte;
    return number;
  }

  absl::uint128 first_ = 0;
  absl::uint128 mask_ = 0;  // The bits that all of the range have in common.
};

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_TEXT_ADDRESS_RANGE_H_
