// Client: schemas of records.
#include <string>
#include <utility>

#include "client/internal/rpc/client_calls.h"
#include "client/status_macros.h"

namespace trireme::client {

absl::StatusOr<v1::SchemaVersion> Client::CreateSchema(
    const v1::CreateSchemaRequest& request) {
  CLIENT_ASSIGN_OR_RETURN(
      auto response,
      Call(Repeat::kWhenNotDone, &v1::Schemas::Stub::CreateSchema, request));
  return std::move(*response.mutable_version());
}

absl::StatusOr<v1::SchemaVersion> Client::RegisterSchemaVersion(
    const v1::RegisterSchemaVersionRequest& request) {
  CLIENT_ASSIGN_OR_RETURN(
      auto response, Call(Repeat::kFreely,
                          &v1::Schemas::Stub::RegisterSchemaVersion, request));
  return std::move(*response.mutable_version());
}

absl::StatusOr<v1::SchemaVersion> Client::GetSchemaVersion(
    const v1::GetSchemaVersionRequest& request) {
  CLIENT_ASSIGN_OR_RETURN(
      auto response,
      Call(Repeat::kFreely, &v1::Schemas::Stub::GetSchemaVersion, request));
  return std::move(*response.mutable_version());
}

absl::StatusOr<std::vector<v1::Schema>> Client::ListSchemas(
    absl::string_view registry) {
  v1::ListSchemasRequest request;
  request.set_registry_name(std::string(registry));
  std::vector<v1::Schema> schemas;
  do {
    CLIENT_ASSIGN_OR_RETURN(
        auto page,
        Call(Repeat::kFreely, &v1::Schemas::Stub::ListSchemas, request));
    schemas.insert(schemas.end(), page.schemas().begin(), page.schemas().end());
    request.set_next_token(page.next_token());
  } while (!request.next_token().empty());
  return schemas;
}

absl::Status Client::UpdateSchema(const v1::UpdateSchemaRequest& request) {
  return Call(Repeat::kFreely, &v1::Schemas::Stub::UpdateSchema, request)
      .status();
}

absl::Status Client::DeleteSchema(absl::string_view registry,
                                  absl::string_view name) {
  v1::DeleteSchemaRequest request;
  request.set_registry_name(std::string(registry));
  request.set_schema_name(std::string(name));
  return Call(Repeat::kWhenNotDone, &v1::Schemas::Stub::DeleteSchema, request)
      .status();
}

}  // namespace trireme::client
