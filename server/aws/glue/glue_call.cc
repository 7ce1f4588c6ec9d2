#include "server/aws/glue/glue_call.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "server/aws/glue/catalog_request.h"
#include "server/base/api/feature_gate.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

// Shorter than clients wait.
constexpr absl::Duration kTimeout = absl::Seconds(10);

// The format level that added the Data Catalog.
constexpr uint32_t kDataCatalogLevel = 3;

constexpr size_t kGlueArnCharactersMax = 10'240;
constexpr size_t kDescriptionCharactersMax = 2'048;
constexpr size_t kDefinitionCharactersMax = 170'000;
constexpr int64_t kVersionMax = 100'000;
constexpr size_t kGlueTagsMax = 50;
constexpr size_t kUuidCharacters = 36;

constexpr Pattern kNamePattern{"[a-zA-Z0-9-_$#.]+", IsSchemaName};

Shape GlueArnShape() { return String().Length(1, kGlueArnCharactersMax); }

}  // namespace

GlueCall::GlueCall(AwsCall* aws, Broker* broker, const ApiOperation* operation)
    : aws_(aws),
      broker_(broker),
      operation_(operation),
      context_(broker->clock(), kTimeout, &aws->caller()),
      registry_(&broker->tables()) {}

absl::Time GlueCall::now() const { return broker_->clock()->WallNow(); }

absl::StatusOr<SchemaId> GlueCall::ParseArn(absl::string_view arn) const {
  return ParseSchemaArn(broker_->account(), arn);
}

std::string GlueCall::ArnOf(const SchemaId& id) const {
  return SchemaArn(broker_->account(), id);
}

absl::StatusOr<SchemaId> GlueCall::Schema() const {
  if (input().Has("SchemaName")) {
    ASSIGN_OR_RETURN(std::string registry, Registry());
    return SchemaId{std::move(registry),
                    std::string(input().String("SchemaName"))};
  }
  const std::optional<MessageView> named = input().Structure("SchemaId");
  if (named && named->Has("SchemaArn"))
    return ParseArn(named->String("SchemaArn"));
  if (!named || !named->Has("SchemaName")) {
    return MakeError(ErrorReason::kInvalidArgument,
                     "SchemaId must contain either SchemaArn or SchemaName");
  }
  const absl::string_view registry = named->Has("RegistryName")
                                         ? named->String("RegistryName")
                                         : kDefaultRegistry;
  return SchemaId{std::string(registry),
                  std::string(named->String("SchemaName"))};
}

absl::StatusOr<std::string> GlueCall::Registry() const {
  const std::optional<MessageView> named = input().Structure("RegistryId");
  if (named && named->Has("RegistryArn")) {
    ASSIGN_OR_RETURN(SchemaId id, ParseArn(named->String("RegistryArn")));
    return std::move(id.registry);
  }
  if (named && named->Has("RegistryName"))
    return std::string(named->String("RegistryName"));
  if (input().Has("RegistryName"))
    return std::string(input().String("RegistryName"));
  return std::string(kDefaultRegistry);
}

RequestValues GlueCall::Values() const {
  const MessageView in = input();
  RequestValues values;
  values.tags = in.StringMap<Tags>(in.Has("TagsToAdd") ? "TagsToAdd" : "Tags");
  for (const absl::string_view key : in.Strings("TagsToRemove"))
    values.removed_tag_keys.emplace_back(key);
  return values;
}

absl::StatusOr<SchemaTarget> GlueCall::Target(ActsOn acts_on) const {
  const MessageView in = input();
  SchemaTarget target;
  target.values = Values();
  if (acts_on == ActsOn::kSchemaVersion && in.Has("SchemaVersionId")) {
    target.version_id = std::string(in.String("SchemaVersionId"));
  } else if (acts_on == ActsOn::kSchemaVersion && !in.Has("SchemaId")) {
    // It names no version, which the operation reports.
  } else if (acts_on == ActsOn::kSchema || acts_on == ActsOn::kSchemaVersion) {
    ASSIGN_OR_RETURN(target.id, Schema());
  } else if (acts_on == ActsOn::kGlueArn) {
    ASSIGN_OR_RETURN(target.id, ParseArn(in.String("ResourceArn")));
  } else if (acts_on == ActsOn::kRegistry ||
             (acts_on == ActsOn::kRegistryOrAll && in.Has("RegistryId"))) {
    ASSIGN_OR_RETURN(target.id.registry, Registry());
  }
  return target;
}

Task<absl::Status> GlueCall::Authorize() {
  const ActsOn acts_on = operation_->acts_on;
  is_of_catalog_ =
      ActsOnDataCatalog(acts_on) || IsCatalogArn(input().String("ResourceArn"));
  if (!is_of_catalog_) {
    CO_ASSIGN_OR_RETURN(SchemaTarget target, Target(acts_on));
    co_return co_await CheckSchemaAccess(*broker_, *operation_,
                                         std::move(target), context_);
  }
  CO_ASSIGN_OR_RETURN(catalog_name_,
                      CatalogNameOf(input(), acts_on, account()));
  // Policies may depend on the tags of the database, so they must be current.
  CO_RETURN_IF_ERROR(co_await broker_->tables().Refresh(context_));
  CO_RETURN_IF_ERROR(broker_->authorizer().Check(
      aws_->caller(), *operation_,
      CatalogResource(&broker_->tables(), acts_on, catalog_name_), Values()));
  co_return CheckCatalogRequest(message(), account());
}

bool GlueCall::IsAllowedOn(ActsOn acts_on, const CatalogName& name) const {
  Authorizer& authorizer = broker_->authorizer();
  const auto user = authorizer.UserOf(aws_->caller());
  if (user == nullptr)
    return authorizer.CheckKnown(aws_->caller(), operation_->action).ok();
  const AccessedResource resource =
      CatalogResource(&broker_->tables(), acts_on, name);
  return authorizer.Decide(*user, aws_->caller(), *operation_, resource, {})
             .outcome == AccessDecision::Outcome::kAllow;
}

Task<absl::StatusOr<SchemaTable>> GlueCall::Read() const {
  co_return co_await registry_.Read(context_);
}

Task<absl::StatusOr<SchemaTable>> GlueCall::Change(
    SchemaRegistry::Planner planner) const {
  co_return co_await registry_.Change(std::move(planner), context_);
}

Task<absl::Status> GlueCall::Write(SchemaRegistry::Planner planner) const {
  const absl::StatusOr<SchemaTable> table = co_await Change(std::move(planner));
  co_return table.status();
}

Task<absl::Status> GlueCall::ChangeCatalog(
    SchemaRegistry::Planner planner) const {
  const absl::Status supported = broker_->gate().Check(
      "serve Glue databases and tables", kDataCatalogLevel);
  // The gate's own reason would become AlreadyExistsException, which clients
  // take to mean that the database or table is there.
  if (!supported.ok())
    co_return MakeError(ErrorReason::kInvalidArgument, supported.message());
  co_return co_await Write(std::move(planner));
}

AwsError GlueErrorOf(const absl::Status& status, absl::string_view request_id) {
  if (absl::IsAborted(status) && ReasonOf(status) == ErrorReason::kNone) {
    return {400, "ConcurrentModificationException",
            std::string(status.message())};
  }
  AwsError error = ToAwsError(status, request_id);
  switch (ReasonOf(status)) {
    case ErrorReason::kResourceNotFound:
      error.code = "EntityNotFoundException";
      break;
    case ErrorReason::kResourceInUse:
      error.code = "AlreadyExistsException";
      break;
    case ErrorReason::kLimitExceeded:
      error.code = "ResourceNumberLimitExceededException";
      break;
    case ErrorReason::kInvalidArgument:
    case ErrorReason::kValidation:
      error.code = "InvalidInputException";
      break;
    default:
      break;
  }
  return error;
}

Shape SchemaNameShape() {
  return String().Matching(kNamePattern).Length(1, kSchemaNameCharactersMax);
}
Shape RegistryIdShape() {
  return Structure(
      {{"RegistryName", SchemaNameShape()}, {"RegistryArn", GlueArnShape()}});
}
Shape SchemaIdShape() {
  return Structure({{"SchemaArn", GlueArnShape()},
                    {"SchemaName", SchemaNameShape()},
                    {"RegistryName", SchemaNameShape()}});
}
Shape SchemaDefinitionShape() {
  return String().Length(1, kDefinitionCharactersMax);
}
Shape SchemaVersionIdShape() {
  return String().Length(kUuidCharacters, kUuidCharacters);
}
Shape SchemaVersionNumberShape() {
  return Structure({{"LatestVersion", Boolean()},
                    {"VersionNumber", Integer().Range(1, kVersionMax)}});
}
Shape DescriptionShape() {
  return String().Length(0, kDescriptionCharactersMax);
}
Shape TagsShape() {
  return Map(String())
      .Of(String().Length(0, 256), /*told_together=*/true)
      .Length(0, kGlueTagsMax)
      .KeyLength(1, 128);
}
Shape MaxResultsShape() { return Integer().Range(1, 100); }

std::string GlueTime(int64_t unix_ms) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ", absl::FromUnixMillis(unix_ms),
                          absl::UTCTimeZone());
}

}  // namespace trireme
