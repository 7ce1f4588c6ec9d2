// Finds the subschemas of two JSON Schemas that differ only in annotations and
// in the names of their definitions.
#ifndef TRIREME_SERVER_SCHEMAS_JSON_SCHEMA_SHAPES_H_
#define TRIREME_SERVER_SCHEMAS_JSON_SCHEMA_SHAPES_H_

#include <cstddef>
#include <unordered_map>
#include <vector>

#include "server/schemas/json_schema.h"

namespace trireme {

// Immutable. The schemas must outlive it.
class JsonSchemaShapes {
 public:
  JsonSchemaShapes(const JsonSchema& first, const JsonSchema& second);

  // True implies that both nodes accept the same values. False implies nothing.
  bool AreSame(const Subschema& one, const Subschema& other) const;
  bool IsOfSecond(const Subschema& node) const;

 private:
  std::unordered_map<const Subschema*, size_t> indexes_;
  size_t first_count_;
  std::vector<size_t> shapes_;  // By index; equal for nodes that are the same.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_SCHEMAS_JSON_SCHEMA_SHAPES_H_
