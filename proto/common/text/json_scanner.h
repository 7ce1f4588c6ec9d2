// JsonScanner finds where one JSON value ends, in a text that may come in
// pieces. It only follows brackets and quotes, so it does not validate the
// value, and it copies nothing.
//
// One owner, one thread.
#ifndef TRIREME_PROTO_COMMON_TEXT_JSON_SCANNER_H_
#define TRIREME_PROTO_COMMON_TEXT_JSON_SCANNER_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"

namespace trireme {

inline bool IsJsonBlank(char c) {
  return c == ' ' || c == '\n' || c == '\r' || c == '\t';
}

// Whether `c` can be part of a number, or of a word such as true.
inline bool IsJsonWordCharacter(char c) {
  return !IsJsonBlank(c) && c != '{' && c != '}' && c != '[' && c != ']' &&
         c != ',' && c != ':' && c != '"';
}

class JsonScanner {
 public:
  // Why Scan returned. After any stop but the first, scanning can continue.
  enum class Stop : uint8_t {
    kEndOfValue,
    kEndOfText,
    kBlank,              // After white space between two tokens.
    kLineBreakInString,  // After the line break.
    kMismatchedBracket,  // Before the bracket, which then counts as a match.
  };

  explicit JsonScanner(bool stops_at_blanks = false)
      : stops_at_blanks_(stops_at_blanks) {}

  // Advances `*at` through `text`. The first call starts at the value's first
  // character; if that cannot begin a value, the value is empty.
  Stop Scan(absl::string_view text, size_t* at);

  // Whether the value is a number or a word, which the text's end completes.
  bool is_word() const { return is_word_; }
  bool is_in_string() const { return is_in_string_; }
  // The offset of the last opening quote in its piece of the text.
  size_t string_begin() const { return string_begin_; }

 private:
  Stop ScanWord(absl::string_view text, size_t* at);
  // Returns kEndOfValue after the closing quote.
  Stop ScanString(absl::string_view text, size_t* at);

  const bool stops_at_blanks_;
  std::string closers_;  // One for each open bracket.
  bool is_word_ = false;
  bool is_in_string_ = false;
  bool is_escaped_ = false;
  size_t string_begin_ = 0;
};

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_TEXT_JSON_SCANNER_H_
