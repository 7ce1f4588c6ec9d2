// GetTags, TagResource, UntagResource
#include <utility>

#include "server/aws/glue/glue_operations.h"
#include "server/schemas/data_catalog_changes.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

absl::Status WriteDatabaseTags(const SchemaTable& rows, const GlueCall& call,
                               MessageWriter* writer) {
  ASSIGN_OR_RETURN(const auto database,
                   FindDatabase(rows, call.catalog_name().database));
  writer->Key("Tags").BeginMap();
  for (const auto& [key, value] : database.row.tags())
    writer->Key(key).String(value);
  writer->EndMap();
  return absl::OkStatus();
}

void OnGetTags(const GlueCallPtr& call) {
  if (call->is_of_catalog()) return call->Answer(WriteDatabaseTags);
  call->Answer([](const SchemaTable& table, const GlueCall& self,
                  MessageWriter* writer) -> absl::Status {
    ASSIGN_OR_RETURN(const SchemaId id,
                     self.ParseArn(self.input().String("ResourceArn")));
    const auto registry =
        table.Get<v1::SchemaRegistryRow>(RegistryKey(id.registry));
    const auto schema = table.Get<v1::SchemaRow>(SchemaKey(id));
    if (!registry.exists() || (!id.name.empty() && !schema.exists())) {
      return MakeError(
          ErrorReason::kResourceNotFound,
          "the registry or schema that ResourceArn names does not exist");
    }
    writer->Key("Tags").BeginMap();
    for (const auto& [key, value] :
         id.name.empty() ? registry.row.tags() : schema.row.tags())
      writer->Key(key).String(value);
    writer->EndMap();
    return absl::OkStatus();
  });
}

void OnChangeTags(const GlueCallPtr& call) {
  const MessageView in = call->input();
  std::vector<std::string> removed;
  for (const absl::string_view key : in.Strings("TagsToRemove"))
    removed.emplace_back(key);
  if (call->is_of_catalog()) {
    return call->ChangeCatalog(
        [name = call->catalog_name().database,
         put = in.StringMap<SchemaTags>("TagsToAdd"),
         removed = std::move(removed)](const SchemaTable& rows) {
          return ChangeDatabaseTags(rows, name, put, removed);
        });
  }
  const absl::StatusOr<SchemaId> id = call->ParseArn(in.String("ResourceArn"));
  if (!id.ok()) return call->Fail(id.status());
  call->Change(
      [id = *id, put = in.StringMap<SchemaTags>("TagsToAdd"),
       removed = std::move(removed)](const SchemaTable& table) {
        return ChangeTags(table, id, put, removed);
      },
      [](const SchemaTable&, const GlueCall&, MessageWriter*) {
        return absl::OkStatus();
      });
}

}  // namespace

std::vector<GlueOperation> TagOperations() {
  const auto of_resource = [](std::vector<ShapeMember> members) {
    members.push_back({"ResourceArn", String().Required().Length(1, 10'240)});
    return Structure(std::move(members));
  };
  return {
      {"GetTags", of_resource({}), OnGetTags},
      {"TagResource", of_resource({{"TagsToAdd", TagsShape().Required()}}),
       OnChangeTags},
      {"UntagResource",
       of_resource({{"TagsToRemove",
                     List(String().Length(1, 128)).Required().Length(0, 50)}}),
       OnChangeTags}};
}

}  // namespace trireme
