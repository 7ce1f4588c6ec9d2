// Texts of any bytes, cut into lines: nothing but line ends is left out, and a
// text that comes in pieces has the same lines as all of it at once. The first
// byte says how large the pieces are.
#include <cstdint>
#include <string>
#include <vector>

#include "proto/common/check.h"
#include "proto/common/text/line_reader.h"
#include "proto/common/text/text_decoder.h"
#include "tests/fuzz/fuzz_targets.h"

namespace trireme::text_fuzz {
namespace {

struct Reading {
  std::vector<std::string> lines;
  bool ok = false;
  friend bool operator==(const Reading&, const Reading&) = default;
};

Reading ReadAll(LineReader& reader) {
  Reading reading;
  for (absl::string_view line; reader.Next(&line);) {
    reading.lines.emplace_back(line);
  }
  CHECK(reader.number() == reading.lines.size() || !reader.status().ok());
  reading.ok = reader.status().ok();
  return reading;
}

Reading ReadInPieces(const std::string& text, size_t piece_bytes) {
  std::string piece;
  size_t at = 0;
  LineReader reader([&]() -> absl::string_view {
    piece = text.substr(at, piece_bytes);
    at += piece.size();
    return piece;
  });
  return ReadAll(reader);
}

void CheckNothingIsLeftOut(absl::string_view text) {
  LineReader reader(text);
  size_t at = 0;
  const auto skip_line_ends = [&](size_t to) {
    for (; at < to; ++at) CHECK(text[at] == '\n' || text[at] == '\r');
  };
  for (absl::string_view line; reader.Next(&line);) {
    if (line.empty()) continue;
    skip_line_ends(static_cast<size_t>(line.data() - text.data()));
    at += line.size();
  }
  skip_line_ends(text.size());
}

void Fuzz(const uint8_t* data, size_t size) {
  if (size == 0) return;
  const std::string text(reinterpret_cast<const char*>(data) + 1, size - 1);
  CheckNothingIsLeftOut(text);
  // The first piece tells what it is.
  const size_t piece_bytes = 16 + data[0];
  CHECK(ReadInPieces(text, piece_bytes) == ReadInPieces(text, text.size() + 1));
}

const FuzzTarget kTarget("text_fuzz", Fuzz);

}  // namespace
}  // namespace trireme::text_fuzz
