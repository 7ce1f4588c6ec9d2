#include "server/schemas/json_schema_assertions.h"

#include <map>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "server/schemas/definition_json.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

using nlohmann::json;

struct CountKeyword {
  absl::string_view name;
  JsonRange Subschema::*range;
};
constexpr CountKeyword kCountKeywords[] = {
    {"minLength", &Subschema::length},
    {"maxLength", &Subschema::length},
    {"minItems", &Subschema::item_count},
    {"maxItems", &Subschema::item_count},
    {"minContains", &Subschema::contains_count},
    {"maxContains", &Subschema::contains_count},
    {"minProperties", &Subschema::property_count},
    {"maxProperties", &Subschema::property_count}};

constexpr std::pair<absl::string_view, JsonKinds> kJsonTypeNames[] = {
    {"object", BitOf(JsonKind::kObject)},
    {"array", BitOf(JsonKind::kArray)},
    {"string", BitOf(JsonKind::kString)},
    {"integer", BitOf(JsonKind::kInteger)},
    {"number", BitOf(JsonKind::kInteger) | BitOf(JsonKind::kFraction)},
    {"boolean", BitOf(JsonKind::kBoolean)},
    {"null", BitOf(JsonKind::kNull)}};

absl::Status MustBe(absl::string_view expected, const json& value) {
  return absl::InvalidArgumentError(
      absl::StrCat("must be ", expected, ", not ", AbbreviateJson(value)));
}

absl::Status AddJsonType(const json& type, JsonKinds* all) {
  for (const auto& [name, kinds] : kJsonTypeNames) {
    if (!type.is_string() || type.get_ref<const std::string&>() != name)
      continue;
    *all |= kinds;
    return absl::OkStatus();
  }
  return MustBe("object, array, string, integer, number, boolean or null",
                type);
}

absl::Status ReadJsonTypes(const json& value, Subschema* node) {
  JsonKinds kinds = 0;
  if (value.is_array()) {
    for (const json& type : value) RETURN_IF_ERROR(AddJsonType(type, &kinds));
  } else {
    RETURN_IF_ERROR(AddJsonType(value, &kinds));
  }
  node->kinds = kinds;
  return absl::OkStatus();
}

absl::Status ReadAllowedValues(const json& value, bool is_list,
                               Subschema* node) {
  if (is_list && !value.is_array()) return MustBe("an array", value);
  std::map<std::string, const json*> values;
  const auto add = [&](const json& one) {
    std::string key = JsonValueKey(one);
    if (!node->values || node->values->contains(key))
      values.emplace(std::move(key), &one);
  };
  if (is_list) {
    for (const json& one : value) add(one);
  } else {
    add(value);
  }
  node->values = std::move(values);
  return absl::OkStatus();
}

absl::Status ReadNumberBound(const json& schema, const std::string& name,
                             Subschema* node) {
  const json& value = schema[name];
  const bool is_low = absl::EndsWith(name, "inimum");
  bool is_exclusive = absl::StartsWith(name, "exclusive");
  // In draft 4, the exclusive keywords are flags of `minimum` and `maximum`.
  if (is_exclusive && value.is_boolean()) return absl::OkStatus();
  if (!value.is_number()) return MustBe("a number", value);
  const auto flag =
      schema.find(is_low ? "exclusiveMinimum" : "exclusiveMaximum");
  if (flag != schema.end() && flag->is_boolean())
    is_exclusive = flag->get<bool>();
  if (is_low) {
    node->number.RaiseLow(value.get<long double>(), is_exclusive);
  } else {
    node->number.LowerHigh(value.get<long double>(), is_exclusive);
  }
  return absl::OkStatus();
}

absl::Status ReadCount(const CountKeyword& keyword, const json& value,
                       Subschema* node) {
  if (KindOfJson(value) != JsonKind::kInteger || value.get<long double>() < 0)
    return MustBe("an integer of at least 0", value);
  JsonRange& range = node->*keyword.range;
  (absl::StartsWith(keyword.name, "min") ? range.low : range.high) =
      value.get<long double>();
  return absl::OkStatus();
}

// Returns nothing if `name` is not an assertion.
std::optional<absl::Status> ReadKnownAssertion(const json& schema,
                                               const std::string& name,
                                               Subschema* node) {
  const json& value = schema[name];
  if (name == "type") return ReadJsonTypes(value, node);
  if (name == "enum" || name == "const")
    return ReadAllowedValues(value, name == "enum", node);
  if (name == "required") return ReadRequiredNames(value, node);
  if (name == "minimum" || name == "maximum" || name == "exclusiveMinimum" ||
      name == "exclusiveMaximum") {
    return ReadNumberBound(schema, name, node);
  }
  for (const CountKeyword& keyword : kCountKeywords) {
    if (keyword.name == name) return ReadCount(keyword, value, node);
  }
  if (name == "multipleOf") {
    if (!value.is_number() || value.get<long double>() <= 0)
      return MustBe("a number above 0", value);
    node->multiple_of = value.get<long double>();
  } else if (name == "uniqueItems") {
    if (!value.is_boolean()) return MustBe("true or false", value);
    node->has_unique_items = value.get<bool>();
  } else if (name == "pattern") {
    if (!value.is_string()) return MustBe("a string", value);
    node->pattern = value.get<std::string>();
  } else if (name == "format" || name == "contentEncoding" ||
             name == "contentMediaType") {
    if (!value.is_string()) return MustBe("a string", value);
    node->formats.insert(absl::StrCat(name, " ", value.dump()));
  } else {
    return std::nullopt;
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status ReadJsonAssertion(const json& schema, const std::string& name,
                               Subschema* node) {
  const std::optional<absl::Status> read =
      ReadKnownAssertion(schema, name, node);
  if (!read) return absl::OkStatus();
  RETURN_IF_ERROR(*read);
  absl::StrAppend(&node->signature, name, JsonValueKey(schema[name]), ";");
  return absl::OkStatus();
}

absl::Status ReadRequiredNames(const json& names, Subschema* node) {
  if (!names.is_array() || !absl::c_all_of(names, [](const json& name) {
        return name.is_string();
      })) {
    return MustBe("an array of property names", names);
  }
  for (const json& name : names) node->required.insert(name.get<std::string>());
  return absl::OkStatus();
}

}  // namespace trireme
