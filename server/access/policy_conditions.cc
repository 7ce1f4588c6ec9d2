#include "server/access/policy_conditions.h"

#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "nlohmann/json.hpp"
#include "proto/common/text/address_range.h"
#include "proto/common/text/closest_word.h"
#include "server/access/policy_values.h"
#include "storage/base/status_macros.h"

namespace trireme {

struct ConditionOperator {
  absl::string_view name;
  bool (*matches)(const PolicyText& wanted, absl::string_view value,
                  const AccessFacts& facts);
  bool negated = false;
  Wildcards wildcards = Wildcards::kNone;
  // Whether a policy may compare with it. Null: any text.
  bool (*is_value)(absl::string_view text) = nullptr;
};

namespace {

std::optional<double> NumberOf(absl::string_view text) {
  double number = 0;
  if (!absl::SimpleAtod(text, &number)) return std::nullopt;
  return number;
}

// RFC 3339, a day alone, or Unix seconds.
std::optional<absl::Time> DateOf(absl::string_view text) {
  absl::Time time;
  std::string error;
  int64_t seconds = 0;
  if (absl::SimpleAtoi(text, &seconds)) return absl::FromUnixSeconds(seconds);
  if (absl::ParseTime(absl::RFC3339_full, text, &time, &error) ||
      absl::ParseTime("%Y-%m-%d", text, &time, &error)) {
    return time;
  }
  return std::nullopt;
}

template <auto kRead, typename Compare>
bool MatchesRead(const PolicyText& wanted, absl::string_view value,
                 const AccessFacts& /*facts*/) {
  const auto left = kRead(value);
  const auto right = kRead(wanted.written());
  return left.has_value() && right.has_value() && Compare()(*left, *right);
}

template <auto kRead>
bool CanBeRead(absl::string_view text) {
  return kRead(text).has_value();
}

bool MatchesText(const PolicyText& wanted, absl::string_view value,
                 const AccessFacts& facts) {
  return wanted.Matches(value, facts);
}

bool MatchesAnyCase(const PolicyText& wanted, absl::string_view value,
                    const AccessFacts& facts) {
  return wanted.Matches(value, facts, LetterCase::kIgnored);
}

bool IsBool(absl::string_view text) {
  return absl::EqualsIgnoreCase(text, "true") ||
         absl::EqualsIgnoreCase(text, "false");
}

bool IsInRange(const PolicyText& wanted, absl::string_view value,
               const AccessFacts& /*facts*/) {
  const auto range = AddressRange::Parse(wanted.written());
  return range.has_value() && range->Contains(value);
}

template <typename Compare>
constexpr ConditionOperator OfNumbers(absl::string_view name,
                                      bool negated = false) {
  return {name, MatchesRead<NumberOf, Compare>, negated, Wildcards::kNone,
          CanBeRead<NumberOf>};
}

template <typename Compare>
constexpr ConditionOperator OfDates(absl::string_view name,
                                    bool negated = false) {
  return {name, MatchesRead<DateOf, Compare>, negated, Wildcards::kNone,
          CanBeRead<DateOf>};
}

constexpr ConditionOperator kOperators[] = {
    {"StringEquals", MatchesText},
    {"StringNotEquals", MatchesText, true},
    {"StringEqualsIgnoreCase", MatchesAnyCase},
    {"StringNotEqualsIgnoreCase", MatchesAnyCase, true},
    {"StringLike", MatchesText, false, Wildcards::kAllowed},
    {"StringNotLike", MatchesText, true, Wildcards::kAllowed},
    {"ArnEquals", MatchesText, false, Wildcards::kAllowed},
    {"ArnNotEquals", MatchesText, true, Wildcards::kAllowed},
    {"ArnLike", MatchesText, false, Wildcards::kAllowed},
    {"ArnNotLike", MatchesText, true, Wildcards::kAllowed},
    OfNumbers<std::equal_to<>>("NumericEquals"),
    OfNumbers<std::equal_to<>>("NumericNotEquals", true),
    OfNumbers<std::less<>>("NumericLessThan"),
    OfNumbers<std::less_equal<>>("NumericLessThanEquals"),
    OfNumbers<std::greater<>>("NumericGreaterThan"),
    OfNumbers<std::greater_equal<>>("NumericGreaterThanEquals"),
    OfDates<std::equal_to<>>("DateEquals"),
    OfDates<std::equal_to<>>("DateNotEquals", true),
    OfDates<std::less<>>("DateLessThan"),
    OfDates<std::less_equal<>>("DateLessThanEquals"),
    OfDates<std::greater<>>("DateGreaterThan"),
    OfDates<std::greater_equal<>>("DateGreaterThanEquals"),
    {"Bool", MatchesAnyCase, false, Wildcards::kNone, IsBool},
    {"BinaryEquals", MatchesText},
    {"IpAddress", IsInRange, false, Wildcards::kNone, AddressRange::IsRange},
    {"NotIpAddress", IsInRange, true, Wildcards::kNone, AddressRange::IsRange},
};

constexpr absl::string_view kNull = "Null";
constexpr absl::string_view kIfExists = "IfExists";

absl::string_view NearestOperator(absl::string_view name) {
  std::vector<absl::string_view> names = {kNull};
  for (const ConditionOperator& known : kOperators) names.push_back(known.name);
  return FindNearestWord(name, names).word;
}

}  // namespace

absl::StatusOr<PolicyConditions::Condition> PolicyConditions::ParseOperator(
    absl::string_view name) {
  Condition condition;
  absl::string_view rest = name;
  if (absl::ConsumePrefix(&rest, "ForAllValues:")) {
    condition.quantifier = Quantifier::kAll;
  } else if (absl::ConsumePrefix(&rest, "ForAnyValue:")) {
    condition.quantifier = Quantifier::kAny;
  }
  if (rest == kNull) return condition;
  condition.if_exists = absl::ConsumeSuffix(&rest, kIfExists);
  const auto* const found = absl::c_find_if(
      kOperators, [rest](const auto& known) { return known.name == rest; });
  if (found == std::end(kOperators)) {
    return absl::InvalidArgumentError(
        absl::StrCat("unknown condition operator '", name, "'; did you mean ",
                     NearestOperator(rest), "?"));
  }
  condition.compare = found;
  return condition;
}

absl::StatusOr<PolicyConditions> PolicyConditions::Parse(
    const nlohmann::json& block) {
  PolicyConditions parsed;
  if (!block.is_object()) {
    return absl::InvalidArgumentError(
        "Condition must be a JSON object whose fields are operators");
  }
  for (const auto& [name, keys] : block.items()) {
    ASSIGN_OR_RETURN(const Condition condition, ParseOperator(name));
    if (!keys.is_object()) {
      return absl::InvalidArgumentError(absl::StrCat(
          "Condition.", name,
          " must be a JSON object whose fields are condition keys"));
    }
    for (const auto& [key, values] : keys.items()) {
      const std::string path = absl::StrCat("Condition.", name, ".", key);
      Condition& added = parsed.conditions_.emplace_back(condition);
      added.key = key;
      ASSIGN_OR_RETURN(added.wanted,
                       ReadPolicyTexts(values, path,
                                       condition.compare == nullptr
                                           ? Wildcards::kNone
                                           : condition.compare->wildcards));
      const auto is_value =
          condition.compare == nullptr ? IsBool : condition.compare->is_value;
      for (const PolicyText& wanted : added.wanted) {
        if (is_value == nullptr || is_value(wanted.written())) continue;
        return absl::InvalidArgumentError(
            absl::StrCat(path, " is '", wanted.written(),
                         "', which is not a valid value for ", name));
      }
    }
  }
  return parsed;
}

std::vector<absl::string_view> PolicyConditions::Keys() const {
  std::vector<absl::string_view> keys;
  keys.reserve(conditions_.size());
  for (const Condition& condition : conditions_) keys.push_back(condition.key);
  return keys;
}

std::optional<std::string> PolicyConditions::FindWrongOperator() const {
  for (const Condition& condition : conditions_) {
    const ConditionOperator* const compare = condition.compare;
    if (compare == nullptr || !absl::StartsWith(compare->name, "String"))
      continue;
    for (const PolicyText& wanted : condition.wanted) {
      const std::string& text = wanted.written();
      absl::string_view better;
      if (absl::EqualsIgnoreCase(condition.key, "aws:SourceIp") &&
          absl::StrContains(text, '/')) {
        better = compare->negated ? "NotIpAddress" : "IpAddress";
      } else if (compare->wildcards == Wildcards::kNone &&
                 absl::StrContains(text, '*') &&
                 !absl::StrContains(text, "${*}")) {
        better = compare->negated ? "StringNotLike" : "StringLike";
      } else {
        continue;
      }
      return absl::StrCat(compare->name, " takes \"", text,
                          "\" literally; did you mean \"", better, "\"?");
    }
  }
  return std::nullopt;
}

PolicyConditions::Outcome PolicyConditions::Check(
    const AccessFacts& facts) const {
  Outcome outcome = Outcome::kHold;
  for (const Condition& condition : conditions_) {
    const Outcome one = Check(condition, facts);
    if (one == Outcome::kFail) return one;
    if (one == Outcome::kUnknown) outcome = one;
  }
  return outcome;
}

PolicyConditions::Outcome PolicyConditions::Check(const Condition& condition,
                                                  const AccessFacts& facts) {
  const auto outcome = [](bool holds) {
    return holds ? Outcome::kHold : Outcome::kFail;
  };
  std::optional<std::vector<std::string>> values =
      FindFact(facts, condition.key);
  if (!values.has_value()) {
    // These operators say what holds without the key. DynamoDB's keys restrict
    // access to items, and AWS would have them, so they never count as absent.
    const bool expects_absence =
        condition.if_exists || condition.compare == nullptr;
    if (!expects_absence ||
        absl::StartsWithIgnoreCase(condition.key, "dynamodb:"))
      return Outcome::kUnknown;
    values.emplace();
  }
  if (condition.compare == nullptr) {
    return outcome(absl::c_any_of(condition.wanted, [&](const auto& wanted) {
      return absl::EqualsIgnoreCase(wanted.written(), "true") ==
             values->empty();
    }));
  }
  const ConditionOperator& compare = *condition.compare;
  if (values->empty() && condition.quantifier == Quantifier::kSingle) {
    return outcome(condition.if_exists || compare.negated);
  }
  const auto holds = [&](const std::string& value) {
    return compare.negated !=
           absl::c_any_of(condition.wanted, [&](const PolicyText& wanted) {
             return compare.matches(wanted, value, facts);
           });
  };
  const bool any = absl::c_any_of(*values, holds);
  const bool all = absl::c_all_of(*values, holds);
  // Without a quantifier, values that disagree must not evade a Deny.
  if (condition.quantifier == Quantifier::kSingle && any != all)
    return Outcome::kUnknown;
  return outcome(condition.quantifier == Quantifier::kAny ? any : all);
}

}  // namespace trireme
