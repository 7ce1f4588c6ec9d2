// JSON of any bytes. The values do not depend on how the input is cut into
// pieces, and those of a valid array are its elements. The first byte chooses
// the size of the pieces.
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "nlohmann/json.hpp"
#include "proto/common/check.h"
#include "proto/common/text/json_splitter.h"
#include "tests/fuzz/fuzz_targets.h"

namespace trireme::json_splitter_fuzz {
namespace {

// The values, and whether the whole input was read.
std::pair<std::vector<std::string>, bool> Split(const std::string& text,
                                                size_t piece_bytes,
                                                size_t value_bytes_max) {
  std::string piece;
  size_t at = 0;
  JsonSplitter splitter(
      [&]() -> absl::string_view {
        piece = text.substr(at, piece_bytes);
        at += piece.size();
        return piece;
      },
      value_bytes_max);
  std::vector<std::string> values;
  for (std::string value; splitter.Next(&value);) {
    CHECK(!value.empty() && value.size() <= value_bytes_max);
    values.push_back(value);
  }
  return {std::move(values), splitter.status().ok()};
}

void CheckArray(const std::string& elements) {
  const std::string text = "[" + elements + "]";
  const auto [values, is_whole] = Split(text, 16, text.size());
  nlohmann::json found = nlohmann::json::array();
  bool is_valid = is_whole;
  for (const std::string& value : values) {
    is_valid = is_valid && nlohmann::json::accept(value);
    if (is_valid) found.push_back(nlohmann::json::parse(value));
  }
  if (nlohmann::json::accept(text))
    CHECK(is_valid && found == nlohmann::json::parse(text));
}

void Fuzz(const uint8_t* data, size_t size) {
  if (size == 0) return;
  const std::string bytes(reinterpret_cast<const char*>(data) + 1, size - 1);
  // Random bytes rarely contain the characters that matter.
  constexpr absl::string_view kAlphabet = "[]{}\"\"\\,:11 \n";
  std::string dense;
  for (const char byte : bytes)
    dense.push_back(kAlphabet[static_cast<uint8_t>(byte) % kAlphabet.size()]);
  // The first piece must be long enough to recognize compressed data.
  for (const std::string& text : {bytes, dense})
    CHECK(Split(text, 16 + data[0], 50) == Split(text, text.size() + 1, 50));
  for (size_t end = 1; end <= 8; ++end) CheckArray(dense.substr(0, end));
}

const FuzzTarget kTarget("json_splitter_fuzz", Fuzz);

}  // namespace
}  // namespace trireme::json_splitter_fuzz
