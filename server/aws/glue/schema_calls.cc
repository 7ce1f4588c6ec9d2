// CreateSchema, GetSchema, ListSchemas, UpdateSchema, DeleteSchema

#include "server/aws/glue/glue_operations.h"
#include "server/base/api/request_id.h"
#include "server/schemas/schema_compatibility.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

void WriteId(const GlueCall& call, const SchemaId& id, MessageWriter* writer) {
  writer->Key("SchemaName").String(id.name);
  writer->Key("SchemaArn").String(call.ArnOf(id));
  writer->Key("RegistryName").String(id.registry);
}

void WriteSchema(const GlueCall& call, const SchemaId& id,
                 const v1::SchemaRow& row, MessageWriter* writer) {
  WriteId(call, id, writer);
  writer->Key("RegistryArn").String(call.ArnOf({id.registry, ""}));
  writer->Key("Description").String(row.description());
  writer->Key("DataFormat").String(row.data_format());
  writer->Key("Compatibility").String(row.compatibility());
  if (row.checkpoint() > 0) {
    writer->Key("SchemaCheckpoint").Integer(row.checkpoint());
    writer->Key("LatestSchemaVersion").Integer(row.latest_version());
  }
  writer->Key("NextSchemaVersion").Integer(row.next_version());
  writer->Key("SchemaStatus").String("AVAILABLE");
}

void WriteTimes(const v1::SchemaRow& row, MessageWriter* writer) {
  writer->Key("CreatedTime").String(GlueTime(row.created_ms()));
  writer->Key("UpdatedTime").String(GlueTime(row.updated_ms()));
}

Task<absl::Status> OnCreateSchema(const GlueCall& call, MessageWriter* writer) {
  const MessageView in = call.input();
  CO_ASSIGN_OR_RETURN(const SchemaId id, call.Schema());
  v1::SchemaRow row;
  row.set_data_format(std::string(in.String("DataFormat")));
  row.set_compatibility(in.Has("Compatibility")
                            ? std::string(in.String("Compatibility"))
                            : "BACKWARD");
  row.set_description(std::string(in.String("Description")));
  for (const auto& [key, value] : in.StringMap<SchemaTags>("Tags"))
    (*row.mutable_tags())[key] = value;
  const NewVersion first{std::string(RequestId::Random().text()),
                         std::string(in.String("SchemaDefinition")),
                         call.now()};
  const auto plan = [&](const SchemaTable& table) {
    return CreateSchema(table, id, row, first);
  };
  CO_ASSIGN_OR_RETURN(const SchemaTable table, co_await call.Change(plan));
  CO_ASSIGN_OR_RETURN(const auto schema, table.FindSchema(id));
  WriteSchema(call, id, schema.row, writer);
  writer->Key("Tags").BeginMap();
  for (const auto& [key, value] : schema.row.tags())
    writer->Key(key).String(value);
  writer->EndMap();
  if (first.definition.empty()) co_return absl::OkStatus();
  writer->Key("SchemaVersionId").String(first.version_id);
  writer->Key("SchemaVersionStatus").String("AVAILABLE");
  co_return absl::OkStatus();
}

Task<absl::Status> OnGetSchema(const GlueCall& call, MessageWriter* writer) {
  CO_ASSIGN_OR_RETURN(const SchemaTable table, co_await call.Read());
  CO_ASSIGN_OR_RETURN(const SchemaId id, call.Schema());
  CO_ASSIGN_OR_RETURN(const auto schema, table.FindSchema(id));
  WriteSchema(call, id, schema.row, writer);
  WriteTimes(schema.row, writer);
  co_return absl::OkStatus();
}

Task<absl::Status> OnListSchemas(const GlueCall& call, MessageWriter* writer) {
  CO_ASSIGN_OR_RETURN(const SchemaTable table, co_await call.Read());
  // Of one registry, or of all.
  std::string registry;
  if (call.input().Has("RegistryId")) {
    CO_ASSIGN_OR_RETURN(registry, call.Registry());
  }
  WritePage<v1::SchemaRow>(
      table, call, SchemaPrefix(registry), "Schemas", writer,
      [&](const auto& schema) {
        WriteId(call, IdOfSchema(schema.key), writer);
        writer->Key("Description").String(schema.row.description());
        writer->Key("SchemaStatus").String("AVAILABLE");
        WriteTimes(schema.row, writer);
      });
  co_return absl::OkStatus();
}

Task<absl::Status> OnUpdateSchema(const GlueCall& call, MessageWriter* writer) {
  CO_ASSIGN_OR_RETURN(const SchemaId id, call.Schema());
  const MessageView in = call.input();
  SchemaUpdate update;
  if (in.Has("Description"))
    update.description.emplace(in.String("Description"));
  if (in.Has("Compatibility"))
    update.compatibility.emplace(in.String("Compatibility"));
  const auto number = in.Structure("SchemaVersionNumber");
  const bool is_latest = number && number->Boolean("LatestVersion");
  if (number && number->Has("VersionNumber"))
    update.checkpoint = *number->Integer("VersionNumber");
  const auto plan =
      [&, now = call.now()](
          const SchemaTable& table) -> absl::StatusOr<TableWrites> {
    if (is_latest) {
      ASSIGN_OR_RETURN(const auto schema, table.FindSchema(id));
      update.checkpoint = schema.row.latest_version();
    }
    return UpdateSchema(table, id, update, now);
  };
  CO_RETURN_IF_ERROR(co_await call.Write(plan));
  WriteId(call, id, writer);
  co_return absl::OkStatus();
}

Task<absl::Status> OnDeleteSchema(const GlueCall& call, MessageWriter* writer) {
  CO_ASSIGN_OR_RETURN(const SchemaId id, call.Schema());
  const auto plan = [&](const SchemaTable& table) {
    return DeleteSchema(table, id);
  };
  CO_RETURN_IF_ERROR(co_await call.Write(plan));
  WriteId(call, id, writer);
  writer->Key("Status").String("DELETING");
  co_return absl::OkStatus();
}

Shape CompatibilityShape() { return String().OneOf(kCompatibilityModes); }

}  // namespace

std::vector<GlueOperation> SchemaOperations() {
  return {
      {"CreateSchema",
       Structure({{"RegistryId", RegistryIdShape()},
                  {"SchemaName", SchemaNameShape().Required()},
                  {"DataFormat",
                   String().Required().OneOf({"AVRO", "JSON", "PROTOBUF"})},
                  {"Compatibility", CompatibilityShape()},
                  {"Description", DescriptionShape()},
                  {"Tags", TagsShape()},
                  {"SchemaDefinition", SchemaDefinitionShape()}}),
       OnCreateSchema},
      {"GetSchema", Structure({{"SchemaId", SchemaIdShape().Required()}}),
       OnGetSchema},
      {"ListSchemas",
       Structure({{"RegistryId", RegistryIdShape()},
                  {"MaxResults", MaxResultsShape()},
                  {"NextToken", String()}}),
       OnListSchemas},
      {"UpdateSchema",
       Structure({{"SchemaId", SchemaIdShape().Required()},
                  {"SchemaVersionNumber", SchemaVersionNumberShape()},
                  {"Compatibility", CompatibilityShape()},
                  {"Description", DescriptionShape()}}),
       OnUpdateSchema},
      {"DeleteSchema", Structure({{"SchemaId", SchemaIdShape().Required()}}),
       OnDeleteSchema}};
}

}  // namespace trireme
