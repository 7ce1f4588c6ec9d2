#include "server/aws/dynamodb/dynamodb_api.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "server/access/authorizer.h"
#include "server/aws/dynamodb/dynamodb.h"
#include "server/aws/dynamodb/table_access.h"
#include "server/aws/protocol/crc32.h"
#include "server/base/api/router.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr absl::Duration kCatchUpTimeout = absl::Seconds(5);

// Whether who calls may do all that the request asks for.
absl::Status CheckAccess(Broker& broker, AwsCall& call,
                         const ApiOperation& operation) {
  Authorizer& authorizer = broker.authorizer();
  if (authorizer.IsOpenToAll()) return absl::OkStatus();
  const RequestValues values =
      dynamodb::TableRequestValues(operation, call.message());
  for (const dynamodb::TableAccess& access :
       dynamodb::TableAccessesOf(operation, call.message())) {
    RETURN_IF_ERROR(authorizer.Check(
        call.caller(), *access.operation,
        authorizer.resources().OfTable(access.table, access.index), values));
  }
  return absl::OkStatus();
}

// See Authorizer::TryCheck.
bool NamesUnknownTable(Broker& broker, AwsCall& call,
                       const ApiOperation& operation) {
  if (broker.authorizer().IsOpenToAll()) return false;
  const ResourceFinder& resources = broker.authorizer().resources();
  return absl::c_any_of(dynamodb::TableAccessesOf(operation, call.message()),
                        [&](const dynamodb::TableAccess& access) {
                          return resources.OfTable(access.table, "").is_unknown;
                        });
}

void Serve(Broker* broker, std::shared_ptr<AwsCall> call) {
  AwsCall& served = *call;
  dynamodb::DynamoDb(&broker->tables())
      .Serve(
          served.operation(), std::move(served.message()),
          [call = std::move(call)](dynamodb::Answer answer) {
            // SDKs compare it with what they received.
            call->AddHeader({"x-amz-crc32", absl::StrCat(Crc32(answer.body))});
            if (answer.status == 200) {
              return call->Respond(absl::Cord(std::move(answer.body)));
            }
            // Its body names the error.
            call->Fail({answer.status}, std::move(answer.body));
          });
}

void ServeIfAllowed(Broker* broker, std::shared_ptr<AwsCall> call,
                    const ApiOperation& operation) {
  const absl::Status allowed = CheckAccess(*broker, *call, operation);
  if (!allowed.ok()) return call->Fail(ToAwsError(allowed));
  Serve(broker, std::move(call));
}

}  // namespace

void DynamoDbApi::Run(std::shared_ptr<AwsCall> call) {
  // Clients choose the name, so an unknown one must not become a metric's
  // label.
  const bool is_served = dynamodb::DynamoDb::Has(call->operation());
  call->Measure(served_->calls().Of(is_served ? call->operation() : "Unknown"));
  if (call->format() != MessageFormat::kJson) {
    return call->Fail({400, "SerializationException",
                       "DynamoDB requests must be JSON; use Content-Type "
                       "application/x-amz-json-1.0"});
  }
  const absl::StatusOr<Broker*> broker = served_->Get();
  if (!broker.ok()) return call->Fail(ToAwsError(broker.status()));
  if (!is_served) return Serve(*broker, std::move(call));
  const ApiOperation& operation =
      DeclaredOperation("dynamodb:" + call->operation());
  if (!NamesUnknownTable(**broker, *call, operation))
    return ServeIfAllowed(*broker, std::move(call), operation);
  (*broker)->router().Refresh(
      kCatchUpTimeout,
      [call, broker = *broker, &operation](const absl::Status& fresh) {
        if (!fresh.ok()) return call->Fail(ToAwsError(fresh));
        call->exchange().Post([call, broker, &operation] {
          ServeIfAllowed(broker, call, operation);
        });
      });
}

}  // namespace trireme
