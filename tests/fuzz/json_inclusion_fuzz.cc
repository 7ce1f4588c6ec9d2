// Builds two similar JSON Schemas from the input. If the registry says that one
// reads the other, no sample value may be valid for the writer alone. Every
// `properties` keyword covers all names, so that the comparison never assumes
// a property to be absent (docs/guides/schemas.md#adding-a-property).
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "nlohmann/json.hpp"
#include "proto/common/check.h"
#include "server/schemas/json_schema.h"
#include "server/schemas/json_schema_inclusion.h"
#include "server/schemas/json_schema_validator.h"
#include "tests/fuzz/fuzz_targets.h"
#include "tests/fuzz/input.h"

namespace trireme::json_inclusion_fuzz {
namespace {

constexpr const char* kLeaves[] = {"true",
                                   "false",
                                   R"({"type":"integer"})",
                                   R"({"type":"number","exclusiveMaximum":2})",
                                   R"({"type":["string","null"]})",
                                   R"({"type":"object"})",
                                   R"({"minimum":1})",
                                   R"({"multipleOf":2})",
                                   R"({"maxLength":1})",
                                   R"({"pattern":"^a"})",
                                   R"({"enum":[1,"a",null]})",
                                   R"({"const":{"a":1}})",
                                   R"({"required":["a"]})",
                                   R"({"maxProperties":1})",
                                   R"({"type":"array","minItems":1})",
                                   R"({"uniqueItems":true})",
                                   R"({"dependentRequired":{"a":["b"]}})",
                                   R"({"items":{"$ref":"#"}})",
                                   R"({"additionalProperties":{"$ref":"#"}})"};
// Each % stands for a subschema.
constexpr const char* kCombinations[] = {
    R"({"allOf":[%,%]})",
    R"({"anyOf":[%,%]})",
    R"({"oneOf":[%,%]})",
    R"({"not":%})",
    R"({"if":%,"then":%,"else":%})",
    R"({"properties":{"a":%,"b":%}})",
    R"({"properties":{"a":%},"additionalProperties":%})",
    R"({"patternProperties":{"^a":%},"additionalProperties":%})",
    R"({"allOf":[%],"unevaluatedProperties":%})",
    R"({"propertyNames":%})",
    R"({"dependentSchemas":{"a":%}})",
    R"({"prefixItems":[%],"items":%})",
    R"({"contains":%,"maxContains":1})"};

std::string MakeSchema(Input& input, int depth) {
  if (depth == 3 || input.Byte() % 3 == 0)
    return kLeaves[input.Byte() % std::size(kLeaves)];
  const std::string form =
      kCombinations[input.Byte() % std::size(kCombinations)];
  std::string schema;
  for (const char c : form)
    schema += c == '%' ? MakeSchema(input, depth + 1) : std::string(1, c);
  return schema;
}

std::vector<nlohmann::json> MakeSamples() {
  const nlohmann::json simple = nlohmann::json::parse(
      R"([null, true, 0, 1, 2, 1.5, "a", "ab", "b", [], {}, [1], {"a":1}])");
  std::vector<nlohmann::json> samples(simple.begin(), simple.end());
  for (const nlohmann::json& one : simple) {
    samples.push_back(nlohmann::json::array({one}));
    for (const char* const name : {"a", "b", "ab"})
      samples.push_back(nlohmann::json::object({{name, one}}));
    for (const nlohmann::json& other : simple) {
      samples.push_back(nlohmann::json::array({one, other}));
      samples.push_back(nlohmann::json::object({{"a", one}, {"b", other}}));
    }
  }
  return samples;
}

void CheckPair(const std::string& reader, const std::string& writer) {
  static const std::vector<nlohmann::json> samples = MakeSamples();
  const auto read = JsonSchema::Parse(reader);
  const auto written = JsonSchema::Parse(writer);
  CHECK(read.ok() && (*read)->flaw().ok() && written.ok());
  if (!JsonSchemaInclusion(**read, **written).Check().empty()) {
    CHECK(reader != writer);
    return;
  }
  StepBudget budget(SIZE_MAX);
  JsonSchemaValidator validator(&budget);
  for (const nlohmann::json& value : samples) {
    CHECK(validator.Accepts((*written)->root(), value) != Verdict::kYes ||
              validator.Accepts((*read)->root(), value) != Verdict::kNo,
          absl::StrCat(reader, " rejects ", value.dump(), " of ", writer));
  }
}

void Fuzz(const uint8_t* data, size_t size) {
  if (size < 3) return;
  // The first two bytes change one of the choices for the second schema.
  std::vector<uint8_t> choices(data + 2, data + size);
  Input first(choices.data(), choices.size());
  choices[data[0] % 16 % choices.size()] = data[1];
  Input second(choices.data(), choices.size());
  const std::string one = MakeSchema(first, 0);
  const std::string other = MakeSchema(second, 0);
  CheckPair(one, other);
  CheckPair(other, one);
}

const FuzzTarget kTarget("json_inclusion_fuzz", Fuzz);

}  // namespace
}  // namespace trireme::json_inclusion_fuzz
