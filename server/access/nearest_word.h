// Finds the word that a misspelled one probably meant.
#ifndef TRIREME_SERVER_ACCESS_NEAREST_WORD_H_
#define TRIREME_SERVER_ACCESS_NEAREST_WORD_H_

#include <cstddef>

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

}  // namespace trireme

#endif  // TRIREME_SERVER_ACCESS_NEAREST_WORD_H_
