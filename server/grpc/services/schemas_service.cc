#include <string>
#include <utility>

#include "server/base/api/request_id.h"
#include "server/grpc/calls/api_services.h"
#include "server/grpc/messages/stream_messages.h"
#include "server/schemas/schema_registry.h"
#include "storage/base/status_macros.h"
#include "trireme/v1/schemas.pb.h"

namespace trireme {
namespace {

constexpr size_t kSchemasOfPage = 1'000;

absl::Status ToMessage(const SchemaTable& table,
                       const FoundRow<v1::SchemaVersionRow>& row,
                       v1::SchemaVersion* version) {
  const SchemaVersionPlace place = PlaceOfVersion(row.key);
  ASSIGN_OR_RETURN(const auto schema, table.FindSchema(place.id));
  version->set_schema_version_id(row.row.id());
  version->set_registry_name(place.id.registry);
  version->set_schema_name(place.id.name);
  version->set_version_number(place.number);
  version->set_data_format(schema.row.data_format());
  version->set_schema_definition(row.row.definition());
  ToTimestamp(absl::FromUnixMillis(row.row.created_ms()),
              version->mutable_created());
  return absl::OkStatus();
}

// Ends a call with the version that `find` finds in the table.
template <typename Response, typename Call, typename Find>
Done<SchemaTable> ReplyWithVersion(Call call, Find find) {
  return [call = std::move(call),
          find = std::move(find)](const absl::StatusOr<SchemaTable>& table) {
    if (!table.ok()) return call->Reply(table.status());
    const absl::StatusOr<FoundRow<v1::SchemaVersionRow>> found = find(*table);
    if (!found.ok()) return call->Reply(found.status());
    Response response;
    const absl::Status made =
        ToMessage(*table, *found, response.mutable_version());
    if (!made.ok()) return call->Reply(made);
    call->Reply(std::move(response));
  };
}

// The same for one without a message of interest.
template <typename Response, typename Call>
Done<SchemaTable> ReplyDone(Call call) {
  return [call = std::move(call)](const absl::StatusOr<SchemaTable>& table) {
    if (!table.ok()) return call->Reply(table.status());
    call->Reply(Response());
  };
}

template <typename Call>
SchemaRegistry RegistryOf(const Call& call) {
  return SchemaRegistry(&call->broker().tables());
}

template <typename Call>
NewVersion VersionOf(const Call& call) {
  return {std::string(RequestId::Random().text()),
          call->request().schema_definition(),
          call->broker().clock()->WallNow()};
}

void OnCreateSchema(
    UnaryCallPtr<v1::CreateSchemaRequest, v1::CreateSchemaResponse> call,
    absl::Duration timeout) {
  const v1::CreateSchemaRequest& request = call->request();
  v1::SchemaRow row;
  row.set_data_format(request.data_format());
  row.set_compatibility(
      request.compatibility().empty() ? "BACKWARD" : request.compatibility());
  row.set_description(request.description());
  const SchemaId id = SchemaIdOf(request);
  const NewVersion first = VersionOf(call);
  const SchemaRegistry registry = RegistryOf(call);
  registry.Change(
      [=](const SchemaTable& table) {
        return CreateSchema(table, id, row, first);
      },
      timeout,
      ReplyWithVersion<v1::CreateSchemaResponse>(
          std::move(call), [id = first.version_id](const SchemaTable& table) {
            return table.FindVersion(id);
          }));
}

void OnRegisterSchemaVersion(UnaryCallPtr<v1::RegisterSchemaVersionRequest,
                                          v1::RegisterSchemaVersionResponse>
                                 call,
                             absl::Duration timeout) {
  const SchemaId id = SchemaIdOf(call->request());
  const NewVersion version = VersionOf(call);
  const SchemaRegistry registry = RegistryOf(call);
  registry.Change(
      [=](const SchemaTable& table) {
        return RegisterVersion(table, id, version);
      },
      timeout,
      ReplyWithVersion<v1::RegisterSchemaVersionResponse>(
          std::move(call), [=](const SchemaTable& table) {
            return table.FindDefinition(id, version.definition);
          }));
}

void OnGetSchemaVersion(
    UnaryCallPtr<v1::GetSchemaVersionRequest, v1::GetSchemaVersionResponse>
        call,
    absl::Duration timeout) {
  const v1::GetSchemaVersionRequest request = call->request();
  const auto find = [request](const SchemaTable& table)
      -> absl::StatusOr<FoundRow<v1::SchemaVersionRow>> {
    if (!request.schema_version_id().empty())
      return table.FindVersion(request.schema_version_id());
    const SchemaId id = SchemaIdOf(request);
    ASSIGN_OR_RETURN(const auto schema, table.FindSchema(id));
    return table.FindVersion(id, request.version_number() == 0
                                     ? schema.row.latest_version()
                                     : request.version_number());
  };
  const SchemaRegistry registry = RegistryOf(call);
  registry.Read(timeout, ReplyWithVersion<v1::GetSchemaVersionResponse>(
                             std::move(call), find));
}

void ToMessage(const FoundRow<v1::SchemaRow>& row, v1::Schema* schema) {
  const SchemaId id = IdOfSchema(row.key);
  schema->set_registry_name(id.registry);
  schema->set_schema_name(id.name);
  schema->set_data_format(row.row.data_format());
  schema->set_compatibility(row.row.compatibility());
  schema->set_description(row.row.description());
  schema->set_latest_version(row.row.latest_version());
  ToTimestamp(absl::FromUnixMillis(row.row.created_ms()),
              schema->mutable_created());
}

void OnListSchemas(
    UnaryCallPtr<v1::ListSchemasRequest, v1::ListSchemasResponse> call,
    absl::Duration timeout) {
  const SchemaRegistry registry = RegistryOf(call);
  registry.Read(timeout, [call = std::move(call)](
                             const absl::StatusOr<SchemaTable>& table) {
    if (!table.ok()) return call->Reply(table.status());
    const v1::ListSchemasRequest& request = call->request();
    v1::ListSchemasResponse response;
    for (const auto& row :
         table->List<v1::SchemaRow>(SchemaPrefix(request.registry_name()),
                                    request.next_token(), kSchemasOfPage)) {
      ToMessage(row, response.add_schemas());
      response.set_next_token(row.key);
    }
    if (response.schemas_size() < static_cast<int>(kSchemasOfPage))
      response.clear_next_token();
    call->Reply(response);
  });
}

void OnUpdateSchema(
    UnaryCallPtr<v1::UpdateSchemaRequest, v1::UpdateSchemaResponse> call,
    absl::Duration timeout) {
  const v1::UpdateSchemaRequest& request = call->request();
  SchemaUpdate update;
  if (request.has_compatibility())
    update.compatibility = request.compatibility();
  if (request.has_description()) update.description = request.description();
  const SchemaId id = SchemaIdOf(request);
  const absl::Time now = call->broker().clock()->WallNow();
  const SchemaRegistry registry = RegistryOf(call);
  registry.Change(
      [=](const SchemaTable& table) {
        return UpdateSchema(table, id, update, now);
      },
      timeout, ReplyDone<v1::UpdateSchemaResponse>(std::move(call)));
}

void OnDeleteSchema(
    UnaryCallPtr<v1::DeleteSchemaRequest, v1::DeleteSchemaResponse> call,
    absl::Duration timeout) {
  const SchemaId id = SchemaIdOf(call->request());
  const SchemaRegistry registry = RegistryOf(call);
  registry.Change(
      [=](const SchemaTable& table) { return DeleteSchema(table, id); },
      timeout, ReplyDone<v1::DeleteSchemaResponse>(std::move(call)));
}

}  // namespace

SchemasService::SchemasService(const ServedBroker* served)
    : ApiService("trireme.v1.Schemas", served) {
  Serve("CreateSchema", OnCreateSchema);
  Serve("RegisterSchemaVersion", OnRegisterSchemaVersion);
  Serve("GetSchemaVersion", OnGetSchemaVersion);
  Serve("ListSchemas", OnListSchemas);
  Serve("UpdateSchema", OnUpdateSchema);
  Serve("DeleteSchema", OnDeleteSchema);
}

}  // namespace trireme
