#include "server/aws/dynamodb/dynamodb_api.h"

#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "server/access/authorizer.h"
#include "server/aws/dynamodb/dynamodb.h"
#include "server/aws/dynamodb/table_access.h"
#include "server/aws/protocol/connection_thread.h"
#include "server/aws/protocol/crc32.h"
#include "server/base/api/router.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr absl::Duration kCatchUpTimeout = absl::Seconds(5);
// KCL's own is 60 s, those of the SDKs mostly more than this.
constexpr absl::Duration kDynamoDbCallTimeout = absl::Seconds(10);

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

// If the call is allowed, it continues on the connection's thread.
Task<absl::Status> AuthorizeTableCall(Broker& broker, AwsCall& call,
                                      RequestContext context) {
  const ApiOperation& operation =
      DeclaredOperation("dynamodb:" + call.operation());
  bool has_waited = false;
  const auto local = [&]() -> std::optional<absl::Status> {
    if (NamesUnknownTable(broker, call, operation)) return std::nullopt;
    return CheckAccess(broker, call, operation);
  };
  const auto fresh = [&] {
    has_waited = true;
    return CheckAccess(broker, call, operation);
  };
  CO_RETURN_IF_ERROR(co_await broker.router().LocalOrFresh(
      local, fresh, context.Within(kCatchUpTimeout)));
  if (has_waited) co_await EnterConnectionThread(call.exchange());
  co_return absl::OkStatus();
}

}  // namespace

Task<> DynamoDbApi::Run(std::shared_ptr<AwsCall> call) {
  // Clients choose the name, so an unknown one must not become a metric's
  // label.
  const bool is_served = dynamodb::DynamoDb::Has(call->operation());
  call->Measure(served_->calls().Of(is_served ? call->operation() : "Unknown"));
  if (call->format() != MessageFormat::kJson) {
    co_return call->Fail({400, "SerializationException",
                          "DynamoDB requests must be JSON; use Content-Type "
                          "application/x-amz-json-1.0"});
  }
  const absl::StatusOr<Broker*> broker = served_->Get();
  if (!broker.ok()) co_return call->Fail(ToAwsError(broker.status()));
  const RequestContext context((*broker)->clock(), kDynamoDbCallTimeout,
                               &call->caller());
  if (is_served) {
    const absl::Status allowed =
        co_await AuthorizeTableCall(**broker, *call, context);
    if (!allowed.ok()) co_return call->Fail(ToAwsError(allowed));
  }
  const dynamodb::DynamoDb service(&(*broker)->tables());
  dynamodb::Answer answer = co_await service.Serve(
      call->operation(), std::move(call->message()), context);
  // SDKs compare it with what they received.
  call->AddHeader({"x-amz-crc32", absl::StrCat(Crc32(answer.body))});
  if (answer.status == 200)
    co_return call->Respond(absl::Cord(std::move(answer.body)));
  // Its body names the error.
  call->Fail({answer.status}, std::move(answer.body));
}

}  // namespace trireme
