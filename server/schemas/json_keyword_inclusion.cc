#include "server/schemas/json_keyword_inclusion.h"

#include <algorithm>
#include <cmath>
#include <set>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"
#include "server/schemas/definition_json.h"

namespace trireme {
namespace {

std::string FormatBound(long double number) {
  return std::floor(number) == number ? absl::StrFormat("%.20g", number)
                                      : absl::StrFormat("%.15g", number);
}

std::string BoundKeyword(JsonKind kind, bool is_low, bool is_exclusive) {
  const absl::string_view side = is_low ? "min" : "max";
  if (kind == JsonKind::kObject) return absl::StrCat(side, "Properties");
  if (kind == JsonKind::kArray) return absl::StrCat(side, "Items");
  if (kind == JsonKind::kString) return absl::StrCat(side, "Length");
  if (is_exclusive) return is_low ? "exclusiveMinimum" : "exclusiveMaximum";
  return absl::StrCat(side, "imum");
}

// The text that every match of `pattern` starts with, which may be empty.
absl::string_view LiteralPrefix(absl::string_view pattern) {
  if (absl::StrContains(pattern, '|') || !absl::ConsumePrefix(&pattern, "^"))
    return "";
  size_t size = 0;
  while (size < pattern.size() &&
         (absl::ascii_isalnum(pattern[size]) || pattern[size] == '_' ||
          pattern[size] == '-')) {
    ++size;
  }
  // A quantifier can make the last character optional.
  if (size > 0 && size < pattern.size() &&
      absl::StrContains("?*{", pattern[size])) {
    --size;
  }
  return pattern.substr(0, size);
}

bool PatternsMayOverlap(absl::string_view one, absl::string_view other) {
  const absl::string_view left = LiteralPrefix(one);
  const absl::string_view right = LiteralPrefix(other);
  return absl::StartsWith(left, right) || absl::StartsWith(right, left);
}

std::string Below(absl::string_view step, const std::string& problem) {
  return problem.empty() ? "" : absl::StrCat(step, problem);
}

}  // namespace

absl::string_view DescribeJsonKind(JsonKind kind) {
  constexpr absl::string_view kNames[kJsonKindCount] = {
      "an object",           "an array",  "a string", "an integer",
      "a fractional number", "a boolean", "null"};
  return kNames[static_cast<size_t>(kind)];
}

std::string JsonKeywordInclusion::Check() {
  if (reader_.kinds == 0) return " may be present, but the reader forbids it";
  if ((reader_.kinds & BitOf(set_.kind)) == 0) {
    return absl::StrCat(" may be ", DescribeJsonKind(set_.kind),
                        ", which the reader does not allow");
  }
  inclusion_.budget().Spend(reader_.signature.size() / 64);
  if (!reader_.opaque.empty()) {
    return absl::StrCat(" has changed, and cannot be compared because the ",
                        "reader uses ", reader_.opaque);
  }
  std::string problem = CheckValues();
  if (problem.empty()) problem = CheckRange();
  if (!problem.empty()) return problem;
  switch (set_.kind) {
    case JsonKind::kObject:
      return CheckObject();
    case JsonKind::kArray:
      return CheckArray();
    case JsonKind::kString:
      return CheckString();
    case JsonKind::kInteger:
    case JsonKind::kFraction:
      return CheckMultiple();
    default:
      return "";
  }
}

std::string JsonKeywordInclusion::CheckValues() {
  if (!reader_.values) return "";
  const auto candidates = set_.Candidates();
  if (!candidates) {
    return absl::StrCat(" may be ", DescribeJsonKind(set_.kind),
                        " that is not in the reader's `enum` or `const`");
  }
  for (const nlohmann::json* const value : *candidates) {
    const std::string key = JsonValueKey(*value);
    inclusion_.budget().Spend(1 + key.size() / 4);
    if (reader_.values->contains(key)) continue;
    return absl::StrCat(" may be ", AbbreviateJson(*value),
                        ", which the reader does not allow");
  }
  return "";
}

std::string JsonKeywordInclusion::CheckRange() {
  const JsonRange written = set_.Range();
  const JsonRange read = RangeFor(reader_, set_.kind);
  const auto violates = [&](bool is_low, long double bound, bool is_exclusive) {
    return absl::StrCat(" may violate the reader's ",
                        BoundKeyword(set_.kind, is_low, is_exclusive), " of ",
                        FormatBound(bound));
  };
  JsonRange both = written;
  both.Intersect(read);
  if (both.low != written.low || both.excludes_low != written.excludes_low)
    return violates(true, read.low, read.excludes_low);
  if (both.high != written.high || both.excludes_high != written.excludes_high)
    return violates(false, read.high, read.excludes_high);
  return "";
}

std::string JsonKeywordInclusion::CheckMultiple() {
  if (!reader_.multiple_of) return "";
  const long double divisor = *reader_.multiple_of;
  if (set_.kind == JsonKind::kInteger &&
      IsMultipleOf(1, divisor) == Verdict::kYes) {
    return "";
  }
  for (const Subschema* const node : set_.satisfied) {
    if (node->multiple_of &&
        IsMultipleOf(*node->multiple_of, divisor) == Verdict::kYes) {
      return "";
    }
  }
  return absl::StrCat(" may violate the reader's multipleOf of ",
                      FormatBound(divisor));
}

std::string JsonKeywordInclusion::CheckString() {
  if (reader_.pattern &&
      absl::c_none_of(set_.satisfied, [this](const Subschema* node) {
        return node->pattern == reader_.pattern;
      })) {
    return absl::StrCat(" may violate the reader's pattern ",
                        AbbreviateJson(*reader_.pattern),
                        ", which the writer does not have");
  }
  for (const std::string& format : reader_.formats) {
    if (absl::c_none_of(set_.satisfied, [&format](const Subschema* node) {
          return node->formats.contains(format);
        })) {
      return absl::StrCat(" may violate the reader's ", format);
    }
  }
  return "";
}

std::string JsonKeywordInclusion::CheckArray() {
  const long double count_max = set_.Range().high;
  if (reader_.has_unique_items && count_max > 1 &&
      absl::c_none_of(set_.satisfied, [](const Subschema* node) {
        return node->has_unique_items;
      })) {
    return " may violate the reader's uniqueItems";
  }
  // All items from this index on have the same schemas.
  size_t last = reader_.first_items.size();
  for (const Subschema* const node : set_.satisfied)
    last = std::max(last, node->first_items.size());
  for (size_t i = 0; i <= last && i < count_max; ++i) {
    const Subschema* const item = i < reader_.first_items.size()
                                      ? reader_.first_items[i]
                                      : reader_.other_items;
    if (item == nullptr) break;
    inclusion_.budget().Spend(set_.satisfied.size() / 32);
    const std::string problem = inclusion_.CheckPart(
        set_.SchemasOfItem(i), *item, UndeclaredInPart(set_.choices.empty()));
    if (!problem.empty())
      return Below(last == 0 ? "[]" : absl::StrCat("[", i, "]"), problem);
  }
  return CheckContains();
}

std::string JsonKeywordInclusion::CheckContains() {
  if (reader_.contains == nullptr) return "";
  const auto includes = [this](JsonNodes inner, const Subschema& outer) {
    return inclusion_
        .CheckPart(std::move(inner), outer, Undeclared::kMayBePresent)
        .empty();
  };
  const JsonRange& needed = reader_.contains_count;
  const JsonRange items = set_.Range();
  bool has_enough =
      needed.low <= 0 || (needed.low == 1 && items.low >= 1 &&
                          includes(set_.SchemasOfItem(0), *reader_.contains));
  bool has_few_enough = items.high <= needed.high;
  for (const Subschema* const node : set_.satisfied) {
    if (node->contains == nullptr) continue;
    has_enough = has_enough || (node->contains_count.low >= needed.low &&
                                includes({node->contains}, *reader_.contains));
    has_few_enough =
        has_few_enough || (node->contains_count.high <= needed.high &&
                           includes({reader_.contains}, *node->contains));
  }
  if (!has_enough) return " may have too few items for the reader's `contains`";
  return has_few_enough ? "" : " may violate the reader's maxContains";
}

std::string JsonKeywordInclusion::CheckObject() {
  StepBudget& budget = inclusion_.budget();
  for (const std::string& name : reader_.required) {
    budget.Spend(1 + set_.satisfied.size() / 4);
    if (!set_.Requires(name))
      return absl::StrCat(".", name, " may be missing, but is required");
  }
  if (set_.Range().high == 0) return "";
  std::set<std::string> names;
  for (const auto& [name, schema] : reader_.properties) names.insert(name);
  if (reader_.other_properties != nullptr ||
      !reader_.pattern_properties.empty()) {
    for (const Subschema* const node : set_.satisfied) {
      for (const auto& [name, schema] : node->properties) names.insert(name);
    }
    budget.Spend(set_.weight);
  }
  budget.Spend(names.size());
  for (const std::string& name : names) {
    const std::string problem = CheckProperty(name);
    if (!problem.empty()) return absl::StrCat(".", name, problem);
  }
  for (const auto& [pattern, schema] : reader_.pattern_properties) {
    const std::string problem = CheckUnnamedProperties(&pattern, *schema);
    if (!problem.empty()) return absl::StrCat("./", pattern, "/", problem);
  }
  if (reader_.other_properties != nullptr) {
    const std::string problem =
        CheckUnnamedProperties(nullptr, *reader_.other_properties);
    if (!problem.empty()) return Below(".* (an additional property)", problem);
  }
  return CheckPropertyNames();
}

std::string JsonKeywordInclusion::CheckPropertyNames() {
  if (reader_.property_names == nullptr) return "";
  inclusion_.budget().Spend(set_.weight);
  const auto names = set_.PossibleNames();
  if (names && absl::c_all_of(*names, [this](const std::string& name) {
        return inclusion_.validator().Accepts(*reader_.property_names, name) ==
               Verdict::kYes;
      })) {
    return "";
  }
  JsonNodes written;
  for (const Subschema* const node : set_.satisfied) {
    if (node->property_names != nullptr)
      written.push_back(node->property_names);
  }
  return Below(" has a property name that",
               inclusion_.CheckPart(std::move(written), *reader_.property_names,
                                    Undeclared::kMayBePresent,
                                    BitOf(JsonKind::kString)));
}

std::string JsonKeywordInclusion::CheckProperty(const std::string& name) {
  if (inclusion_.budget().is_exhausted()) return kOutOfSteps;
  JsonSchemaValidator& validator = inclusion_.validator();
  for (const Subschema* const node : set_.satisfied) {
    if (node->property_names != nullptr &&
        validator.Accepts(*node->property_names, name) == Verdict::kNo) {
      return "";
    }
  }
  const JsonNodes written = inclusion_.SchemasOfProperty(set_, name);
  const Undeclared undeclared = UndeclaredInPart(!ChoicesMention(name));
  if (undeclared == Undeclared::kAreAbsent && IsAssumedAbsent(name)) return "";
  for (const auto& read : validator.SchemasOfProperty(reader_, name)) {
    std::string problem =
        inclusion_.CheckPart(written, *read.schema, undeclared);
    if (problem.empty()) continue;
    if (absl::c_all_of(written, [](const Subschema* node) {
          return node->signature.empty();
        })) {
      absl::StrAppend(&problem, " (the writer allows any value there)");
    }
    return problem;
  }
  return "";
}

std::string JsonKeywordInclusion::CheckUnnamedProperties(
    const std::string* pattern, const Subschema& schema) {
  inclusion_.budget().Spend(set_.weight);
  JsonNodes certain;
  // Of each list, at least one schema applies. Null accepts everything.
  std::vector<JsonNodes> uncertain;
  for (const Subschema* const node : set_.satisfied) {
    JsonNodes possible = {node->other_properties};
    for (const auto& [written, its_schema] : node->pattern_properties) {
      if (pattern != nullptr && written == *pattern) {
        possible = {its_schema};
        break;
      }
      if (pattern == nullptr ? !reader_.pattern_properties.contains(written)
                             : PatternsMayOverlap(written, *pattern)) {
        possible.push_back(its_schema);
      }
    }
    if (possible.size() > 1) {
      uncertain.push_back(std::move(possible));
    } else if (possible[0] != nullptr) {
      certain.push_back(possible[0]);
    }
  }
  const bool is_decided = set_.choices.empty();
  std::string problem = inclusion_.CheckPart(
      certain, schema, UndeclaredInPart(is_decided && uncertain.empty()));
  for (const JsonNodes& possible : uncertain) {
    if (problem.empty()) break;
    for (const Subschema* const one : possible) {
      JsonNodes written = certain;
      if (one != nullptr) written.push_back(one);
      problem = inclusion_.CheckPart(
          std::move(written), schema,
          UndeclaredInPart(is_decided && uncertain.size() == 1));
      if (!problem.empty()) break;
    }
  }
  return problem;
}

// True if the writer lists its properties and says nothing about this one.
bool JsonKeywordInclusion::IsAssumedAbsent(const std::string& name) {
  bool lists_properties = false;
  for (const Subschema* const node : set_.satisfied) {
    if (!inclusion_.IsOfWriter(*node)) continue;
    if (Mentions(*node, name)) return false;
    // A condition that was branched on may be the only place with the name.
    for (const Subschema::Choice& choice : node->choices) {
      if (choice.kind != Subschema::Choice::Kind::kAnyOf &&
          choice.kind != Subschema::Choice::Kind::kOneOf &&
          MentionsAnywhere(*choice.branches[0], name)) {
        return false;
      }
    }
    if (node->negated != nullptr && MentionsAnywhere(*node->negated, name))
      return false;
    lists_properties = lists_properties || !node->properties.empty();
  }
  return lists_properties;
}

bool JsonKeywordInclusion::ChoicesMention(const std::string& name) {
  if (undeclared_ == Undeclared::kMayBePresent) return true;
  for (const Subschema::Choice* const choice : set_.choices) {
    for (const Subschema* const branch : choice->branches) {
      if (MentionsAnywhere(*branch, name)) return true;
    }
  }
  return false;
}

bool JsonKeywordInclusion::Mentions(const Subschema& node,
                                    const std::string& name) {
  return node.required.contains(name) || !node.opaque.empty() ||
         node.values.has_value() || node.property_names != nullptr ||
         !inclusion_.validator().SchemasOfProperty(node, name).empty();
}

bool JsonKeywordInclusion::MentionsAnywhere(const Subschema& node,
                                            const std::string& name) {
  if (!inclusion_.budget().Spend(1 + node.children.size() / 32)) return true;
  if ((node.kinds & BitOf(JsonKind::kObject)) == 0) return false;
  return Mentions(node, name) ||
         absl::c_any_of(InPlaceSubschemas(node), [&](const Subschema* part) {
           return MentionsAnywhere(*part, name);
         });
}

}  // namespace trireme
