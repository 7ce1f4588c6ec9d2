#include "server/aws/kinesis/kinesis_api.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "server/aws/kinesis/operations.h"
#include "server/base/api/router.h"
#include "storage/base/logging.h"
#include "storage/base/validation.h"

namespace trireme {
namespace {

// An operation that reads what its shape does not say is our fault; it must
// not end the process and every other call with it.
template <typename Step>
void CatchErrors(const KinesisOperation& operation, AwsCall& call, Step step) {
  try {
    step();
  } catch (const nlohmann::json::exception& exception) {
    LogError(absl::StrCat(operation.name, " failed: ", exception.what()));
    call.Fail({500, "InternalFailureException",
               "internal error while reading the request; see the node's log "
               "for details"});
  }
}

void RunWhenCaughtUp(const KinesisOperation& operation,
                     const KinesisCallPtr& call) {
  call->broker().router().Refresh(
      kKinesisCallTimeout, [&operation, call](absl::Status status) {
        if (status.ok()) status = call->CheckAccess();
        if (!status.ok()) return call->Fail(status);
        call->aws().exchange().Post([&operation, call] {
          CatchErrors(operation, call->aws(), [&] { operation.run(call); });
        });
      });
}

}  // namespace

KinesisApi::KinesisApi(const ServedBroker* served) : served_(served) {
  for (KinesisOperation& operation : AllKinesisOperations()) {
    const absl::string_view name = operation.name;
    operation.declared = &DeclaredOperation(absl::StrCat("kinesis:", name));
    operations_.emplace(name, std::move(operation));
  }
}

void KinesisApi::Run(std::shared_ptr<AwsCall> call) {
  const KinesisOperation& operation = operations_.at(call->operation());
  call->Measure(served_->calls().Of(operation.name));
  if (const std::optional<std::string> wrong =
          operation.input.CheckTypes(call->format(), &call->message())) {
    return call->Fail({400, "SerializationException", *wrong});
  }
  Violations violations;
  if (operation.check != nullptr) {
    operation.check(call->message(), &violations);
  }
  operation.input.CheckConstraints(call->message(), &violations);
  if (!violations.empty()) {
    return call->Fail(ToAwsError(violations.ToStatus()));
  }
  const absl::StatusOr<Broker*> broker = served_->Get();
  if (!broker.ok()) return call->Fail(ToAwsError(broker.status()));
  CatchErrors(operation, *call, [&] {
    auto served =
        std::make_shared<KinesisCall>(call, *broker, operation.declared);
    if (const std::optional<absl::Status> allowed = served->TryCheckAccess()) {
      if (!allowed->ok()) return call->Fail(ToAwsError(*allowed));
      return operation.run(std::move(served));
    }
    RunWhenCaughtUp(operation, served);
  });
}

}  // namespace trireme
