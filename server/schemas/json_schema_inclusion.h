// Proves that a reader's JSON Schema accepts every value that a writer's schema
// accepts. What cannot be proved counts as incompatible. The proof makes one
// assumption, which docs/guides/schemas.md#adding-a-property describes.
//
// JsonSchemaInclusion handles the logic: references, combinations and
// recursion. JsonKeywordInclusion handles the keywords of each kind of value.
#ifndef TRIREME_SERVER_SCHEMAS_JSON_SCHEMA_INCLUSION_H_
#define TRIREME_SERVER_SCHEMAS_JSON_SCHEMA_INCLUSION_H_

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "server/schemas/json_schema.h"
#include "server/schemas/json_schema_shapes.h"
#include "server/schemas/json_schema_validator.h"
#include "server/schemas/json_value_set.h"

namespace trireme {

// The problem of a value that was reached after the budget was spent.
inline constexpr char kOutOfSteps[] = " was not compared";

// Whether the proof may assume that a writer omits the properties that its
// schema does not mention.
enum class Undeclared : bool { kMayBePresent, kAreAbsent };

// One comparison, used by one thread. The schemas must outlive it.
//
// Functions that return a string return "" for success. Otherwise the string
// is a path below the current value, then a problem: ".id may be null, ...".
class JsonSchemaInclusion {
 public:
  JsonSchemaInclusion(const JsonSchema& reader, const JsonSchema& writer);

  // Compares the whole schemas. The path of a problem starts with "$".
  std::string Check();

  // Whether `reader` accepts the values of `kinds` that all of `writer` accept.
  // Call it only for a part of the current value: that makes it correct to
  // assume the result when a recursive schema leads to the same question.
  std::string CheckPart(JsonNodes writer, const Subschema& reader,
                        Undeclared undeclared, JsonKinds kinds = kAllJsonKinds);

  // The schemas that are certain to apply to a property of the set's objects.
  JsonNodes SchemasOfProperty(const JsonValueSet& set, const std::string& name);

  bool IsOfWriter(const Subschema& node) const {
    return shapes_.IsOfSecond(node);
  }
  JsonSchemaValidator& validator() { return validator_; }
  StepBudget& budget() { return budget_; }

 private:
  using Question =
      std::tuple<JsonNodes, const Subschema*, Undeclared, JsonKinds>;
  struct Answer {
    std::string problem;
    bool is_open = true;
    bool was_assumed = false;
  };
  using Answers = std::map<Question, Answer>;

  std::string Prove(const JsonValueSet& set, const Subschema& reader,
                    Undeclared undeclared);
  std::string ProveByCases(const JsonValueSet& set, const Subschema& reader,
                           Undeclared undeclared);
  // Nothing if the set is no list, or the validator cannot decide.
  std::optional<std::string> ProveByValues(const JsonValueSet& set,
                                           const Subschema& reader);
  std::string ProveByKeywords(const JsonValueSet& set, const Subschema& reader,
                              Undeclared undeclared);
  std::string ProveCondition(const JsonValueSet& set,
                             const Subschema::Choice& choice,
                             Undeclared undeclared);
  std::string ProveAlternatives(const JsonValueSet& set,
                                const Subschema::Choice& choice,
                                Undeclared undeclared);
  bool AreDisjoint(const JsonValueSet& set, const Subschema& node);
  bool IsContradictory(const JsonValueSet& set);
  size_t PickChoice(const JsonValueSet& set);
  bool HasSame(const JsonNodes& nodes, const Subschema& node);

  const JsonSchema& reader_;
  const JsonSchema& writer_;
  const JsonSchemaShapes shapes_;
  const Subschema nothing_{.kinds = 0};
  StepBudget budget_;
  JsonSchemaValidator validator_;
  Answers answers_;
  std::vector<Answers::iterator> proved_;  // In the order of their proofs.
  int depth_ = 0;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_SCHEMAS_JSON_SCHEMA_INCLUSION_H_
