#include "proto/common/text/base64.h"

#include <cstddef>
#include <cstdint>

#ifdef __x86_64__
#include <immintrin.h>
#endif

namespace trireme {
namespace {

constexpr char kBase64Alphabet[] =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

void WriteBase64Group(uint8_t first, uint8_t second, uint8_t third, char* out) {
  const uint32_t bits = uint32_t{first} << 16 | uint32_t{second} << 8 | third;
  out[0] = kBase64Alphabet[bits >> 18];
  out[1] = kBase64Alphabet[bits >> 12 & 63];
  out[2] = kBase64Alphabet[bits >> 6 & 63];
  out[3] = kBase64Alphabet[bits & 63];
}

#ifdef __x86_64__
// NOLINTBEGIN(portability-simd-intrinsics)
// Encodes 24 bytes at a time, with the method of Muła and Lemire, and returns
// the number of bytes that it has encoded. Each step reads 28 bytes.
[[gnu::target("avx2")]] size_t WriteBase64Vectors(absl::string_view bytes,
                                                  char* out) {
  const __m256i spread = _mm256_broadcastsi128_si256(
      _mm_setr_epi8(1, 0, 2, 1, 4, 3, 5, 4, 7, 6, 8, 7, 10, 9, 11, 10));
  // What turns a value into its character, for each range of the alphabet.
  const __m256i offsets = _mm256_broadcastsi128_si256(
      _mm_setr_epi8('A', 'a' - 26, -4, -4, -4, -4, -4, -4, -4, -4, -4, -4,
                    '+' - 62, '/' - 63, 0, 0));
  size_t done = 0;
  for (; done + 28 <= bytes.size(); done += 24, out += 32) {
    const char* const in = bytes.data() + done;
    const __m256i groups = _mm256_shuffle_epi8(
        _mm256_loadu2_m128i(reinterpret_cast<const __m128i*>(in + 12),
                            reinterpret_cast<const __m128i*>(in)),
        spread);
    // The multiplications shift each 6 bits into a byte of their own.
    const __m256i values = _mm256_or_si256(
        _mm256_mulhi_epu16(
            _mm256_and_si256(groups, _mm256_set1_epi32(0x0fc0fc00)),
            _mm256_set1_epi32(0x04000040)),
        _mm256_mullo_epi16(
            _mm256_and_si256(groups, _mm256_set1_epi32(0x003f03f0)),
            _mm256_set1_epi32(0x01000010)));
    const __m256i ranges =
        _mm256_sub_epi8(_mm256_subs_epu8(values, _mm256_set1_epi8(51)),
                        _mm256_cmpgt_epi8(values, _mm256_set1_epi8(25)));
    _mm256_storeu_si256(
        reinterpret_cast<__m256i*>(out),
        _mm256_add_epi8(values, _mm256_shuffle_epi8(offsets, ranges)));
  }
  return done;
}
// NOLINTEND(portability-simd-intrinsics)
#endif

}  // namespace

void AppendBase64(absl::string_view bytes, std::string* out) {
  const size_t begin = out->size();
  out->resize(begin + (bytes.size() + 2) / 3 * 4);
  char* to = out->data() + begin;
#ifdef __x86_64__
  if (__builtin_cpu_supports("avx2")) {
    const size_t done = WriteBase64Vectors(bytes, to);
    bytes.remove_prefix(done);
    to += done / 3 * 4;
  }
#endif
  for (; bytes.size() >= 3; bytes.remove_prefix(3), to += 4)
    WriteBase64Group(bytes[0], bytes[1], bytes[2], to);
  if (bytes.empty()) return;
  WriteBase64Group(bytes[0], bytes.size() == 2 ? bytes[1] : 0, 0, to);
  if (bytes.size() == 1) to[2] = '=';
  to[3] = '=';
}

}  // namespace trireme
