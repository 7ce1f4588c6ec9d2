#include "server/grpc/unary_call.h"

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
  const ApiOperation& operation = access.operation();
  if (const std::optional<SchemaTarget> schema = call->TargetSchema()) {
    const absl::Duration timeout = TimeLeft(*call->context_);
    return CheckSchemaAccess(
        broker, access.caller(), operation, *schema, timeout,
        [call = std::move(call)](const absl::Status& allowed) mutable {
          RunIfAllowed(std::move(call), allowed);
        });
  }
  Authorizer& authorizer = broker.authorizer();
  if (authorizer.IsOpenToAll())
    return RunIfAllowed(std::move(call), absl::OkStatus());
  if (const auto allowed = authorizer.TryCheck(call->caller_, operation,
                                               call->Target(operation.acts_on)))
    return RunIfAllowed(std::move(call), *allowed);
  const absl::Duration timeout = TimeLeft(*call->context_);
  broker.router().Refresh(timeout, [call = std::move(call), &authorizer,
                                    &operation](absl::Status status) mutable {
    if (status.ok()) {
      status = authorizer.Check(call->caller_, operation,
                                call->Target(operation.acts_on));
    }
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
