#include "server/schemas/json_schema_inclusion.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "server/schemas/definition_json.h"
#include "server/schemas/json_keyword_inclusion.h"
#include "server/schemas/schema_format.h"

namespace trireme {
namespace {

constexpr size_t kInclusionStepsMax = 5'000'000;

}  // namespace

JsonSchemaInclusion::JsonSchemaInclusion(const JsonSchema& reader,
                                         const JsonSchema& writer)
    : reader_(reader),
      writer_(writer),
      shapes_(reader, writer),
      budget_(kInclusionStepsMax),
      validator_(&budget_) {}

std::string JsonSchemaInclusion::Check() {
  const std::string problem =
      CheckPart({&writer_.root()}, reader_.root(), Undeclared::kAreAbsent);
  if (!budget_.is_exhausted()) return problem.empty() ? "" : "$" + problem;
  // Once the budget is spent, intermediate results are incomplete.
  const bool has_hint =
      !problem.empty() && !absl::StrContains(problem, kOutOfSteps);
  return absl::StrCat(
      "the schemas are too complex to compare within ", kInclusionStepsMax,
      " steps and ", kComparisonDepthMax, " levels",
      has_hint ? "; it remains unclear whether $" + problem : "");
}

std::string JsonSchemaInclusion::CheckPart(JsonNodes writer,
                                           const Subschema& reader,
                                           Undeclared undeclared,
                                           JsonKinds kinds) {
  if (!budget_.Spend(8 + writer.size())) return kOutOfSteps;
  if (HasSame(writer, reader)) return "";
  const auto [entry, is_new] = answers_.try_emplace(
      Question(std::move(writer), &reader, undeclared, kinds));
  Answer& answer = entry->second;
  if (!is_new) {
    answer.was_assumed |= answer.is_open;
    budget_.Spend(answer.problem.size() / 64);
    return answer.problem;
  }
  const size_t proved_before = proved_.size();
  std::string problem;
  for (int kind = 0; kind < kJsonKindCount && problem.empty(); ++kind) {
    JsonValueSet set{.kind = static_cast<JsonKind>(kind)};
    if ((kinds & BitOf(set.kind)) == 0) continue;
    for (const Subschema* const node : std::get<JsonNodes>(entry->first))
      set.Add(*node, &budget_);
    problem = Prove(set, reader, undeclared);
  }
  answer.is_open = false;
  answer.problem = problem;
  budget_.Spend(problem.size() / 16);
  if (problem.empty()) {
    proved_.push_back(entry);
  } else if (answer.was_assumed) {
    // The proofs since the start may rest on an assumption that was wrong.
    for (; proved_.size() > proved_before; proved_.pop_back())
      answers_.erase(proved_.back());
  }
  return problem;
}

JsonNodes JsonSchemaInclusion::SchemasOfProperty(const JsonValueSet& set,
                                                 const std::string& name) {
  JsonNodes found;
  for (const Subschema* const node : set.satisfied) {
    for (const auto& one : validator_.SchemasOfProperty(*node, name)) {
      if (one.is_certain && !absl::c_linear_search(found, one.schema))
        found.push_back(one.schema);
    }
    budget_.Spend(found.size() / 32);
  }
  return found;
}

std::string JsonSchemaInclusion::Prove(const JsonValueSet& set,
                                       const Subschema& reader,
                                       Undeclared undeclared) {
  if (depth_ == kComparisonDepthMax) budget_.Exhaust();
  if (!budget_.Spend(2 + (set.weight + set.violated.size()) / 32))
    return kOutOfSteps;
  if (set.IsPlainlyEmpty() || HasSame(set.satisfied, reader)) return "";
  if (auto decided = ProveByValues(set, reader)) return *std::move(decided);
  ++depth_;
  std::string problem = ProveByCases(set, reader, undeclared);
  --depth_;
  return problem;
}

// Splits the set only when a proof for the whole fails, because the number of
// cases grows exponentially with the number of choices.
std::string JsonSchemaInclusion::ProveByCases(const JsonValueSet& set,
                                              const Subschema& reader,
                                              Undeclared undeclared) {
  std::string problem = ProveByKeywords(set, reader, undeclared);
  if (problem.empty() || IsContradictory(set)) return "";
  if (set.choices.empty()) return problem;
  const size_t choice = PickChoice(set);
  for (size_t i = 0; i < AlternativeCount(*set.choices[choice]); ++i) {
    std::string in_case =
        Prove(set.Branch(choice, i, &budget_), reader, undeclared);
    if (budget_.is_exhausted()) return problem;
    if (!in_case.empty()) return in_case;
  }
  return "";
}

std::optional<std::string> JsonSchemaInclusion::ProveByValues(
    const JsonValueSet& set, const Subschema& reader) {
  for (const Subschema* const node : set.satisfied) {
    if (node->values) budget_.Spend(node->values->size() / 4);
  }
  const auto candidates = set.Candidates();
  if (!candidates) return std::nullopt;
  bool is_decided = true;
  for (const nlohmann::json* const value : *candidates) {
    if (budget_.is_exhausted()) return kOutOfSteps;
    const Verdict read = validator_.Accepts(reader, *value);
    if (read == Verdict::kYes) continue;
    const auto yields = [&](const JsonNodes& nodes, Verdict verdict) {
      return absl::c_any_of(nodes, [&](const Subschema* node) {
        return validator_.Accepts(*node, *value) == verdict;
      });
    };
    if (yields(set.satisfied, Verdict::kNo) ||
        yields(set.violated, Verdict::kYes)) {
      continue;
    }
    if (read == Verdict::kNo && !yields(set.satisfied, Verdict::kUnknown) &&
        !yields(set.violated, Verdict::kUnknown)) {
      return absl::StrCat(" may be ", AbbreviateJson(*value),
                          ", which the reader does not allow");
    }
    is_decided = false;
  }
  return is_decided ? std::optional<std::string>("") : std::nullopt;
}

std::string JsonSchemaInclusion::ProveByKeywords(const JsonValueSet& set,
                                                 const Subschema& reader,
                                                 Undeclared undeclared) {
  std::string problem =
      JsonKeywordInclusion(this, set, reader, undeclared).Check();
  if (!problem.empty()) return problem;
  for (const Subschema* const part : reader.all_of) {
    problem = Prove(set, *part, undeclared);
    if (!problem.empty()) return problem;
  }
  for (const Subschema::Choice& choice : reader.choices) {
    const bool is_union = choice.kind == Subschema::Choice::Kind::kAnyOf ||
                          choice.kind == Subschema::Choice::Kind::kOneOf;
    problem = is_union ? ProveAlternatives(set, choice, undeclared)
                       : ProveCondition(set, choice, undeclared);
    if (!problem.empty()) return problem;
  }
  if (reader.negated != nullptr && !AreDisjoint(set, *reader.negated))
    return " may match the reader's `not`";
  return "";
}

std::string JsonSchemaInclusion::ProveCondition(const JsonValueSet& set,
                                                const Subschema::Choice& choice,
                                                Undeclared undeclared) {
  const Subschema& condition = *choice.branches[0];
  JsonValueSet matching = set;
  matching.Add(condition, &budget_);
  std::string problem = Prove(matching, *choice.branches[1], undeclared);
  if (choice.kind == Subschema::Choice::Kind::kDependency) {
    if (problem.empty()) return "";
    return absl::StrCat(problem, " (when ", *condition.required.begin(),
                        " is present)");
  }
  if (!problem.empty()) return problem + " (in `then`)";
  JsonValueSet others = set;
  others.violated.push_back(&condition);
  problem = Prove(others, *choice.branches[2], undeclared);
  return problem.empty() ? "" : problem + " (in `else`)";
}

std::string JsonSchemaInclusion::ProveAlternatives(
    const JsonValueSet& set, const Subschema::Choice& choice,
    Undeclared undeclared) {
  const JsonNodes& branches = choice.branches;
  const bool is_one_of = choice.kind == Subschema::Choice::Kind::kOneOf;
  // The caller splits the set and asks again, so these attempts need not.
  JsonValueSet whole = set;
  whole.choices.clear();
  if (!set.choices.empty()) undeclared = Undeclared::kMayBePresent;
  auto match = absl::c_find_if(branches, [&](const Subschema* branch) {
    return HasSame(set.satisfied, *branch);
  });
  if (match == branches.end()) {
    match = absl::c_find_if(branches, [&](const Subschema* branch) {
      return Prove(whole, *branch, undeclared).empty();
    });
  }
  if (match != branches.end() && !is_one_of) return "";
  for (auto other = branches.begin(); other != branches.end(); ++other) {
    if (other == match || AreDisjoint(whole, **other)) continue;
    // The branch that overlaps the set explains the problem best.
    if (match == branches.end()) {
      std::string problem = Prove(whole, **other, undeclared);
      if (!problem.empty()) return problem;
      break;
    }
    return absl::StrCat(" may match both branch ", match - branches.begin(),
                        " and branch ", other - branches.begin(),
                        " of the reader's `oneOf`");
  }
  if (match != branches.end()) return "";
  return absl::StrCat(" may be ", DescribeJsonKind(set.kind),
                      " that matches no branch of the reader's ",
                      is_one_of ? "`oneOf`" : "`anyOf`");
}

bool JsonSchemaInclusion::AreDisjoint(const JsonValueSet& set,
                                      const Subschema& node) {
  if (HasSame(set.violated, node)) return true;
  JsonValueSet both = set;
  both.Add(node, &budget_);
  return Prove(both, nothing_, Undeclared::kMayBePresent).empty();
}

bool JsonSchemaInclusion::IsContradictory(const JsonValueSet& set) {
  if (set.kind == JsonKind::kObject) {
    for (const Subschema* const node : set.satisfied) {
      for (const std::string& name : node->required) {
        if (budget_.is_exhausted()) return false;
        if (CheckPart(SchemasOfProperty(set, name), nothing_,
                      Undeclared::kMayBePresent)
                .empty()) {
          return true;
        }
      }
    }
  }
  if (set.violated.empty()) return false;
  JsonValueSet wider = set;
  wider.violated.clear();
  wider.choices.clear();
  return absl::c_any_of(set.violated, [&](const Subschema* node) {
    return Prove(wider, *node, Undeclared::kMayBePresent).empty();
  });
}

// Prefers a condition whose outcome is known, because one of its two cases is
// empty. Unions come next, because they usually define the value's type.
size_t JsonSchemaInclusion::PickChoice(const JsonValueSet& set) {
  std::optional<size_t> first_union;
  for (size_t i = 0; i < set.choices.size(); ++i) {
    const Subschema::Choice& choice = *set.choices[i];
    if (choice.kind == Subschema::Choice::Kind::kAnyOf ||
        choice.kind == Subschema::Choice::Kind::kOneOf) {
      if (!first_union) first_union = i;
    } else if (HasSame(set.satisfied, *choice.branches[0]) ||
               HasSame(set.violated, *choice.branches[0])) {
      return i;
    }
  }
  return first_union.value_or(0);
}

bool JsonSchemaInclusion::HasSame(const JsonNodes& nodes,
                                  const Subschema& node) {
  if (!budget_.Spend(1 + nodes.size() / 4)) return false;
  return absl::c_any_of(nodes, [&](const Subschema* other) {
    return shapes_.AreSame(*other, node);
  });
}

}  // namespace trireme
