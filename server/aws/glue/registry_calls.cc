// CreateRegistry, GetRegistry, ListRegistries, UpdateRegistry, DeleteRegistry

#include "server/aws/glue/glue_operations.h"
#include "storage/base/errors.h"

namespace trireme {
namespace {

void WriteName(const GlueCall& call, const std::string& name,
               MessageWriter* writer) {
  writer->Key("RegistryName").String(name);
  writer->Key("RegistryArn").String(call.ArnOf({name, ""}));
}

void WriteRegistry(const GlueCall& call,
                   const FoundRow<v1::SchemaRegistryRow>& registry,
                   MessageWriter* writer) {
  WriteName(call, registry.key.substr(RegistryKey("").size()), writer);
  writer->Key("Description").String(registry.row.description());
  writer->Key("Status").String("AVAILABLE");
  writer->Key("CreatedTime").String(GlueTime(registry.row.created_ms()));
  writer->Key("UpdatedTime").String(GlueTime(registry.row.updated_ms()));
}

Task<absl::Status> OnCreateRegistry(const GlueCall& call,
                                    MessageWriter* writer) {
  const MessageView in = call.input();
  const std::string name(in.String("RegistryName"));
  const std::string description(in.String("Description"));
  const auto tags = in.StringMap<SchemaTags>("Tags");
  const auto plan = [&, now = call.now()](const SchemaTable& table) {
    return CreateRegistry(table, name, description, tags, now);
  };
  CO_RETURN_IF_ERROR(co_await call.Write(plan));
  WriteName(call, name, writer);
  writer->Key("Description").String(description);
  writer->Key("Tags").BeginMap();
  for (const auto& [key, value] : tags) writer->Key(key).String(value);
  writer->EndMap();
  co_return absl::OkStatus();
}

Task<absl::Status> OnGetRegistry(const GlueCall& call, MessageWriter* writer) {
  CO_ASSIGN_OR_RETURN(const SchemaTable table, co_await call.Read());
  CO_ASSIGN_OR_RETURN(const std::string name, call.Registry());
  const auto found = table.Get<v1::SchemaRegistryRow>(RegistryKey(name));
  if (!found.exists()) {
    co_return MakeError(
        ErrorReason::kResourceNotFound,
        absl::StrCat("Registry is not found. RegistryName: ", name));
  }
  WriteRegistry(call, found, writer);
  co_return absl::OkStatus();
}

Task<absl::Status> OnListRegistries(const GlueCall& call,
                                    MessageWriter* writer) {
  CO_ASSIGN_OR_RETURN(const SchemaTable table, co_await call.Read());
  WritePage<v1::SchemaRegistryRow>(
      table, call, RegistryKey(""), "Registries", writer,
      [&](const auto& row) { WriteRegistry(call, row, writer); });
  co_return absl::OkStatus();
}

Task<absl::Status> OnUpdateRegistry(const GlueCall& call,
                                    MessageWriter* writer) {
  CO_ASSIGN_OR_RETURN(const std::string name, call.Registry());
  const std::string description(call.input().String("Description"));
  const auto plan = [&, now = call.now()](const SchemaTable& table) {
    return UpdateRegistry(table, name, description, now);
  };
  CO_RETURN_IF_ERROR(co_await call.Write(plan));
  WriteName(call, name, writer);
  co_return absl::OkStatus();
}

Task<absl::Status> OnDeleteRegistry(const GlueCall& call,
                                    MessageWriter* writer) {
  CO_ASSIGN_OR_RETURN(const std::string name, call.Registry());
  const auto plan = [&](const SchemaTable& table) {
    return DeleteRegistry(table, name);
  };
  CO_RETURN_IF_ERROR(co_await call.Write(plan));
  WriteName(call, name, writer);
  writer->Key("Status").String("DELETING");
  co_return absl::OkStatus();
}

}  // namespace

std::vector<GlueOperation> RegistryOperations() {
  return {
      {"CreateRegistry",
       Structure({{"RegistryName", SchemaNameShape().Required()},
                  {"Description", DescriptionShape()},
                  {"Tags", TagsShape()}}),
       OnCreateRegistry},
      {"GetRegistry", Structure({{"RegistryId", RegistryIdShape().Required()}}),
       OnGetRegistry},
      {"ListRegistries",
       Structure({{"MaxResults", MaxResultsShape()}, {"NextToken", String()}}),
       OnListRegistries},
      {"UpdateRegistry",
       Structure({{"RegistryId", RegistryIdShape().Required()},
                  {"Description", DescriptionShape().Required()}}),
       OnUpdateRegistry},
      {"DeleteRegistry",
       Structure({{"RegistryId", RegistryIdShape().Required()}}),
       OnDeleteRegistry}};
}

}  // namespace trireme
