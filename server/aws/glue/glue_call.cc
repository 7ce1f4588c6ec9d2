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

GlueCall::GlueCall(std::shared_ptr<AwsCall> aws, Broker* broker)
    : aws_(std::move(aws)), broker_(broker) {}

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

void GlueCall::RunIfAllowed(const ApiOperation& operation,
                            void (*run)(const GlueCallPtr& call)) {
  operation_ = &operation;
  is_of_catalog_ = ActsOnDataCatalog(operation.acts_on) ||
                   IsCatalogArn(input().String("ResourceArn"));
  if (is_of_catalog_) return RunOnCatalog(run);
  const absl::StatusOr<SchemaTarget> target = Target(operation.acts_on);
  if (!target.ok()) return Fail(target.status());
  CheckSchemaAccess(
      *broker_, aws_->caller(), operation, *target, kTimeout,
      [self = shared_from_this(), run](const absl::Status& allowed) {
        if (!allowed.ok()) return self->Fail(allowed);
        run(self);
      });
}

void GlueCall::RunOnCatalog(Run run) {
  absl::StatusOr<CatalogName> name =
      CatalogNameOf(input(), operation_->acts_on, account());
  if (!name.ok()) return Fail(name.status());
  catalog_name_ = *std::move(name);
  // Policies may depend on the tags of the database, so they must be current.
  broker_->tables().Refresh(
      kTimeout, [self = shared_from_this(), run](absl::Status status) {
        if (status.ok()) status = self->CheckCatalogCall();
        if (!status.ok()) return self->Fail(status);
        run(self);
      });
}

absl::Status GlueCall::CheckCatalogCall() const {
  RETURN_IF_ERROR(broker_->authorizer().Check(
      aws_->caller(), *operation_,
      CatalogResource(&broker_->tables(), operation_->acts_on, catalog_name_),
      Values()));
  return CheckCatalogRequest(message(), account());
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

bool GlueCall::AnswerFromHere(const Writer& write) {
  return Write(registry().Known(), write).ok();
}

absl::Status GlueCall::Write(const SchemaTable& table, const Writer& write) {
  MessageWriter writer(aws_->format());
  writer.BeginMap();
  RETURN_IF_ERROR(write(table, *this, &writer));
  writer.EndMap();
  aws_->Respond(absl::Cord(writer.Take()));
  return absl::OkStatus();
}

Done<SchemaTable> GlueCall::EndWith(Writer write) {
  return [self = shared_from_this(),
          write = std::move(write)](const absl::StatusOr<SchemaTable>& table) {
    absl::Status ended = table.status();
    if (ended.ok()) ended = self->Write(*table, write);
    if (!ended.ok()) self->Fail(ended);
  };
}

void GlueCall::Answer(Writer write) {
  registry().Read(kTimeout, EndWith(std::move(write)));
}

void GlueCall::Change(SchemaRegistry::Planner planner, Writer write) {
  registry().Change(std::move(planner), kTimeout, EndWith(std::move(write)));
}

void GlueCall::ChangeCatalog(SchemaRegistry::Planner planner) {
  const absl::Status supported = broker_->gate().Check(
      "serve Glue databases and tables", kDataCatalogLevel);
  // The gate's own reason would become AlreadyExistsException, which clients
  // take to mean that the database or table is there.
  if (!supported.ok())
    return Fail(MakeError(ErrorReason::kInvalidArgument, supported.message()));
  Change(std::move(planner), [](const SchemaTable&, const GlueCall&,
                                MessageWriter*) { return absl::OkStatus(); });
}

void GlueCall::Fail(const absl::Status& status) {
  aws_->Fail(GlueErrorOf(status, aws_->request_id()));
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
