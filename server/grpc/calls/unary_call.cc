#include "server/grpc/calls/unary_call.h"

#include <utility>

namespace trireme {

absl::StatusOr<BegunCall> ParseCall(const ServedBroker& served,
                                    const grpc::ServerContextBase& context,
                                    const RequestId& id,
                                    const ApiOperation& operation,
                                    const grpc::ByteBuffer& request,
                                    google::protobuf::Message* message) {
  ASSIGN_OR_RETURN(Broker* const broker, served.Get());
  ASSIGN_OR_RETURN(
      CallAccess access,
      CallAccess::Begin(&broker->authorizer(), context, id, operation));
  RETURN_IF_ERROR(ParseMessage(request, message));
  return BegunCall{broker, std::move(access)};
}

grpc::ServerUnaryReactor* UntypedUnaryCall::Start(
    const ServedBroker& served, grpc::CallbackServerContext& context,
    const ApiOperation& operation, OperationMetrics* metrics,
    const grpc::ByteBuffer& request, grpc::ByteBuffer* response) const {
  // The context makes a new reactor each time it is asked.
  grpc::ServerUnaryReactor* const reactor = context.DefaultReactor();
  Pointer call(New());
  call->id_ = AnswerWithId(context);
  call->timer_ = CallTimer(metrics);
  call->context_ = &context;
  call->reactor_ = reactor;
  call->response_ = response;
  const absl::StatusOr<BegunCall> begun = ParseCall(
      served, context, call->id_, operation, request, call->mutable_request());
  if (!begun.ok()) {
    call->Finish(begun.status());
    return reactor;
  }
  call->broker_ = begun->broker;
  call->caller_ = begun->access.caller();
  Authorize(std::move(call), begun->access);
  return reactor;
}

void UntypedUnaryCall::Authorize(Pointer call, const CallAccess& access) {
  Broker& broker = call->broker();
  if (const std::optional<SchemaTarget> schema = call->TargetSchema()) {
    const absl::Duration timeout = TimeLeft(*call->context_);
    return CheckSchemaAccess(
        broker, access.caller(), access.operation(), *schema, timeout,
        [call = std::move(call)](const absl::Status& allowed) mutable {
          RunIfAllowed(std::move(call), allowed);
        });
  }
  const auto target = [typed = call.get()](ActsOn acts_on) {
    return typed->Target(acts_on);
  };
  if (const auto allowed = access.TryCheckTarget(target))
    return RunIfAllowed(std::move(call), *allowed);
  const absl::Duration timeout = TimeLeft(*call->context_);
  broker.router().Refresh(timeout, [call = std::move(call), access,
                                    target](absl::Status status) mutable {
    if (status.ok()) status = access.CheckTarget(target);
    RunIfAllowed(std::move(call), status);
  });
}

void UntypedUnaryCall::RunIfAllowed(Pointer call, const absl::Status& allowed) {
  if (!allowed.ok()) return call->Finish(allowed);
  const absl::Duration timeout = TimeLeft(*call->context_);
  call.release()->Run(timeout);
}

void UntypedUnaryCall::Respond(const google::protobuf::Message& message) {
  *response_ = SerializeMessage(message);
  Finish(absl::OkStatus());
}

void UntypedUnaryCall::Fail(const absl::Status& error) {
  Finish(error.ok() ? absl::InternalError("the call has no response") : error);
}

void UntypedUnaryCall::Finish(const absl::Status& status) {
  timer_.End(ErrorNameOf(status), id_.text());
  reactor_->Finish(ToGrpcStatus(status, id_));
}

}  // namespace trireme
