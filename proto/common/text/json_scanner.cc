#include "proto/common/text/json_scanner.h"

#include <utility>

namespace trireme {

JsonScanner::Stop JsonScanner::Scan(absl::string_view text, size_t* at) {
  size_t i = *at;
  const auto stop = [&](Stop why) {
    *at = i;
    return why;
  };
  while (i < text.size()) {
    if (is_in_string_) {
      const Stop why = ScanString(text, &i);
      if (why != Stop::kEndOfValue || closers_.empty()) return stop(why);
      continue;
    }
    const char c = text[i];
    if (closers_.empty() && (is_word_ || (c != '{' && c != '[' && c != '"')))
      return stop(ScanWord(text, &i));
    if (c == '"') {
      is_in_string_ = true;
      string_begin_ = i;
    } else if (c == '{' || c == '[') {
      closers_.push_back(c == '{' ? '}' : ']');
    } else if (c == '}' || c == ']') {
      if (std::exchange(closers_.back(), c) != c)
        return stop(Stop::kMismatchedBracket);
      closers_.pop_back();
    }
    ++i;
    if (closers_.empty() && !is_in_string_) return stop(Stop::kEndOfValue);
    if (stops_at_blanks_ && IsJsonBlank(c)) return stop(Stop::kBlank);
  }
  return stop(Stop::kEndOfText);
}

inline JsonScanner::Stop JsonScanner::ScanWord(absl::string_view text,
                                               size_t* at) {
  is_word_ = true;
  while (*at < text.size() && IsJsonWordCharacter(text[*at])) ++*at;
  return *at < text.size() ? Stop::kEndOfValue : Stop::kEndOfText;
}

inline JsonScanner::Stop JsonScanner::ScanString(absl::string_view text,
                                                 size_t* at) {
  size_t i = *at + (std::exchange(is_escaped_, false) ? 1 : 0);
  for (; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '"' || c == '\n') {
      *at = i + 1;
      is_in_string_ = c == '\n';
      return is_in_string_ ? Stop::kLineBreakInString : Stop::kEndOfValue;
    }
    if (c == '\\') ++i;
  }
  // A backslash at the end of this piece escapes the first byte of the next.
  is_escaped_ = i > text.size();
  *at = text.size();
  return Stop::kEndOfText;
}

}  // namespace trireme
