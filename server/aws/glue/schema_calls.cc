// CreateSchema, GetSchema, ListSchemas, UpdateSchema, DeleteSchema
#include <utility>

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

void OnCreateSchema(const GlueCallPtr& call) {
  const MessageView in = call->input();
  const absl::StatusOr<SchemaId> named = call->Schema();
  if (!named.ok()) return call->Fail(named.status());
  const SchemaId& id = *named;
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
                         call->now()};
  call->Change(
      [=](const SchemaTable& table) {
        return CreateSchema(table, id, row, first);
      },
      [=](const SchemaTable& table, const GlueCall& self,
          MessageWriter* writer) -> absl::Status {
        ASSIGN_OR_RETURN(const auto schema, table.FindSchema(id));
        WriteSchema(self, id, schema.row, writer);
        writer->Key("Tags").BeginMap();
        for (const auto& [key, value] : schema.row.tags())
          writer->Key(key).String(value);
        writer->EndMap();
        if (first.definition.empty()) return absl::OkStatus();
        writer->Key("SchemaVersionId").String(first.version_id);
        writer->Key("SchemaVersionStatus").String("AVAILABLE");
        return absl::OkStatus();
      });
}

void OnGetSchema(const GlueCallPtr& call) {
  call->Answer([](const SchemaTable& table, const GlueCall& self,
                  MessageWriter* writer) -> absl::Status {
    ASSIGN_OR_RETURN(const SchemaId id, self.Schema());
    ASSIGN_OR_RETURN(const auto schema, table.FindSchema(id));
    WriteSchema(self, id, schema.row, writer);
    WriteTimes(schema.row, writer);
    return absl::OkStatus();
  });
}

void OnListSchemas(const GlueCallPtr& call) {
  call->Answer([](const SchemaTable& table, const GlueCall& self,
                  MessageWriter* writer) -> absl::Status {
    // Of one registry, or of all.
    std::string registry;
    if (self.input().Has("RegistryId")) {
      ASSIGN_OR_RETURN(registry, self.Registry());
    }
    WritePage<v1::SchemaRow>(
        table, self, SchemaPrefix(registry), "Schemas", writer,
        [&](const auto& schema) {
          WriteId(self, IdOfSchema(schema.key), writer);
          writer->Key("Description").String(schema.row.description());
          writer->Key("SchemaStatus").String("AVAILABLE");
          WriteTimes(schema.row, writer);
        });
    return absl::OkStatus();
  });
}

// Ends a call that changed the schema.
GlueCall::Writer NameIt(const SchemaId& id, absl::string_view status) {
  return [id, status](const SchemaTable&, const GlueCall& self,
                      MessageWriter* writer) {
    WriteId(self, id, writer);
    if (!status.empty()) writer->Key("Status").String(status);
    return absl::OkStatus();
  };
}

void OnUpdateSchema(const GlueCallPtr& call) {
  const absl::StatusOr<SchemaId> id = call->Schema();
  if (!id.ok()) return call->Fail(id.status());
  const MessageView in = call->input();
  SchemaUpdate update;
  if (in.Has("Description"))
    update.description.emplace(in.String("Description"));
  if (in.Has("Compatibility"))
    update.compatibility.emplace(in.String("Compatibility"));
  const auto number = in.Structure("SchemaVersionNumber");
  const bool is_latest = number && number->Boolean("LatestVersion");
  if (number && number->Has("VersionNumber"))
    update.checkpoint = *number->Integer("VersionNumber");
  call->Change(
      [id = *id, update, is_latest, now = call->now()](
          const SchemaTable& table) -> absl::StatusOr<TableWrites> {
        SchemaUpdate wanted = update;
        if (is_latest) {
          ASSIGN_OR_RETURN(const auto schema, table.FindSchema(id));
          wanted.checkpoint = schema.row.latest_version();
        }
        return UpdateSchema(table, id, wanted, now);
      },
      NameIt(*id, ""));
}

void OnDeleteSchema(const GlueCallPtr& call) {
  const absl::StatusOr<SchemaId> id = call->Schema();
  if (!id.ok()) return call->Fail(id.status());
  call->Change(
      [id = *id](const SchemaTable& table) { return DeleteSchema(table, id); },
      NameIt(*id, "DELETING"));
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
