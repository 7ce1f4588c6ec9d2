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

Task<absl::Status> OnGetTags(const GlueCall& call, MessageWriter* writer) {
  CO_ASSIGN_OR_RETURN(const SchemaTable table, co_await call.Read());
  if (call.is_of_catalog()) co_return WriteDatabaseTags(table, call, writer);
  CO_ASSIGN_OR_RETURN(const SchemaId id,
                      call.ParseArn(call.input().String("ResourceArn")));
  const auto registry =
      table.Get<v1::SchemaRegistryRow>(RegistryKey(id.registry));
  const auto schema = table.Get<v1::SchemaRow>(SchemaKey(id));
  if (!registry.exists() || (!id.name.empty() && !schema.exists())) {
    co_return MakeError(
        ErrorReason::kResourceNotFound,
        "the registry or schema that ResourceArn names does not exist");
  }
  writer->Key("Tags").BeginMap();
  for (const auto& [key, value] :
       id.name.empty() ? registry.row.tags() : schema.row.tags())
    writer->Key(key).String(value);
  writer->EndMap();
  co_return absl::OkStatus();
}

Task<absl::Status> OnChangeTags(const GlueCall& call,
                                MessageWriter* /*writer*/) {
  const MessageView in = call.input();
  const auto put = in.StringMap<SchemaTags>("TagsToAdd");
  std::vector<std::string> removed;
  for (const absl::string_view key : in.Strings("TagsToRemove"))
    removed.emplace_back(key);
  if (call.is_of_catalog()) {
    const auto plan = [&](const SchemaTable& rows) {
      return ChangeDatabaseTags(rows, call.catalog_name().database, put,
                                removed);
    };
    co_return co_await call.ChangeCatalog(plan);
  }
  CO_ASSIGN_OR_RETURN(const SchemaId id,
                      call.ParseArn(in.String("ResourceArn")));
  const auto plan = [&](const SchemaTable& table) {
    return ChangeTags(table, id, put, removed);
  };
  co_return co_await call.Write(plan);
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
