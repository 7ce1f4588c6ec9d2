// CreateRegistry, GetRegistry, ListRegistries, UpdateRegistry, DeleteRegistry
#include <utility>

#include "server/aws/glue/glue_operations.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"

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

void OnCreateRegistry(const GlueCallPtr& call) {
  const MessageView in = call->input();
  const std::string name(in.String("RegistryName"));
  const std::string description(in.String("Description"));
  const auto tags = in.StringMap<SchemaTags>("Tags");
  call->Change(
      [=, now = call->now()](const SchemaTable& table) {
        return CreateRegistry(table, name, description, tags, now);
      },
      [=](const SchemaTable&, const GlueCall& self, MessageWriter* writer) {
        WriteName(self, name, writer);
        writer->Key("Description").String(description);
        writer->Key("Tags").BeginMap();
        for (const auto& [key, value] : tags) writer->Key(key).String(value);
        writer->EndMap();
        return absl::OkStatus();
      });
}

void OnGetRegistry(const GlueCallPtr& call) {
  call->Answer([](const SchemaTable& table, const GlueCall& self,
                  MessageWriter* writer) -> absl::Status {
    ASSIGN_OR_RETURN(const std::string name, self.Registry());
    const auto found = table.Get<v1::SchemaRegistryRow>(RegistryKey(name));
    if (!found.exists()) {
      return MakeError(
          ErrorReason::kResourceNotFound,
          absl::StrCat("Registry is not found. RegistryName: ", name));
    }
    WriteRegistry(self, found, writer);
    return absl::OkStatus();
  });
}

void OnListRegistries(const GlueCallPtr& call) {
  call->Answer([](const SchemaTable& table, const GlueCall& self,
                  MessageWriter* writer) {
    WritePage<v1::SchemaRegistryRow>(
        table, self, RegistryKey(""), "Registries", writer,
        [&](const auto& row) { WriteRegistry(self, row, writer); });
    return absl::OkStatus();
  });
}

void OnUpdateRegistry(const GlueCallPtr& call) {
  const absl::StatusOr<std::string> name = call->Registry();
  if (!name.ok()) return call->Fail(name.status());
  call->Change(
      [name = *name, now = call->now(),
       description = std::string(call->input().String("Description"))](
          const SchemaTable& table) {
        return UpdateRegistry(table, name, description, now);
      },
      [name = *name](const SchemaTable&, const GlueCall& self,
                     MessageWriter* writer) {
        WriteName(self, name, writer);
        return absl::OkStatus();
      });
}

void OnDeleteRegistry(const GlueCallPtr& call) {
  const absl::StatusOr<std::string> name = call->Registry();
  if (!name.ok()) return call->Fail(name.status());
  call->Change(
      [name = *name](const SchemaTable& table) {
        return DeleteRegistry(table, name);
      },
      [name = *name](const SchemaTable&, const GlueCall& self,
                     MessageWriter* writer) {
        WriteName(self, name, writer);
        writer->Key("Status").String("DELETING");
        return absl::OkStatus();
      });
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
