// Decides whether a JSON Schema accepts one given value. The comparison of
// schemas uses it for the values of `enum` and for property names.
#ifndef TRIREME_SERVER_SCHEMAS_JSON_SCHEMA_VALIDATOR_H_
#define TRIREME_SERVER_SCHEMAS_JSON_SCHEMA_VALIDATOR_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "nlohmann/json.hpp"
#include "server/schemas/json_schema.h"
#include "server/schemas/step_budget.h"

namespace re2 {
class RE2;
}  // namespace re2

namespace trireme {

// Ordered so that std::min is "and", and std::max is "or".
enum class Verdict : uint8_t { kNo, kUnknown, kYes };

Verdict IsMultipleOf(long double number, long double divisor);

// Used by one thread. The result is kUnknown for formats, for opaque nodes, for
// regular expressions that RE2 does not support, and once the budget is spent.
class JsonSchemaValidator {
 public:
  // A subschema, and whether it is certain to apply.
  struct Applicable {
    const Subschema* schema;
    bool is_certain;
  };

  explicit JsonSchemaValidator(StepBudget* budget);
  ~JsonSchemaValidator();

  Verdict Accepts(const Subschema& node, const nlohmann::json& value);
  // The subschemas of `node` for the value of the property `name`.
  std::vector<Applicable> SchemasOfProperty(const Subschema& node,
                                            const std::string& name);

 private:
  Verdict Matches(const std::string& pattern, const std::string& text);
  Verdict AcceptsByKind(const Subschema& node, const nlohmann::json& value);
  Verdict AcceptsString(const Subschema& node, const std::string& text);
  Verdict AcceptsArray(const Subschema& node, const nlohmann::json& array);
  Verdict AcceptsObject(const Subschema& node, const nlohmann::json& object);
  Verdict AcceptsChoice(const Subschema::Choice& choice,
                        const nlohmann::json& value);
  std::string KeyOf(const nlohmann::json& value);

  StepBudget& budget_;
  std::map<std::string, std::unique_ptr<re2::RE2>> expressions_;
  int depth_ = 0;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_SCHEMAS_JSON_SCHEMA_VALIDATOR_H_
