// Finds the word that a misspelled one probably meant.
#ifndef TRIREME_PROTO_COMMON_TEXT_CLOSEST_WORD_H_
#define TRIREME_PROTO_COMMON_TEXT_CLOSEST_WORD_H_

#include <cstddef>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace trireme {

struct NearestWord {
  absl::string_view word;  // One of the candidates.
  size_t edits = 0;        // The Levenshtein distance, ignoring case.
};

// `candidates` must not be empty.
NearestWord FindNearestWord(absl::string_view word,
                            absl::Span<const absl::string_view> candidates);

// The candidate to offer after "did you mean", if one is close enough to be a
// typing error.
std::optional<std::string> ClosestWord(
    absl::string_view word, absl::Span<const std::string> candidates);

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_TEXT_CLOSEST_WORD_H_
