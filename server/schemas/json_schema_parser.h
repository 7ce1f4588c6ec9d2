// Reads the keywords of a JSON Schema into nodes, and validates them.
#ifndef TRIREME_SERVER_SCHEMAS_JSON_SCHEMA_PARSER_H_
#define TRIREME_SERVER_SCHEMAS_JSON_SCHEMA_PARSER_H_

#include <deque>

#include "absl/status/status.h"
#include "nlohmann/json.hpp"
#include "server/schemas/json_schema.h"

namespace trireme {

// Fills `nodes`, the root first. They point into `document`. Nothing is
// fetched: a reference to another document becomes an opaque node. Invalid
// keywords are skipped, and `flaw` describes the first of them.
absl::Status ParseJsonSchemaNodes(const nlohmann::json& document,
                                  std::deque<Subschema>* nodes,
                                  absl::Status* flaw);

}  // namespace trireme

#endif  // TRIREME_SERVER_SCHEMAS_JSON_SCHEMA_PARSER_H_
