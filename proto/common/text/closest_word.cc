#include "proto/common/text/closest_word.h"

#include <algorithm>
#include <cstdint>
#include <numeric>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"

namespace trireme {
namespace {

// No valid word is as long, and the work grows with the length.
constexpr size_t kComparedBytesMax = 64;

size_t EditDistance(const std::string& from, const std::string& to) {
  std::vector<size_t> row(to.size() + 1);
  std::iota(row.begin(), row.end(), 0);
  for (const char letter : from) {
    size_t diagonal = row[0]++;
    for (size_t i = 1; i < row.size(); ++i) {
      const size_t replaced = diagonal + (letter == to[i - 1] ? 0 : 1);
      diagonal = std::exchange(
          row[i], std::min({replaced, row[i] + 1, row[i - 1] + 1}));
    }
  }
  return row.back();
}

}  // namespace

NearestWord FindNearestWord(absl::string_view word,
                            absl::Span<const absl::string_view> candidates) {
  const std::string lower =
      absl::AsciiStrToLower(word.substr(0, kComparedBytesMax));
  NearestWord nearest{"", SIZE_MAX};
  for (const absl::string_view candidate : candidates) {
    const size_t edits = EditDistance(lower, absl::AsciiStrToLower(candidate));
    if (edits < nearest.edits) nearest = {candidate, edits};
  }
  return nearest;
}

std::optional<std::string> ClosestWord(
    absl::string_view word, absl::Span<const std::string> candidates) {
  constexpr size_t kTypoEditsMax = 2;
  if (candidates.empty()) return std::nullopt;
  const NearestWord nearest = FindNearestWord(
      word,
      std::vector<absl::string_view>(candidates.begin(), candidates.end()));
  if (nearest.edits > kTypoEditsMax || nearest.edits >= word.size())
    return std::nullopt;
  return std::string(nearest.word);
}

}  // namespace trireme
