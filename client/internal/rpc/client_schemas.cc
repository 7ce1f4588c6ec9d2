// Client: schemas of records.
#include <string>
#include <utility>

#include "client/internal/rpc/client_calls.h"
#include "client/status_macros.h"

namespace trireme::client {

absl::StatusOr<v1::SchemaVersion> Client::CreateSchema(
    const v1::CreateSchemaRequest& request) {
  v1::CreateSchemaResponse response;
  CLIENT_RETURN_IF_ERROR(Call("CreateSchema", Repeat::kWhenNotDone,
                              &v1::Schemas::Stub::CreateSchema, request,
                              &response));
  return std::move(*response.mutable_version());
}

absl::StatusOr<v1::SchemaVersion> Client::RegisterSchemaVersion(
    const v1::RegisterSchemaVersionRequest& request) {
  v1::RegisterSchemaVersionResponse response;
  CLIENT_RETURN_IF_ERROR(Call("RegisterSchemaVersion", Repeat::kFreely,
                              &v1::Schemas::Stub::RegisterSchemaVersion,
                              request, &response));
  return std::move(*response.mutable_version());
}

absl::StatusOr<v1::SchemaVersion> Client::GetSchemaVersion(
    const v1::GetSchemaVersionRequest& request) {
  v1::GetSchemaVersionResponse response;
  CLIENT_RETURN_IF_ERROR(Call("GetSchemaVersion", Repeat::kFreely,
                              &v1::Schemas::Stub::GetSchemaVersion, request,
                              &response));
  return std::move(*response.mutable_version());
}

absl::StatusOr<std::vector<v1::Schema>> Client::ListSchemas(
    absl::string_view registry) {
  v1::ListSchemasRequest request;
  request.set_registry_name(std::string(registry));
  std::vector<v1::Schema> schemas;
  do {
    v1::ListSchemasResponse page;
    CLIENT_RETURN_IF_ERROR(Call("ListSchemas", Repeat::kFreely,
                                &v1::Schemas::Stub::ListSchemas, request,
                                &page));
    schemas.insert(schemas.end(), page.schemas().begin(), page.schemas().end());
    request.set_next_token(page.next_token());
  } while (!request.next_token().empty());
  return schemas;
}

absl::Status Client::UpdateSchema(const v1::UpdateSchemaRequest& request) {
  v1::UpdateSchemaResponse response;
  return Call("UpdateSchema", Repeat::kFreely, &v1::Schemas::Stub::UpdateSchema,
              request, &response);
}

absl::Status Client::DeleteSchema(absl::string_view registry,
                                  absl::string_view name) {
  v1::DeleteSchemaRequest request;
  request.set_registry_name(std::string(registry));
  request.set_schema_name(std::string(name));
  v1::DeleteSchemaResponse response;
  return Call("DeleteSchema", Repeat::kWhenNotDone,
              &v1::Schemas::Stub::DeleteSchema, request, &response);
}

}  // namespace trireme::client
