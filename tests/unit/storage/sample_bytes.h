// Data for tests whose outcome depends on compression.
#ifndef TRIREME_TESTS_UNIT_STORAGE_SAMPLE_BYTES_H_
#define TRIREME_TESTS_UNIT_STORAGE_SAMPLE_BYTES_H_

#include <cstddef>
#include <cstdint>
#include <random>
#include <string>

namespace trireme {

// Bytes that do not compress.
inline std::string NoiseBytes(size_t size, uint64_t seed = 1) {
  std::mt19937_64 random(seed);
  std::string bytes(size, '\0');
  for (char& byte : bytes) byte = static_cast<char>(random());
  return bytes;
}

// Text that compresses to less than a third.
inline std::string TextBytes(size_t size, uint64_t seed = 1) {
  std::mt19937_64 random(seed);
  std::string text;
  while (text.size() < size)
    text += "the order's number is " + std::to_string(random() % 1'000) + "\n";
  text.resize(size);
  return text;
}

}  // namespace trireme

#endif  // TRIREME_TESTS_UNIT_STORAGE_SAMPLE_BYTES_H_
