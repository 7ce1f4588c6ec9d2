#include "server/aws/kinesis/kinesis_api.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "server/aws/kinesis/operations.h"
#include "server/aws/protocol/connection_thread.h"
#include "server/base/api/router.h"
#include "storage/base/logging.h"
#include "storage/base/validation.h"

namespace trireme {
namespace {

std::optional<AwsError> CheckKinesisInput(const KinesisOperation& operation,
                                          AwsCall& call) {
  if (const std::optional<std::string> wrong =
          operation.input.CheckTypes(call.format(), &call.message())) {
    return AwsError{400, "SerializationException", *wrong};
  }
  Violations violations;
  if (operation.check != nullptr) operation.check(call.message(), &violations);
  operation.input.CheckConstraints(call.message(), &violations);
  if (violations.empty()) return std::nullopt;
  return ToAwsError(violations.ToStatus());
}

// If the call is allowed, it continues on the connection's thread.
Task<absl::Status> AuthorizeKinesisCall(KinesisCall& call) {
  bool has_waited = false;
  const auto local = [&] { return call.TryCheckAccess(); };
  const auto fresh = [&] {
    has_waited = true;
    return call.CheckAccess();
  };
  Router& router = call.broker().router();
  CO_RETURN_IF_ERROR(
      co_await router.LocalOrFresh(local, fresh, call.context()));
  if (has_waited) co_await EnterConnectionThread(call.aws().exchange());
  co_return absl::OkStatus();
}

}  // namespace

KinesisApi::KinesisApi(const ServedBroker* served) : served_(served) {
  for (KinesisOperation& operation : AllKinesisOperations()) {
    const absl::string_view name = operation.name;
    operation.declared = &DeclaredOperation(absl::StrCat("kinesis:", name));
    operations_.emplace(name, std::move(operation));
  }
}

Task<> KinesisApi::Run(std::shared_ptr<AwsCall> aws) {
  const KinesisOperation& operation = operations_.at(aws->operation());
  aws->Measure(served_->calls().Of(operation.name));
  if (const std::optional<AwsError> error = CheckKinesisInput(operation, *aws))
    co_return aws->Fail(*error);
  const absl::StatusOr<Broker*> broker = served_->Get();
  if (!broker.ok()) co_return aws->Fail(ToAwsError(broker.status()));
  try {
    KinesisCall call(aws, *broker, operation.declared);
    absl::Status status = co_await AuthorizeKinesisCall(call);
    if (status.ok()) status = co_await operation.run(call);
    if (!status.ok()) co_return call.Fail(status);
    call.Respond();
  } catch (const nlohmann::json::exception& exception) {
    // An operation that reads what its shape does not say is our fault; it must
    // not end the process and every other call with it.
    LogError(absl::StrCat(operation.name, " failed: ", exception.what()));
    aws->Fail({500, "InternalFailureException",
               "internal error while reading the request; see the node's log "
               "for details"});
  }
}

}  // namespace trireme
