#include "proto/common/text/json_splitter.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace trireme {
namespace {

bool IsBlank(char character) { return absl::StrContains(" \t\r\n", character); }

// Of a number, or of a word such as true.
bool IsWordCharacter(char character) {
  return !IsBlank(character) && !absl::StrContains("{}[],:\"", character);
}

}  // namespace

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

char JsonSplitter::Take() {
  const char character = rest_.front();
  rest_.remove_prefix(1);
  if (character == '\n') ++line_;
  return character;
}

bool JsonSplitter::FindValue() {
  for (std::optional<char> next; (next = Peek()).has_value(); Take()) {
    value_line_ = line_;
    if (IsBlank(*next)) continue;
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
  size_t depth = 0;
  bool follows_blank = false;
  for (std::optional<char> next; (next = Peek()).has_value();) {
    const bool is_word = IsWordCharacter(*next);
    if (value->size() >= value_bytes_max_) {
      return Fail(absl::StrCat("has a JSON value of more than ",
                               value_bytes_max_, " bytes"));
    }
    if (depth == 0 && !value->empty() && !is_word) return true;
    const char character = Take();
    if (IsBlank(character)) {
      follows_blank = true;
      continue;
    }
    // Joining two words could make invalid JSON valid.
    if (std::exchange(follows_blank, false) && is_word &&
        IsWordCharacter(value->back()))
      value->push_back(' ');
    value->push_back(character);
    if (character == '"' && !ReadString(value)) continue;
    if (character == '{' || character == '[') ++depth;
    if (character == '}' || character == ']') --depth;
    if (depth == 0 && !is_word) return true;
  }
  const bool ends_with_word =
      depth == 0 && value->front() != '"' && place_ == Place::kOutside;
  return (ends_with_word && status().ok()) || Fail("ends inside a JSON value");
}

// False if the input or the room ends before the closing quote.
bool JsonSplitter::ReadString(std::string* value) {
  bool is_escaped = false;
  while (value->size() < value_bytes_max_ && Peek().has_value()) {
    value->push_back(Take());
    if (value->back() == '"' && !is_escaped) return true;
    is_escaped = value->back() == '\\' && !is_escaped;
  }
  return false;
}

bool JsonSplitter::Fail(absl::string_view message) {
  if (status().ok()) source_.Fail(absl::InvalidArgumentError(message));
  rest_ = {};
  return false;
}

}  // namespace trireme
