#include "server/schemas/json_schema_validator.h"

#include <algorithm>
#include <cmath>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "re2/re2.h"
#include "server/schemas/schema_format.h"

namespace trireme {
namespace {

using nlohmann::json;

constexpr int64_t kExpressionBytesMax = 256 << 10;
constexpr size_t kStepsToCompileExpression = 1000;

Verdict VerdictOf(bool is_true) {
  return is_true ? Verdict::kYes : Verdict::kNo;
}

Verdict Opposite(Verdict verdict) {
  return verdict == Verdict::kUnknown ? verdict
                                      : VerdictOf(verdict == Verdict::kNo);
}

// Whether the number of verdicts that are true lies in `range`.
Verdict CountIsIn(const std::vector<Verdict>& verdicts,
                  const JsonRange& range) {
  const auto least = absl::c_count(verdicts, Verdict::kYes);
  const auto most = least + absl::c_count(verdicts, Verdict::kUnknown);
  if (most < range.low || least > range.high) return Verdict::kNo;
  return range.Contains(least) && range.Contains(most) ? Verdict::kYes
                                                       : Verdict::kUnknown;
}

// RE2 and ECMAScript disagree on which characters are spaces or end a line.
bool DialectsMayDiffer(const std::string& pattern, const std::string& text) {
  const bool has_space_class =
      absl::StrContains(pattern, "\\s") || absl::StrContains(pattern, "\\S");
  return absl::c_any_of(text, [&](unsigned char c) {
    return absl::ascii_iscntrl(c) ||
           (has_space_class && !absl::ascii_isascii(c));
  });
}

}  // namespace

Verdict IsMultipleOf(long double number, long double divisor) {
  if (std::fmod(number, divisor) == 0) return Verdict::kYes;
  if (std::floor(divisor) == divisor) return Verdict::kNo;
  // Decimal fractions such as 0.01 were rounded to doubles by the parser.
  const long double quotient = std::fabs(number / divisor);
  if (quotient > 1e9L) return Verdict::kUnknown;
  return VerdictOf(std::fabs(quotient - std::round(quotient)) <=
                   quotient * 3e-16L);
}

JsonSchemaValidator::JsonSchemaValidator(StepBudget* budget)
    : budget_(*budget) {}

JsonSchemaValidator::~JsonSchemaValidator() = default;

Verdict JsonSchemaValidator::Accepts(const Subschema& node, const json& value) {
  if (depth_ == kComparisonDepthMax) budget_.Exhaust();
  if (!budget_.Spend(1)) return Verdict::kUnknown;
  if ((node.kinds & BitOf(KindOfJson(value))) == 0) return Verdict::kNo;
  if (node.values && !node.values->contains(KeyOf(value))) return Verdict::kNo;
  ++depth_;
  Verdict verdict = AcceptsByKind(node, value);
  if (!node.opaque.empty()) verdict = std::min(verdict, Verdict::kUnknown);
  for (const Subschema* const part : node.all_of) {
    if (verdict == Verdict::kNo) break;
    verdict = std::min(verdict, Accepts(*part, value));
  }
  for (const Subschema::Choice& choice : node.choices) {
    if (verdict == Verdict::kNo) break;
    verdict = std::min(verdict, AcceptsChoice(choice, value));
  }
  if (node.negated != nullptr)
    verdict = std::min(verdict, Opposite(Accepts(*node.negated, value)));
  --depth_;
  return verdict;
}

std::vector<JsonSchemaValidator::Applicable>
JsonSchemaValidator::SchemasOfProperty(const Subschema& node,
                                       const std::string& name) {
  budget_.Spend(1 + name.size() / 256);
  std::vector<Applicable> found;
  const auto declared = node.properties.find(name);
  Verdict is_covered = VerdictOf(declared != node.properties.end());
  if (is_covered == Verdict::kYes) found.push_back({declared->second, true});
  for (const auto& [pattern, schema] : node.pattern_properties) {
    const Verdict matches = Matches(pattern, name);
    if (matches != Verdict::kNo)
      found.push_back({schema, matches == Verdict::kYes});
    is_covered = std::max(is_covered, matches);
  }
  if (node.other_properties != nullptr && is_covered != Verdict::kYes)
    found.push_back({node.other_properties, is_covered == Verdict::kNo});
  return found;
}

Verdict JsonSchemaValidator::Matches(const std::string& pattern,
                                     const std::string& text) {
  if (!budget_.Spend(1 + (pattern.size() + text.size()) / 32) ||
      DialectsMayDiffer(pattern, text)) {
    return Verdict::kUnknown;
  }
  std::unique_ptr<re2::RE2>& expression = expressions_[pattern];
  if (expression == nullptr) {
    re2::RE2::Options options;
    options.set_log_errors(false);
    options.set_max_mem(kExpressionBytesMax);
    expression = std::make_unique<re2::RE2>(pattern, options);
    budget_.Spend(kStepsToCompileExpression +
                  (expression->ok() ? expression->ProgramSize() : 0));
  }
  if (!expression->ok() ||
      !budget_.Spend(text.size() * expression->ProgramSize() / 64)) {
    return Verdict::kUnknown;
  }
  return VerdictOf(re2::RE2::PartialMatch(text, *expression));
}

Verdict JsonSchemaValidator::AcceptsByKind(const Subschema& node,
                                           const json& value) {
  if (value.is_object()) return AcceptsObject(node, value);
  if (value.is_array()) return AcceptsArray(node, value);
  if (value.is_string())
    return AcceptsString(node, value.get_ref<const std::string&>());
  if (!value.is_number()) return Verdict::kYes;
  const auto number = value.get<long double>();
  if (!node.number.Contains(number)) return Verdict::kNo;
  return node.multiple_of ? IsMultipleOf(number, *node.multiple_of)
                          : Verdict::kYes;
}

Verdict JsonSchemaValidator::AcceptsString(const Subschema& node,
                                           const std::string& text) {
  budget_.Spend(text.size() / 64);
  const auto code_points =
      absl::c_count_if(text, [](unsigned char c) { return c >> 6 != 2; });
  if (!node.length.Contains(code_points)) return Verdict::kNo;
  return std::min(node.pattern ? Matches(*node.pattern, text) : Verdict::kYes,
                  node.formats.empty() ? Verdict::kYes : Verdict::kUnknown);
}

Verdict JsonSchemaValidator::AcceptsArray(const Subschema& node,
                                          const json& array) {
  if (!node.item_count.Contains(array.size())) return Verdict::kNo;
  Verdict verdict = Verdict::kYes;
  std::set<std::string> keys;
  std::vector<Verdict> contained;
  for (size_t i = 0; i < array.size(); ++i) {
    if (!budget_.Spend(1)) return Verdict::kUnknown;
    if (node.has_unique_items && !keys.insert(KeyOf(array[i])).second)
      return Verdict::kNo;
    const Subschema* const item =
        i < node.first_items.size() ? node.first_items[i] : node.other_items;
    if (item != nullptr) verdict = std::min(verdict, Accepts(*item, array[i]));
    if (node.contains != nullptr)
      contained.push_back(Accepts(*node.contains, array[i]));
  }
  if (node.contains == nullptr) return verdict;
  return std::min(verdict, CountIsIn(contained, node.contains_count));
}

Verdict JsonSchemaValidator::AcceptsObject(const Subschema& node,
                                           const json& object) {
  if (!node.property_count.Contains(object.size())) return Verdict::kNo;
  for (const std::string& name : node.required) {
    if (!object.contains(name)) return Verdict::kNo;
  }
  Verdict verdict = Verdict::kYes;
  for (auto entry = object.begin(); entry != object.end(); ++entry) {
    if (budget_.is_exhausted()) return Verdict::kUnknown;
    if (node.property_names != nullptr)
      verdict = std::min(verdict, Accepts(*node.property_names, entry.key()));
    for (const Applicable& one : SchemasOfProperty(node, entry.key())) {
      const Verdict least = one.is_certain ? Verdict::kNo : Verdict::kUnknown;
      verdict =
          std::min(verdict, std::max(least, Accepts(*one.schema, *entry)));
    }
  }
  return verdict;
}

Verdict JsonSchemaValidator::AcceptsChoice(const Subschema::Choice& choice,
                                           const json& value) {
  std::vector<Verdict> verdicts;
  verdicts.reserve(choice.branches.size());
  for (const Subschema* const branch : choice.branches)
    verdicts.push_back(Accepts(*branch, value));
  if (choice.kind == Subschema::Choice::Kind::kAnyOf)
    return CountIsIn(verdicts, {.low = 1});
  if (choice.kind == Subschema::Choice::Kind::kOneOf)
    return CountIsIn(verdicts, {.low = 1, .high = 1});
  if (verdicts[0] == Verdict::kYes) return verdicts[1];
  if (verdicts[0] == Verdict::kNo) return verdicts[2];
  return verdicts[1] == verdicts[2] ? verdicts[1] : Verdict::kUnknown;
}

std::string JsonSchemaValidator::KeyOf(const json& value) {
  std::string key = JsonValueKey(value);
  budget_.Spend(1 + key.size() / 4);
  return key;
}

}  // namespace trireme
