// Reads the keywords of JSON Schema that hold no subschema.
#ifndef TRIREME_SERVER_SCHEMAS_JSON_SCHEMA_ASSERTIONS_H_
#define TRIREME_SERVER_SCHEMAS_JSON_SCHEMA_ASSERTIONS_H_

#include <string>

#include "absl/status/status.h"
#include "nlohmann/json.hpp"
#include "server/schemas/json_schema.h"

namespace trireme {

// Adds the keyword `name` of `schema` to `node` and to its signature. Does
// nothing for annotations, or for unknown or invalid keywords. The message of
// InvalidArgument continues a sentence about the keyword: "must be a number".
absl::Status ReadJsonAssertion(const nlohmann::json& schema,
                               const std::string& name, Subschema* node);

// Reads an array of property names into `node->required`.
absl::Status ReadRequiredNames(const nlohmann::json& names, Subschema* node);

}  // namespace trireme

#endif  // TRIREME_SERVER_SCHEMAS_JSON_SCHEMA_ASSERTIONS_H_
