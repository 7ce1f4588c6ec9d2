// A set of JSON values of one kind, described by the schemas that its values
// satisfy and those that they violate.
#ifndef TRIREME_SERVER_SCHEMAS_JSON_VALUE_SET_H_
#define TRIREME_SERVER_SCHEMAS_JSON_VALUE_SET_H_

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "nlohmann/json.hpp"
#include "server/schemas/json_schema.h"
#include "server/schemas/json_schema_validator.h"

namespace trireme {

using JsonNodes = std::vector<const Subschema*>;

// The functions ignore `violated` and `choices`, so what they report holds for
// a superset. That is safe for a proof about all values of the set.
struct JsonValueSet {
  // Restricts the set to the values that `node` accepts.
  void Add(const Subschema& node, StepBudget* budget);
  // The part of the set that takes one alternative of `choices[index]`.
  JsonValueSet Branch(size_t index, size_t alternative,
                      StepBudget* budget) const;

  // The bounds on a number, or on the size of a string, array or object.
  JsonRange Range() const;
  // Whether the kind or the range leave no value.
  bool IsPlainlyEmpty() const;
  // A list that includes all values, if there is one.
  std::optional<std::vector<const nlohmann::json*>> Candidates() const;

  JsonNodes SchemasOfItem(size_t index) const;
  bool Requires(const std::string& name) const;
  // A list that includes all property names, if there is one.
  std::optional<std::set<std::string>> PossibleNames() const;

  JsonKind kind = JsonKind::kNull;
  JsonNodes satisfied;  // With the members of their `allOf`.
  JsonNodes violated;
  std::vector<const Subschema::Choice*> choices;  // Not branched on yet.
  // The number of subschemas and names in `satisfied`, which is about the cost
  // of one of the functions above.
  size_t weight = 0;
};

size_t AlternativeCount(const Subschema::Choice& choice);

// The range of `node` that applies to values of `kind`.
JsonRange RangeFor(const Subschema& node, JsonKind kind);

}  // namespace trireme

#endif  // TRIREME_SERVER_SCHEMAS_JSON_VALUE_SET_H_
