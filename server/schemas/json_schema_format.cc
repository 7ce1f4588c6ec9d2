#include "server/schemas/definition_json.h"
#include "server/schemas/json_schema.h"
#include "server/schemas/json_schema_inclusion.h"
#include "server/schemas/schema_formats.h"

namespace trireme {
namespace {

constexpr absl::string_view kJsonSchemaName = "JSON Schema";

}  // namespace

absl::StatusOr<std::string> JsonSchemaFormat::Normalize(
    absl::string_view definition) const {
  const absl::StatusOr<nlohmann::json> parsed = ParseDefinitionJson(definition);
  if (parsed.ok()) return parsed->dump();
  return AsValidity(kJsonSchemaName, parsed.status());
}

absl::Status JsonSchemaFormat::Validate(absl::string_view definition) const {
  const auto schema = JsonSchema::Parse(definition);
  return AsValidity(kJsonSchemaName,
                    schema.ok() ? (*schema)->flaw() : schema.status());
}

absl::Status JsonSchemaFormat::CheckReads(absl::string_view reader,
                                          absl::string_view writer) const {
  const auto read = JsonSchema::Parse(reader);
  if (!read.ok()) return NotComparable(read.status());
  const auto written = JsonSchema::Parse(writer);
  if (!written.ok()) return NotComparable(written.status());
  return AsCompatibility(JsonSchemaInclusion(**read, **written).Check());
}

}  // namespace trireme
