#include "server/schemas/json_value_set.h"

#include <cmath>

#include "absl/algorithm/container.h"

namespace trireme {
namespace {

bool IsConditional(const Subschema::Choice& choice) {
  return choice.kind == Subschema::Choice::Kind::kCondition ||
         choice.kind == Subschema::Choice::Kind::kDependency;
}

bool RejectsEverything(const Subschema* node) {
  return node != nullptr && node->kinds == 0;
}

// The same integers, between inclusive bounds.
JsonRange IntegersOf(JsonRange range) {
  // Beyond this size, adding 1 is no longer exact.
  constexpr long double kExactMax = 1e19L;
  if (std::fabs(range.low) < kExactMax) {
    range.low =
        range.excludes_low ? std::floor(range.low) + 1 : std::ceil(range.low);
    range.excludes_low = false;
  }
  if (std::fabs(range.high) < kExactMax) {
    range.high = range.excludes_high ? std::ceil(range.high) - 1
                                     : std::floor(range.high);
    range.excludes_high = false;
  }
  return range;
}

}  // namespace

void JsonValueSet::Add(const Subschema& node, StepBudget* budget) {
  if (!budget->Spend(1 + satisfied.size() / 32) ||
      absl::c_linear_search(satisfied, &node)) {
    return;
  }
  satisfied.push_back(&node);
  weight += 1 + node.children.size() + node.required.size() +
            node.signature.size() / 256;
  if (node.negated != nullptr) violated.push_back(node.negated);
  for (const Subschema::Choice& choice : node.choices) {
    if (choice.kind != Subschema::Choice::Kind::kDependency ||
        kind == JsonKind::kObject) {
      choices.push_back(&choice);
    }
  }
  budget->Spend(node.choices.size() / 32);
  for (const Subschema* const part : node.all_of) Add(*part, budget);
}

JsonValueSet JsonValueSet::Branch(size_t index, size_t alternative,
                                  StepBudget* budget) const {
  const Subschema::Choice& choice = *choices[index];
  JsonValueSet part = *this;
  part.choices.erase(part.choices.begin() + static_cast<ptrdiff_t>(index));
  if (IsConditional(choice)) {
    if (alternative == 0) {
      part.Add(*choice.branches[0], budget);
    } else {
      part.violated.push_back(choice.branches[0]);
    }
    part.Add(*choice.branches[alternative + 1], budget);
    return part;
  }
  part.Add(*choice.branches[alternative], budget);
  if (choice.kind == Subschema::Choice::Kind::kOneOf) {
    for (size_t i = 0; i < choice.branches.size(); ++i) {
      if (i != alternative) part.violated.push_back(choice.branches[i]);
    }
  }
  return part;
}

JsonRange JsonValueSet::Range() const {
  JsonRange range;
  for (const Subschema* const node : satisfied)
    range.Intersect(RangeFor(*node, kind));
  if (kind == JsonKind::kInteger) return IntegersOf(range);
  if (kind == JsonKind::kFraction) {
    range.excludes_low |= std::floor(range.low) == range.low;
    range.excludes_high |= std::floor(range.high) == range.high;
    return range;
  }
  range.RaiseLow(0);
  for (const Subschema* const node : satisfied) {
    if (kind == JsonKind::kObject) range.RaiseLow(node->required.size());
    if (kind != JsonKind::kArray) continue;
    if (node->contains != nullptr) range.RaiseLow(node->contains_count.low);
    const auto end = absl::c_find_if(node->first_items, RejectsEverything);
    if (end != node->first_items.end() || RejectsEverything(node->other_items))
      range.LowerHigh(end - node->first_items.begin());
  }
  if (kind != JsonKind::kObject) return range;
  for (const Subschema* const node : satisfied) {
    if (RejectsEverything(node->other_properties) &&
        node->pattern_properties.empty()) {
      range.LowerHigh(node->properties.size());
    }
  }
  return range;
}

bool JsonValueSet::IsPlainlyEmpty() const {
  for (const Subschema* const node : satisfied) {
    if ((node->kinds & BitOf(kind)) == 0) return true;
    if (kind == JsonKind::kFraction && node->multiple_of &&
        std::floor(*node->multiple_of) == *node->multiple_of) {
      return true;
    }
  }
  return Range().IsEmpty();
}

std::optional<std::vector<const nlohmann::json*>> JsonValueSet::Candidates()
    const {
  static const nlohmann::json null_value;
  static const nlohmann::json false_value = false;
  static const nlohmann::json true_value = true;
  std::vector<const nlohmann::json*> values;
  if (kind == JsonKind::kNull) return values = {&null_value};
  if (kind == JsonKind::kBoolean) return values = {&false_value, &true_value};
  for (const Subschema* const node : satisfied) {
    if (!node->values) continue;
    for (const auto& [key, value] : *node->values) {
      if (KindOfJson(*value) == kind) values.push_back(value);
    }
    return values;
  }
  return std::nullopt;
}

JsonNodes JsonValueSet::SchemasOfItem(size_t index) const {
  JsonNodes found;
  for (const Subschema* const node : satisfied) {
    const Subschema* const item = index < node->first_items.size()
                                      ? node->first_items[index]
                                      : node->other_items;
    if (item != nullptr) found.push_back(item);
  }
  return found;
}

bool JsonValueSet::Requires(const std::string& name) const {
  return absl::c_any_of(satisfied, [&name](const Subschema* node) {
    return node->required.contains(name);
  });
}

std::optional<std::set<std::string>> JsonValueSet::PossibleNames() const {
  for (const Subschema* const node : satisfied) {
    if (!RejectsEverything(node->other_properties) ||
        !node->pattern_properties.empty()) {
      continue;
    }
    std::set<std::string> names;
    for (const auto& [name, schema] : node->properties) {
      if (!RejectsEverything(schema)) names.insert(name);
    }
    return names;
  }
  return std::nullopt;
}

size_t AlternativeCount(const Subschema::Choice& choice) {
  return IsConditional(choice) ? 2 : choice.branches.size();
}

JsonRange RangeFor(const Subschema& node, JsonKind kind) {
  switch (kind) {
    case JsonKind::kObject:
      return node.property_count;
    case JsonKind::kArray:
      return node.item_count;
    case JsonKind::kString:
      return node.length;
    case JsonKind::kInteger:
    case JsonKind::kFraction:
      return node.number;
    default:
      return {};
  }
}

}  // namespace trireme
