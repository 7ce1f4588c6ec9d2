#include "server/schemas/json_schema.h"

#include <cmath>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "server/schemas/definition_json.h"
#include "server/schemas/json_schema_parser.h"
#include "storage/base/status_macros.h"

namespace trireme {

JsonKind KindOfJson(const nlohmann::json& value) {
  if (value.is_object()) return JsonKind::kObject;
  if (value.is_array()) return JsonKind::kArray;
  if (value.is_string()) return JsonKind::kString;
  if (value.is_boolean()) return JsonKind::kBoolean;
  if (!value.is_number()) return JsonKind::kNull;
  const auto number = value.get<long double>();
  return std::floor(number) == number ? JsonKind::kInteger
                                      : JsonKind::kFraction;
}

std::string JsonValueKey(const nlohmann::json& value) {
  if (value.is_number()) {
    // Adding zero turns -0.0 into 0.0.
    return absl::StrFormat("%.21g", value.get<long double>() + 0.0L);
  }
  if (!value.is_structured()) return value.dump();
  std::string key = value.is_array() ? "[" : "{";
  for (auto part = value.begin(); part != value.end(); ++part) {
    if (value.is_object()) key += nlohmann::json(part.key()).dump();
    absl::StrAppend(&key, JsonValueKey(*part), ",");
  }
  return key + "]";
}

void JsonRange::RaiseLow(long double bound, bool is_exclusive) {
  if (bound < low) return;
  excludes_low = is_exclusive || (bound == low && excludes_low);
  low = bound;
}

void JsonRange::LowerHigh(long double bound, bool is_exclusive) {
  if (bound > high) return;
  excludes_high = is_exclusive || (bound == high && excludes_high);
  high = bound;
}

void JsonRange::Intersect(const JsonRange& other) {
  RaiseLow(other.low, other.excludes_low);
  LowerHigh(other.high, other.excludes_high);
}

bool JsonRange::IsEmpty() const {
  return low > high || (low == high && (excludes_low || excludes_high));
}

bool JsonRange::Contains(long double number) const {
  return (excludes_low ? number > low : number >= low) &&
         (excludes_high ? number < high : number <= high);
}

std::vector<const Subschema*> InPlaceSubschemas(const Subschema& node) {
  std::vector<const Subschema*> found = node.all_of;
  if (node.negated != nullptr) found.push_back(node.negated);
  for (const Subschema::Choice& choice : node.choices)
    found.insert(found.end(), choice.branches.begin(), choice.branches.end());
  return found;
}

absl::StatusOr<std::unique_ptr<JsonSchema>> JsonSchema::Parse(
    absl::string_view definition) {
  auto schema = std::make_unique<JsonSchema>();
  ASSIGN_OR_RETURN(schema->document_, ParseDefinitionJson(definition));
  RETURN_IF_ERROR(
      ParseJsonSchemaNodes(schema->document_, &schema->nodes_, &schema->flaw_));
  return schema;
}

}  // namespace trireme
