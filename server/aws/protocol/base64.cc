#include "server/aws/protocol/base64.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstring>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "proto/common/text/utf8.h"
#include "storage/base/fixed_ints.h"

namespace trireme {
namespace {

constexpr size_t kShownTextMax = 256;

constexpr char kBase64Digits[] =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
constexpr uint32_t kNoDigit = 1U << 24;

// What a character adds to the three bytes of its group, for each of the four
// places. The bytes are in the order of a little-endian word.
constexpr auto kDigitBits = [] {
  std::array<std::array<uint32_t, 256>, 4> tables = {};
  for (uint32_t place = 0; place < 4; ++place) {
    tables[place].fill(kNoDigit);
    for (uint32_t digit = 0; digit < 64; ++digit) {
      const uint32_t bits = digit << (18 - 6 * place);
      tables[place][static_cast<uint8_t>(kBase64Digits[digit])] =
          bits >> 16 | (bits & 0xff00) | (bits & 0xff) << 16;
    }
  }
  return tables;
}();

uint32_t DecodeGroup(const char* text) {
  return kDigitBits[0][static_cast<uint8_t>(text[0])] |
         kDigitBits[1][static_cast<uint8_t>(text[1])] |
         kDigitBits[2][static_cast<uint8_t>(text[2])] |
         kDigitBits[3][static_cast<uint8_t>(text[3])];
}

size_t PaddingOf(absl::string_view text) {
  return absl::EndsWith(text, "==") ? 2 : absl::EndsWith(text, "=") ? 1 : 0;
}

std::string Wrong(absl::string_view text, absl::string_view why) {
  return absl::StrCat("'", Utf8Prefix(text, kShownTextMax),
                      "' can not be converted to a Blob: ", why);
}

bool IsBase64Digit(char c) {
  return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '+' ||
         c == '/';
}

std::string WhyInvalid(absl::string_view text) {
  const size_t characters = Utf8Characters(text);
  if (characters % 4 != 0) {
    return Wrong(text, absl::StrCat("Base64 encoded length is expected a "
                                    "multiple of 4 bytes but found: ",
                                    characters));
  }
  const absl::string_view digits =
      text.substr(0, text.size() - PaddingOf(text));
  const auto bad =
      std::find_if_not(digits.begin(), digits.end(), IsBase64Digit);
  if (bad == digits.end())
    return Wrong(text, "Invalid last non-pad Base64 character dectected");
  // All of a character, which may have several bytes.
  absl::string_view character =
      text.substr(static_cast<size_t>(bad - digits.begin()));
  while (Utf8Characters(character) > 1) character.remove_suffix(1);
  return Wrong(text, absl::StrCat("Invalid Base64 character: '",
                                  Utf8Prefix(character, 4), "'"));
}

}  // namespace

std::optional<std::string> DecodeBase64(absl::string_view text,
                                        std::vector<uint8_t>* bytes) {
  bytes->resize(text.size());
  const std::optional<size_t> size =
      TryDecodeBase64(text, reinterpret_cast<char*>(bytes->data()));
  bytes->resize(size.value_or(0));
  if (!size.has_value()) return WhyInvalid(text);
  return std::nullopt;
}

std::optional<size_t> TryDecodeBase64(absl::string_view text, char* out) {
  if (text.size() % 4 != 0) return std::nullopt;
  if (text.empty()) return 0;
  const char* const last = text.data() + text.size() - 4;
  uint32_t seen = 0;
  for (const char* group = text.data(); group != last; group += 4, out += 3) {
    const uint32_t bytes = DecodeGroup(group);
    seen |= bytes;
    StoreLittle(bytes, out);
  }
  const size_t padding = PaddingOf(text);
  char padded[] = "AAAA";
  std::memcpy(padded, last, 4 - padding);
  const uint32_t bytes = DecodeGroup(padded);
  StoreLittle(bytes, out);
  // The bytes that the padding stands for must have no bits of the last digit.
  if (seen >= kNoDigit || bytes >> (24 - 8 * padding) != 0) return std::nullopt;
  return text.size() / 4 * 3 - padding;
}

}  // namespace trireme
