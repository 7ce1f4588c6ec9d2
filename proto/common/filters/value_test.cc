#include "proto/common/filters/value_test.h"

#include <algorithm>
#include <clocale>
#include <cstddef>
#include <cwctype>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "proto/common/text/address_range.h"
#include "proto/common/text/utf8.h"

namespace trireme {
namespace {

using Json = nlohmann::json;
using ValuePredicate = std::function<bool(const Json&)>;
using TextPredicate = std::function<bool(const std::string&)>;

constexpr char kIgnoreCase[] = "equals-ignore-case";

bool IsTextTest(absl::string_view name) {
  return name == "prefix" || name == "suffix" || name == kIgnoreCase ||
         name == "wildcard";
}

// Null on a system that lacks it.
locale_t UnicodeLocale() {
  static locale_t locale = newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  return locale;
}

// The lowercase code points. A byte that is not valid UTF-8 stands for itself.
std::u32string FoldCase(absl::string_view text) {
  std::u32string folded;
  for (size_t i = 0; i < text.size();) {
    const size_t bytes = std::max<size_t>(1, Utf8CharacterBytes(text, i));
    wint_t point = static_cast<unsigned char>(absl::ascii_tolower(text[i]));
    if (bytes > 1) point &= 0x7FU >> bytes;
    for (const char next : text.substr(i + 1, bytes - 1))
      point = point << 6 | (static_cast<unsigned char>(next) & 0x3FU);
    // By way of the capital, because a letter can have two lowercase forms.
    if (bytes > 1 && UnicodeLocale() != nullptr)
      point = towlower_l(towupper_l(point, UnicodeLocale()), UnicodeLocale());
    folded += static_cast<char32_t>(point);
    i += bytes;
  }
  return folded;
}

template <typename String>
bool HasPart(const std::string& part, const String& text, const String& asked) {
  if (part == "prefix") return text.starts_with(asked);
  return part == "suffix" ? text.ends_with(asked) : text == asked;
}

// The pieces are those between the asterisks.
bool MatchesPieces(absl::string_view text,
                   const std::vector<std::string>& pieces) {
  if (pieces.size() == 1) return text == pieces.front();
  if (!absl::StartsWith(text, pieces.front())) return false;
  text.remove_prefix(pieces.front().size());
  for (size_t i = 1; i + 1 < pieces.size(); ++i) {
    const size_t found = text.find(pieces[i]);
    if (found == absl::string_view::npos) return false;
    text.remove_prefix(found + pieces[i].size());
  }
  return absl::EndsWith(text, pieces.back());
}

absl::StatusOr<TextPredicate> ParseWildcard(const std::string& text,
                                            const std::string& place) {
  std::vector<std::string> pieces(1);
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '*') {
      if (text[i + 1] == '*')
        return BadPattern(place, "must not have two asterisks in a row");
      pieces.emplace_back();
      continue;
    }
    if (text[i] == '\\') {
      ++i;
      if (text[i] != '*' && text[i] != '\\')
        return BadPattern(place,
                          "has a backslash that escapes neither an asterisk "
                          "nor a backslash");
    }
    pieces.back() += text[i];
  }
  return [pieces](const std::string& value) {
    return MatchesPieces(value, pieces);
  };
}

absl::StatusOr<TextPredicate> ParseCidr(const std::string& text,
                                        const std::string& place) {
  const std::optional<AddressRange> range = AddressRange::Parse(text);
  // AddressRange would take a bare number for an address.
  const auto has_parts = [](const std::string& address) {
    return address.find_first_of(".:") != std::string::npos;
  };
  if (!range.has_value() || !has_parts(text) || !absl::StrContains(text, '/'))
    return BadPattern(place, "must be an address range such as 10.0.0.0/24");
  return [range = *range, has_parts](const std::string& value) {
    return has_parts(value) && range.Contains(value);
  };
}

absl::StatusOr<TextPredicate> ParseText(const std::string& name,
                                        const Json& value,
                                        const std::string& place) {
  const bool is_nested = (name == "prefix" || name == "suffix") &&
                         value.size() == 1 && value.contains(kIgnoreCase);
  const Json& given = is_nested ? value.front() : value;
  if (!given.is_string()) return BadPattern(place, "must be a string");
  const auto& text = given.get_ref<const std::string&>();
  if (name == "wildcard") return ParseWildcard(text, place);
  if (name == "cidr") return ParseCidr(text, place);
  if (!is_nested && name != kIgnoreCase) {
    return [name, text](const std::string& found) {
      return HasPart(name, found, text);
    };
  }
  if (UnicodeLocale() == nullptr && Utf8Characters(text) != text.size())
    return BadPattern(place,
                      "needs the locale C.UTF-8, which is not installed");
  return [name, folded = FoldCase(text)](const std::string& found) {
    // These bytes hold more characters than `folded` has.
    const size_t bytes = std::min(found.size(), 4 * folded.size() + 4);
    const size_t first = name == "suffix" ? found.size() - bytes : 0;
    return HasPart(name, FoldCase(found.substr(first, bytes)), folded);
  };
}

absl::StatusOr<ValuePredicate> ParseTextOperator(const std::string& name,
                                                 const Json& value,
                                                 const std::string& place) {
  auto parsed = ParseText(name, value, place);
  if (!parsed.ok()) return parsed.status();
  const TextPredicate passes = *std::move(parsed);
  return [passes](const Json& found) {
    return found.is_string() && passes(found.get_ref<const std::string&>());
  };
}

absl::StatusOr<ValuePredicate> ParseNumeric(const Json& value,
                                            const std::string& place) {
  if (!value.is_array() || (value.size() != 2 && value.size() != 4)) {
    return BadPattern(place,
                      "must be a list of one or two comparisons, such as "
                      "[\">\", 0, \"<=\", 5]");
  }
  using Compare = std::function<bool(double, double)>;
  const std::map<Json, Compare> signs = {{"=", std::equal_to<>()},
                                         {"<", std::less<>()},
                                         {"<=", std::less_equal<>()},
                                         {">", std::greater<>()},
                                         {">=", std::greater_equal<>()}};
  std::vector<std::pair<Compare, double>> limits;
  for (size_t i = 0; i < value.size(); i += 2) {
    const auto sign = signs.find(value[i]);
    if (sign == signs.end())
      return BadPattern(ElementAt(place, i), "must be one of = < <= > >=");
    if (!value[i + 1].is_number())
      return BadPattern(ElementAt(place, i + 1), "must be a number");
    limits.emplace_back(sign->second, value[i + 1].get<double>());
  }
  return [limits](const Json& found) {
    return found.is_number() &&
           std::ranges::all_of(limits, [&found](const auto& limit) {
             return limit.first(found.get<double>(), limit.second);
           });
  };
}

ValuePredicate EqualTo(const Json& value) {
  return [value = Json(value)](const Json& found) { return found == value; };
}

absl::StatusOr<ValuePredicate> ParseAnythingBut(const Json& value,
                                                const std::string& place) {
  // {"prefix": ["a", "b"]} excludes both.
  std::string name;
  std::string inside = place;
  const Json* given = &value;
  if (value.is_object()) {
    if (value.size() != 1 || !IsTextTest(value.begin().key())) {
      return BadPattern(
          place,
          "must be a string, a number, a list of them, or one of the operators "
          "prefix, suffix, wildcard and equals-ignore-case");
    }
    name = value.begin().key();
    inside = absl::StrCat(place, ".", name);
    given = &value.front();
  }
  const Json list = given->is_array() ? *given : Json::array({*given});
  if (list.empty()) return BadPattern(inside, "must not be an empty list");
  std::vector<ValuePredicate> excluded;
  for (size_t i = 0; i < list.size(); ++i) {
    const std::string at = given->is_array() ? ElementAt(inside, i) : inside;
    if (!name.empty()) {
      auto parsed = ParseTextOperator(name, list[i], at);
      if (!parsed.ok()) return parsed.status();
      ValuePredicate text = *std::move(parsed);
      excluded.push_back(std::move(text));
    } else if (list[i].is_structured()) {
      return BadPattern(at, "must be a string or a number");
    } else {
      excluded.push_back(EqualTo(list[i]));
    }
  }
  return [excluded](const Json& found) {
    return std::ranges::none_of(
        excluded, [&found](const auto& passes) { return passes(found); });
  };
}

absl::StatusOr<ValuePredicate> ParseOperator(const std::string& name,
                                             const Json& value,
                                             const std::string& place) {
  if (IsTextTest(name) || name == "cidr")
    return ParseTextOperator(name, value, place);
  if (name == "numeric") return ParseNumeric(value, place);
  if (name == "anything-but") return ParseAnythingBut(value, place);
  if (name != "exists") {
    return BadPattern(place,
                      "is not an operator; use prefix, suffix, wildcard, cidr, "
                      "anything-but, numeric, exists or equals-ignore-case");
  }
  if (!value.is_boolean()) return BadPattern(place, "must be true or false");
  if (!value.get<bool>()) return ValuePredicate();
  return [](const Json&) { return true; };
}

// Arrays are searched, and objects are not.
bool HasScalar(const Json& value, const ValuePredicate& passes) {
  if (!value.is_array())
    return !value.is_object() && (!passes || passes(value));
  return std::any_of(value.begin(), value.end(), [&passes](const Json& one) {
    return HasScalar(one, passes);
  });
}

}  // namespace

std::string ElementAt(const std::string& place, size_t i) {
  return absl::StrCat(place, "[", i, "]");
}

absl::Status BadPattern(absl::string_view place, absl::string_view message) {
  return absl::InvalidArgumentError(absl::StrCat(place, ": ", message));
}

absl::StatusOr<ValueTest> ValueTest::Parse(const Json& element,
                                           const std::string& place) {
  if (element.is_array()) {
    return BadPattern(place,
                      "must be a value or an operator, not a nested list");
  }
  if (!element.is_object()) return ValueTest(EqualTo(element));
  if (element.size() != 1) {
    return BadPattern(
        place, absl::StrCat("has ", element.size(),
                            " fields; an operator must have exactly one"));
  }
  const std::string name = element.begin().key();
  auto parsed =
      ParseOperator(name, element.front(), absl::StrCat(place, ".", name));
  if (!parsed.ok()) return parsed.status();
  Predicate passes = *std::move(parsed);
  return ValueTest(std::move(passes));
}

bool ValueTest::Passes(const Json* value) const {
  return (value != nullptr && HasScalar(*value, passes_)) != asks_for_absence();
}

}  // namespace trireme
