#include "server/access/policy_text.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

namespace trireme {
namespace {

constexpr char kAnyRun = '\x01';
constexpr char kAnyOne = '\x02';
constexpr char kVariableBegin = '\x03';
constexpr char kVariableEnd = '\x04';

bool IsControl(char c) {
  return absl::ascii_iscntrl(static_cast<unsigned char>(c));
}

bool IsSame(char a, char b, LetterCase letters) {
  if (a == b) return true;
  return letters == LetterCase::kIgnored &&
         absl::ascii_tolower(static_cast<unsigned char>(a)) ==
             absl::ascii_tolower(static_cast<unsigned char>(b));
}

// Goes back to the last run only: what an earlier one took is enough.
bool IsMatch(absl::string_view value, absl::string_view pattern,
             LetterCase letters) {
  size_t at = 0;
  size_t in_pattern = 0;
  std::optional<size_t> after_run;  // In the pattern.
  size_t run_end = 0;               // In the value.
  while (at < value.size()) {
    if (in_pattern < pattern.size() && pattern[in_pattern] == kAnyRun) {
      after_run = ++in_pattern;
      run_end = at;
    } else if (in_pattern < pattern.size() &&
               (pattern[in_pattern] == kAnyOne ||
                IsSame(pattern[in_pattern], value[at], letters))) {
      ++in_pattern;
      ++at;
    } else if (after_run.has_value()) {
      in_pattern = *after_run;
      at = ++run_end;
    } else {
      return false;
    }
  }
  return std::all_of(pattern.begin() + static_cast<ptrdiff_t>(in_pattern),
                     pattern.end(), [](char c) { return c == kAnyRun; });
}

// What stands between the braces of ${KEY} or ${KEY, 'DEFAULT'}.
struct Variable {
  absl::string_view key;
  std::optional<absl::string_view> fallback;
};

Variable ParseVariable(absl::string_view text) {
  const size_t comma = text.find(',');
  if (comma == absl::string_view::npos) return {text};
  absl::string_view quoted = absl::StripAsciiWhitespace(text.substr(comma + 1));
  if (!absl::ConsumePrefix(&quoted, "'") || !absl::ConsumeSuffix(&quoted, "'"))
    return {text};
  return {absl::StripAsciiWhitespace(text.substr(0, comma)), quoted};
}

// Nothing when a variable has no single value, or one that could be taken for
// a wildcard.
std::optional<std::string> FillIn(absl::string_view pattern,
                                  const AccessFacts& facts) {
  std::string filled;
  while (!pattern.empty()) {
    const size_t begin = pattern.find(kVariableBegin);
    absl::StrAppend(&filled, pattern.substr(0, begin));
    if (begin == absl::string_view::npos) break;
    const size_t end = pattern.find(kVariableEnd, begin);
    const Variable variable =
        ParseVariable(pattern.substr(begin + 1, end - begin - 1));
    std::vector<std::string> values =
        FindFact(facts, variable.key).value_or(std::vector<std::string>());
    if (values.empty() && variable.fallback.has_value())
      values.emplace_back(*variable.fallback);
    if (values.size() != 1 || !absl::c_none_of(values.front(), IsControl)) {
      return std::nullopt;
    }
    filled += values.front();
    pattern.remove_prefix(end + 1);
  }
  return filled;
}

}  // namespace

absl::StatusOr<PolicyText> PolicyText::Parse(absl::string_view text,
                                             Wildcards wildcards) {
  PolicyText parsed(text);
  std::string& pattern = parsed.pattern_;
  for (size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (IsControl(c)) {
      return absl::InvalidArgumentError("contains a control character");
    }
    if (text.substr(at, 2) == "${") {
      const size_t end = text.find('}', at);
      if (end == absl::string_view::npos) {
        return absl::InvalidArgumentError(
            "contains a variable with no closing '}'");
      }
      const absl::string_view name = text.substr(at + 2, end - at - 2);
      const Variable variable = ParseVariable(name);
      if (!absl::c_none_of(name, IsControl)) {
        return absl::InvalidArgumentError("contains a control character");
      }
      if (name == "*" || name == "?" || name == "$") {
        absl::StrAppend(&pattern, name);
      } else if (variable.fallback.has_value() ||
                 FindFact(AccessFacts(), variable.key).has_value()) {
        pattern += kVariableBegin;
        absl::StrAppend(&pattern, name);
        pattern += kVariableEnd;
        parsed.has_variables_ = true;
      } else {
        return absl::InvalidArgumentError(
            absl::StrCat("contains the unknown variable ${", name, "}"));
      }
      at = end;
    } else if (wildcards == Wildcards::kAllowed && (c == '*' || c == '?')) {
      pattern += c == '*' ? kAnyRun : kAnyOne;
    } else {
      pattern += c;
    }
  }
  return parsed;
}

bool PolicyText::Matches(absl::string_view value, const AccessFacts& facts,
                         LetterCase letters) const {
  if (!has_variables_) return IsMatch(value, pattern_, letters);
  const std::optional<std::string> filled = FillIn(pattern_, facts);
  return filled.has_value() && IsMatch(value, *filled, letters);
}

}  // namespace trireme
