#include "server/grpc/services/access_simulation.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "proto/common/text/address_range.h"
#include "proto/common/text/closest_word.h"
#include "server/access/authorizer.h"
#include "server/broker/schema_access.h"
#include "server/schemas/data_catalog.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/base/validation.h"

namespace trireme {
namespace {

absl::StatusOr<ApiOperation> OperationNamed(absl::string_view action) {
  if (const ApiOperation* const operation = FindApiOperation(action))
    return *operation;
  std::vector<absl::string_view> actions;
  for (const ApiOperation& operation : ApiOperations()) {
    const ActionName& associate = operation.associate;
    if (!action.empty() && absl::EqualsIgnoreCase(associate.name, action))
      return ApiOperation{associate.name, ActsOn::kStream, associate.former};
    actions.push_back(operation.action);
  }
  return MakeError(ErrorReason::kInvalidArgument,
                   absl::StrCat("unknown action '", action, "'; did you mean ",
                                FindNearestWord(action, actions).word, "?"));
}

AccessedResource TableNamed(const ResourceFinder& resources,
                            absl::string_view name) {
  absl::ConsumePrefix(&name, resources.OfTable("", "").arn);
  const std::pair<absl::string_view, absl::string_view> parts =
      absl::StrSplit(name, "/index/");
  return resources.OfTable(parts.first, parts.second);
}

// A real request may name its stream by a token, but a simulated one cannot.
ActsOn WithoutTokens(ActsOn acts_on, bool is_arn) {
  switch (acts_on) {
    case ActsOn::kIteratorStream:
      return ActsOn::kStream;
    case ActsOn::kWorkerGroup:
      return ActsOn::kGroup;
    case ActsOn::kResourceArn:
      return is_arn ? acts_on : ActsOn::kStream;
    default:
      return acts_on;
  }
}

// Of "STREAM/GROUP" or of a group's ARN. Without a group, the stream decides.
absl::StatusOr<AccessedResource> GroupNamed(Broker& broker, ActsOn acts_on,
                                            absl::string_view name) {
  const bool is_arn = absl::StartsWith(name, "arn:");
  std::string stream = absl::StrReplaceAll(name, {{":group/", ":stream/"}});
  const size_t slash = stream.find('/', is_arn ? stream.find('/') + 1 : 0);
  std::string group;
  if (slash != std::string::npos) {
    group = stream.substr(slash + 1);
    stream.resize(slash);
    RETURN_IF_ERROR(CheckResourceName("groupName", group));
  }
  AccessTarget target;
  (is_arn ? target.stream.arn : target.stream.name) = stream;
  target.group_name = group;
  ASSIGN_OR_RETURN(
      AccessedResources found,
      broker.authorizer().resources().Find(WithoutTokens(acts_on, is_arn),
                                           target, broker.clock()->WallNow()));
  return std::move(found.front());
}

absl::StatusOr<AccessedResource> ResourceNamed(
    Broker& broker, const ApiOperation& operation, absl::string_view name,
    absl::string_view stream_of_queue) {
  const ResourceFinder& resources = broker.authorizer().resources();
  if (absl::StartsWith(operation.action, "dynamodb:"))
    return TableNamed(resources, name);
  const ActsOn acts_on = operation.acts_on;
  if (acts_on == ActsOn::kDestination)
    return DestinationResource(std::string(name));
  const bool is_list = acts_on == ActsOn::kAllStreams ||
                       acts_on == ActsOn::kFilteredQueues ||
                       acts_on == ActsOn::kFilteredChannels;
  if (name == "*" && !is_list) return AccessedResource{"*"};
  if (acts_on == ActsOn::kGroup || acts_on == ActsOn::kWorkerGroup ||
      acts_on == ActsOn::kDescribedGroup)
    return GroupNamed(broker, acts_on, name);
  if (ActsOnDataCatalog(acts_on) ||
      (acts_on == ActsOn::kGlueArn && IsCatalogArn(name))) {
    ASSIGN_OR_RETURN(const CatalogName named,
                     ParseCatalogArn(broker.account(), name));
    return CatalogResource(&broker.tables(), acts_on, named);
  }
  if (absl::StartsWith(operation.action, "glue:")) {
    ASSIGN_OR_RETURN(const SchemaId id, ParseSchemaArn(broker.account(), name));
    return SchemaResource(broker, id);
  }
  const bool is_arn = absl::StartsWith(name, "arn:");
  AccessTarget target;
  if (acts_on != ActsOn::kResourceArn && IsConsumerArn(name)) {
    target.consumer_arn = name;
  } else {
    (is_arn ? target.stream.arn : target.stream.name) = name;
  }
  if (name != "*") target.stream_filter = {target.stream};
  target.outlet = name;
  target.user_name = target.access_key_id = name.substr(name.rfind('/') + 1);
  if (acts_on == ActsOn::kDeliveryStream) {
    target.outlet = name.substr(name.rfind('/') + 1);
    target.stream = {stream_of_queue};
  }
  if (acts_on == ActsOn::kNewQueue) {
    if (stream_of_queue.empty()) {
      return MakeError(ErrorReason::kInvalidArgument,
                       "simulating kinesis:CreateQueue requires the queue's "
                       "stream as well as the queue; specify it with --stream");
    }
    target.outlet = name.substr(name.rfind('/') + 1);
    target.stream = {stream_of_queue};
  }
  ASSIGN_OR_RETURN(AccessedResources found,
                   resources.Find(WithoutTokens(acts_on, is_arn), target,
                                  broker.clock()->WallNow()));
  return std::move(found.front());
}

v1::SimulateAccessResponse::Decision DecisionOf(
    AccessDecision::Outcome outcome) {
  switch (outcome) {
    case AccessDecision::Outcome::kAllow:
      return v1::SimulateAccessResponse::ALLOW;
    case AccessDecision::Outcome::kImplicitDeny:
      return v1::SimulateAccessResponse::IMPLICIT_DENY;
    case AccessDecision::Outcome::kExplicitDeny:
      return v1::SimulateAccessResponse::EXPLICIT_DENY;
    case AccessDecision::Outcome::kUnreadablePolicy:
      break;
  }
  return v1::SimulateAccessResponse::UNREADABLE_POLICY;
}

}  // namespace

absl::StatusOr<v1::SimulateAccessResponse> SimulateAccess(
    Broker& broker, const AccessDirectory& known,
    const v1::SimulateAccessRequest& request) {
  const auto user = known.FindUser(request.user_name());
  if (user == nullptr) {
    return MakeError(
        ErrorReason::kResourceNotFound,
        absl::StrCat("user or role '", request.user_name(), "' not found"));
  }
  const std::string& address = request.source_ip();
  if (!address.empty() &&
      (absl::StrContains(address, '/') || !AddressRange::IsRange(address))) {
    return MakeError(ErrorReason::kInvalidArgument,
                     absl::StrCat("'", address, "' is not a valid IP address"));
  }
  ASSIGN_OR_RETURN(const ApiOperation operation,
                   OperationNamed(request.action()));
  ASSIGN_OR_RETURN(const AccessedResource resource,
                   ResourceNamed(broker, operation, request.resource(),
                                 request.stream_name()));
  const RequestValues values{
      {request.request_tags().begin(), request.request_tags().end()}};
  const AccessDecision decision = broker.authorizer().Decide(
      *user, {.address = address, .secure = !request.plaintext()}, operation,
      resource, values);
  v1::SimulateAccessResponse response;
  response.set_decision(DecisionOf(decision.outcome));
  response.set_action(std::string(decision.action));
  response.set_resource(std::string(decision.resource));
  if (decision.statement == nullptr) return response;
  response.set_policy_of(decision.is_from_resource_policy
                             ? response.resource()
                             : (user->is_role() ? RoleArn : UserArn)(
                                   broker.account(), user->name));
  response.set_statement_index(
      static_cast<uint32_t>(decision.statement->index));
  response.set_statement(decision.statement->json);
  return response;
}

}  // namespace trireme
