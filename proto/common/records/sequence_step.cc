#include "proto/common/records/sequence_step.h"

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstring>

#include "absl/numeric/int128.h"
#include "proto/common/check.h"

namespace trireme {
namespace {

// A number is added in groups of eight digits, each of which is one word.
constexpr size_t kDigitGroups = 7;
constexpr uint64_t kDigitGroupBase = 100'000'000;
constexpr uint64_t kZeroDigits = 0x3030303030303030;
// 2^80, with its lowest group first.
constexpr uint64_t kStepGroups[kDigitGroups] = {74'706'176, 96'146'291,
                                                20'892'581, 1};
static_assert(std::endian::native == std::endian::little);

// Joins the digits in pairs, then in fours, and then all eight.
uint64_t ReadDigitGroup(const char* digits) {
  uint64_t word = 0;
  std::memcpy(&word, digits, sizeof(word));
  word -= kZeroDigits;
  word = (word * 10 + (word >> 8)) & 0x00ff00ff00ff00ff;
  word = (word * 100 + (word >> 16)) & 0x0000ffff0000ffff;
  return (word * 10'000 + (word >> 32)) & 0xffffffff;
}

// The reverse. The multiplications divide each part by 100, and then by 10.
void WriteDigitGroup(uint64_t value, char* digits) {
  uint64_t word = value / 10'000 | value % 10'000 << 32;
  const uint64_t hundreds = (word * 10'486 >> 20) & 0x0000007f0000007f;
  word = hundreds | (word - 100 * hundreds) << 16;
  const uint64_t tens = (word * 103 >> 10) & 0x000f000f000f000f;
  word = (tens | (word - 10 * tens) << 8) + kZeroDigits;
  std::memcpy(digits, &word, sizeof(word));
}

}  // namespace

bool IsFullSequenceNumber(absl::string_view text) {
  return text.size() == 8 * kDigitGroups &&
         std::ranges::all_of(text, [](char c) { return c >= '0' && c <= '9'; });
}

bool AdvanceSequenceNumber(uint32_t records, std::string* number) {
  char* digits = number->data() + number->size();
  uint64_t carry = 0;
  for (const uint64_t step : kStepGroups) {
    carry += step * records;
    if (carry == 0) break;
    digits -= 8;
    carry += ReadDigitGroup(digits);
    WriteDigitGroup(carry % kDigitGroupBase, digits);
    carry /= kDigitGroupBase;
  }
  return carry == 0;
}

// Adding 246 to each digit makes a sum of ten or more carry into the next byte.
void IncrementSequenceNumber(std::string* number) {
  constexpr char kStep[8 * kDigitGroups + 1] =
      "00000000000000000000000000000001208925819614629174706176";
  constexpr size_t kStepBegin = 24;  // The groups before it are zero.
  constexpr uint64_t kEachByte = 0x0101010101010101;
  const auto digits = [](const char* at) {
    uint64_t word = 0;
    std::memcpy(&word, at, sizeof(word));
    return __builtin_bswap64(word - kZeroDigits);
  };
  CHECK(number->size() == 8 * kDigitGroups, "not a sequence number");
  absl::uint128 carry = 0;
  for (size_t at = number->size(); at > 0 && (at > kStepBegin || carry != 0);) {
    at -= sizeof(uint64_t);
    carry += digits(number->data() + at) + digits(&kStep[at]);
    carry += 246 * kEachByte;
    const uint64_t sums = absl::Uint128Low64(carry);
    const uint64_t excess = 246 * (sums >> 7 & kEachByte);
    const uint64_t word = __builtin_bswap64(sums - excess) + kZeroDigits;
    std::memcpy(number->data() + at, &word, sizeof(word));
    carry >>= 64;
  }
}

}  // namespace trireme
