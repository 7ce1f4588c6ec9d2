#include <string>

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

template <typename Response>
absl::StatusOr<Response> VersionResponse(
    const SchemaTable& table,
    const absl::StatusOr<FoundRow<v1::SchemaVersionRow>>& found) {
  if (!found.ok()) return found.status();
  Response response;
  RETURN_IF_ERROR(ToMessage(table, *found, response.mutable_version()));
  return response;
}

NewVersion NewVersionOf(const std::string& definition, const Broker& broker) {
  return {std::string(RequestId::Random().text()), definition,
          broker.clock()->WallNow()};
}

Task<absl::StatusOr<v1::CreateSchemaResponse>> OnCreateSchema(
    Broker& broker, const v1::CreateSchemaRequest& request,
    RequestContext context) {
  v1::SchemaRow row;
  row.set_data_format(request.data_format());
  row.set_compatibility(
      request.compatibility().empty() ? "BACKWARD" : request.compatibility());
  row.set_description(request.description());
  const SchemaId id = SchemaIdOf(request);
  const NewVersion first = NewVersionOf(request.schema_definition(), broker);
  const auto plan = [=](const SchemaTable& table) {
    return CreateSchema(table, id, row, first);
  };
  const SchemaRegistry registry(&broker.tables());
  CO_ASSIGN_OR_RETURN(const SchemaTable changed,
                      co_await registry.Change(plan, context));
  co_return VersionResponse<v1::CreateSchemaResponse>(
      changed, changed.FindVersion(first.version_id));
}

Task<absl::StatusOr<v1::RegisterSchemaVersionResponse>> OnRegisterSchemaVersion(
    Broker& broker, const v1::RegisterSchemaVersionRequest& request,
    RequestContext context) {
  const SchemaId id = SchemaIdOf(request);
  const NewVersion version = NewVersionOf(request.schema_definition(), broker);
  const auto plan = [=](const SchemaTable& table) {
    return RegisterVersion(table, id, version);
  };
  const SchemaRegistry registry(&broker.tables());
  CO_ASSIGN_OR_RETURN(const SchemaTable changed,
                      co_await registry.Change(plan, context));
  co_return VersionResponse<v1::RegisterSchemaVersionResponse>(
      changed, changed.FindDefinition(id, version.definition));
}

absl::StatusOr<FoundRow<v1::SchemaVersionRow>> FindRequestedVersion(
    const SchemaTable& table, const v1::GetSchemaVersionRequest& request) {
  if (!request.schema_version_id().empty())
    return table.FindVersion(request.schema_version_id());
  const SchemaId id = SchemaIdOf(request);
  ASSIGN_OR_RETURN(const auto schema, table.FindSchema(id));
  return table.FindVersion(id, request.version_number() == 0
                                   ? schema.row.latest_version()
                                   : request.version_number());
}

Task<absl::StatusOr<v1::GetSchemaVersionResponse>> OnGetSchemaVersion(
    Broker& broker, const v1::GetSchemaVersionRequest& request,
    RequestContext context) {
  const SchemaRegistry registry(&broker.tables());
  CO_ASSIGN_OR_RETURN(const SchemaTable table, co_await registry.Read(context));
  co_return VersionResponse<v1::GetSchemaVersionResponse>(
      table, FindRequestedVersion(table, request));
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

Task<absl::StatusOr<v1::ListSchemasResponse>> OnListSchemas(
    Broker& broker, const v1::ListSchemasRequest& request,
    RequestContext context) {
  const SchemaRegistry registry(&broker.tables());
  CO_ASSIGN_OR_RETURN(const SchemaTable table, co_await registry.Read(context));
  v1::ListSchemasResponse response;
  for (const auto& row :
       table.List<v1::SchemaRow>(SchemaPrefix(request.registry_name()),
                                 request.next_token(), kSchemasOfPage)) {
    ToMessage(row, response.add_schemas());
    response.set_next_token(row.key);
  }
  if (response.schemas_size() < static_cast<int>(kSchemasOfPage))
    response.clear_next_token();
  co_return response;
}

Task<absl::Status> OnUpdateSchema(Broker& broker,
                                  const v1::UpdateSchemaRequest& request,
                                  RequestContext context) {
  SchemaUpdate update;
  if (request.has_compatibility())
    update.compatibility = request.compatibility();
  if (request.has_description()) update.description = request.description();
  const SchemaId id = SchemaIdOf(request);
  const absl::Time now = broker.clock()->WallNow();
  const auto plan = [=](const SchemaTable& table) {
    return UpdateSchema(table, id, update, now);
  };
  const SchemaRegistry registry(&broker.tables());
  const absl::StatusOr<SchemaTable> changed =
      co_await registry.Change(plan, context);
  co_return changed.status();
}

Task<absl::Status> OnDeleteSchema(Broker& broker,
                                  const v1::DeleteSchemaRequest& request,
                                  RequestContext context) {
  const SchemaId id = SchemaIdOf(request);
  const auto plan = [=](const SchemaTable& table) {
    return DeleteSchema(table, id);
  };
  const SchemaRegistry registry(&broker.tables());
  const absl::StatusOr<SchemaTable> changed =
      co_await registry.Change(plan, context);
  co_return changed.status();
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
