#include "server/delivery/channels/glue_schemas.h"

#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "server/base/api/await.h"
#include "server/delivery/parquet/schema_columns.h"
#include "server/schemas/definition_json.h"
#include "server/schemas/schema_table.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr absl::Duration kRegistryTimeout = absl::Seconds(10);

}  // namespace

absl::StatusOr<const GlueSchema*> GlueSchemas::Find(
    const std::string& version_id) {
  const auto known = schemas_.find(version_id);
  if (known != schemas_.end()) return &known->second;
  absl::StatusOr<GlueSchema> schema = Load(version_id);
  if (absl::IsNotFound(schema.status()) && is_stale_ && tables_ != nullptr) {
    const RequestContext context(tables_->clock(), kRegistryTimeout);
    const absl::Status fresh = Await(tables_->Refresh(context));
    if (!fresh.ok()) return absl::UnavailableError(fresh.message());
    is_stale_ = false;
    schema = Load(version_id);
  }
  if (!schema.ok()) {
    return absl::InvalidArgumentError(
        absl::StrCat("cannot decode the record with Glue schema version ",
                     version_id, ": ", schema.status().message()));
  }
  return &schemas_.emplace(version_id, *std::move(schema)).first->second;
}

absl::StatusOr<GlueSchema> GlueSchemas::Load(
    const std::string& version_id) const {
  absl::Status unknown =
      absl::NotFoundError("the version is not in the schema registry");
  const auto found = tables_ ? tables_->Find(kSchemaTable) : std::nullopt;
  if (!found) return unknown;
  const SchemaTable table(tables_, found->number);
  const auto version = table.FindVersion(version_id);
  if (!version.ok()) return unknown;
  const auto head = table.FindSchema(PlaceOfVersion(version->key).id);
  if (!head.ok()) return unknown;
  const std::string& format = head->row.data_format();
  const std::string& definition = version->row.definition();
  GlueSchema schema;
  if (format == "AVRO") {
    ASSIGN_OR_RETURN(const nlohmann::json json,
                     ParseDefinitionJson(definition));
    ASSIGN_OR_RETURN(schema.avro, AvroSchema::Parse(json));
  } else if (format != "JSON") {
    return absl::InvalidArgumentError(absl::StrCat(
        "its format is ", format, ", but channels decode only AVRO and JSON"));
  }
  // Records of a schema that gives no columns get inferred ones.
  absl::StatusOr<Column> columns = ColumnsOfSchema(definition);
  if (columns.ok()) schema.columns = *std::move(columns);
  return schema;
}

}  // namespace trireme
