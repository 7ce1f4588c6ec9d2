#include "server/broker/schema_access.h"

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "server/base/api/router.h"
#include "server/schemas/schema_registry.h"
#include "storage/base/errors.h"

namespace trireme {
namespace {

std::string GlueArnPrefix(const Account& account) {
  return absl::StrCat("arn:aws:glue:", account.region, ":", account.id, ":");
}

std::optional<SchemaId> SchemaOfVersion(const SchemaTable& table,
                                        absl::string_view version_id) {
  const auto version = table.FindVersion(version_id);
  if (!version.ok()) return std::nullopt;
  return PlaceOfVersion(version->key).id;
}

}  // namespace

std::string SchemaArn(const Account& account, const SchemaId& id) {
  return absl::StrCat(GlueArnPrefix(account),
                      id.name.empty() ? "registry/" : "schema/", id.registry,
                      id.name.empty() ? "" : "/", id.name);
}

absl::StatusOr<SchemaId> ParseSchemaArn(const Account& account,
                                        absl::string_view arn) {
  const std::string prefix = GlueArnPrefix(account);
  absl::string_view rest = arn;
  if (absl::ConsumePrefix(&rest, prefix)) {
    const std::vector<std::string> parts = absl::StrSplit(rest, '/');
    if (parts.size() == 2 && parts[0] == "registry")
      return SchemaId{parts[1], ""};
    if (parts.size() == 3 && parts[0] == "schema")
      return SchemaId{parts[1], parts[2]};
  }
  return MakeError(ErrorReason::kInvalidArgument,
                   absl::StrCat("'", arn,
                                "' is not an ARN of this cluster's schema "
                                "registry; it must start with ",
                                prefix));
}

AccessedResource SchemaResource(Broker& broker, const SchemaId& id) {
  if (id.registry.empty()) return {"*"};
  const SchemaTable table = SchemaRegistry(&broker.tables()).Known();
  AccessedResource registry{SchemaArn(broker.account(), {id.registry, ""})};
  const auto of_registry =
      table.Get<v1::SchemaRegistryRow>(RegistryKey(id.registry));
  registry.is_unknown = of_registry.version == 0;
  registry.SetTags(
      {of_registry.row.tags().begin(), of_registry.row.tags().end()});
  if (id.name.empty()) return registry;
  AccessedResource schema{SchemaArn(broker.account(), id)};
  const auto of_schema = table.Get<v1::SchemaRow>(SchemaKey(id));
  schema.is_unknown = of_schema.version == 0;
  schema.SetTags({of_schema.row.tags().begin(), of_schema.row.tags().end()});
  schema.parent = std::make_shared<AccessedResource>(std::move(registry));
  return schema;
}

Task<absl::Status> CheckSchemaAccess(Broker& broker,
                                     const ApiOperation& operation,
                                     SchemaTarget target,
                                     RequestContext context) {
  if (broker.authorizer().IsOpenToAll()) co_return absl::OkStatus();
  const SchemaRegistry registry(&broker.tables());
  const auto local = [&]() -> std::optional<SchemaId> {
    if (!target.version_id.empty())
      return SchemaOfVersion(registry.Known(), target.version_id);
    if (SchemaResource(broker, target.id).is_unknown) return std::nullopt;
    return target.id;
  };
  const auto fresh = [&]() -> absl::StatusOr<SchemaId> {
    if (target.version_id.empty()) return target.id;
    return local().value_or(SchemaId());
  };
  Router& router = broker.tables().router();
  CO_ASSIGN_OR_RETURN(const SchemaId id,
                      co_await router.LocalOrFresh(local, fresh, context));
  co_return broker.authorizer().Check(
      context.caller(), operation, SchemaResource(broker, id), target.values);
}

}  // namespace trireme
