#include "proto/common/text/json_splitter.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "proto/common/text/json_scanner.h"

namespace trireme {

bool JsonSplitter::Next(std::string* value) {
  value->clear();
  if (!FindValue() || !ReadValue(value)) return false;
  if (place_ != Place::kOutside) place_ = Place::kAfterValue;
  return true;
}

std::optional<char> JsonSplitter::Peek() {
  if (rest_.empty()) rest_ = source_.Next();
  if (rest_.empty()) return std::nullopt;
  return rest_.front();
}

absl::string_view JsonSplitter::Take(size_t bytes) {
  const absl::string_view taken = rest_.substr(0, bytes);
  rest_.remove_prefix(bytes);
  line_ += static_cast<uint64_t>(std::ranges::count(taken, '\n'));
  return taken;
}

bool JsonSplitter::FindValue() {
  for (std::optional<char> next; (next = Peek()).has_value(); Take(1)) {
    value_line_ = line_;
    if (IsJsonBlank(*next)) continue;
    if (*next == '[' && place_ == Place::kOutside) {
      place_ = Place::kAtStart;
    } else if (*next == ']' &&
               (place_ == Place::kAtStart || place_ == Place::kAfterValue)) {
      place_ = Place::kOutside;
    } else if (*next == ',' && place_ == Place::kAfterValue) {
      place_ = Place::kAfterComma;
    } else if (place_ == Place::kAfterValue) {
      return Fail("lacks a comma between two elements of an array");
    } else if (absl::StrContains("}],:", *next)) {
      return Fail(absl::StrCat("has '", rest_.substr(0, 1),
                               "' where a JSON value should begin"));
    } else {
      return true;
    }
  }
  return place_ != Place::kOutside && Fail("ends inside an array");
}

bool JsonSplitter::ReadValue(std::string* value) {
  using Stop = JsonScanner::Stop;
  JsonScanner scanner(/*stops_at_blanks=*/true);
  bool follows_blank = false;
  while (Peek().has_value()) {
    size_t bytes = 0;
    const Stop stop = scanner.Scan(rest_, &bytes);
    absl::string_view tokens = Take(bytes);
    if (stop == Stop::kBlank) tokens.remove_suffix(1);
    // Joining two words could make invalid JSON valid.
    if (!tokens.empty() && std::exchange(follows_blank, false) &&
        IsJsonWordCharacter(tokens.front()) &&
        IsJsonWordCharacter(value->back()))
      value->push_back(' ');
    value->append(tokens.data(), tokens.size());
    if (value->size() > value_bytes_max_) {
      return Fail(absl::StrCat("has a JSON value of more than ",
                               value_bytes_max_, " bytes"));
    }
    if (stop == Stop::kEndOfValue) return true;
    if (stop == Stop::kBlank) follows_blank = true;
  }
  return (scanner.is_word() && place_ == Place::kOutside && status().ok()) ||
         Fail("ends inside a JSON value");
}

bool JsonSplitter::Fail(absl::string_view message) {
  if (status().ok()) source_.Fail(absl::InvalidArgumentError(message));
  rest_ = {};
  return false;
}

}  // namespace trireme
