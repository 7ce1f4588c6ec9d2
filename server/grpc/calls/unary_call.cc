#include "server/grpc/calls/unary_call.h"

#include <memory>
#include <utility>

#include "server/base/api/router.h"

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

Task<> UntypedUnaryCall::Serve(const ServedBroker& served,
                               grpc::CallbackServerContext& grpc_context,
                               const ApiOperation& operation,
                               OperationMetrics* metrics,
                               const grpc::ByteBuffer& request,
                               grpc::ByteBuffer* response,
                               grpc::ServerUnaryReactor* reactor) const {
  const std::unique_ptr<UntypedUnaryCall> call(New());
  const RequestId id = AnswerWithId(grpc_context);
  const CallTimer timer(metrics);
  // The objects that belong to gRPC must not be touched after this.
  const auto finish = [&](const absl::Status& status) {
    timer.End(ErrorNameOf(status), id.text());
    reactor->Finish(ToGrpcStatus(status, id));
  };

  const absl::StatusOr<BegunCall> begun = ParseCall(
      served, grpc_context, id, operation, request, call->mutable_request());
  if (!begun.ok()) co_return finish(begun.status());
  Broker& broker = *begun->broker;
  const CallAccess& access = begun->access;
  const RequestContext context(broker.clock(), TimeLeft(grpc_context),
                               &access.caller());

  absl::Status status;
  const std::optional<SchemaTarget> schema = call->TargetSchema();
  if (schema.has_value()) {
    status = co_await CheckSchemaAccess(broker, operation, *schema, context);
  } else {
    const auto target = [&](ActsOn acts_on) { return call->Target(acts_on); };
    const auto local = [&] { return access.TryCheckTarget(target); };
    const auto fresh = [&] { return access.CheckTarget(target); };
    status = co_await broker.router().LocalOrFresh(local, fresh, context);
  }
  if (!status.ok()) co_return finish(status);

  status = co_await call->Run(broker, grpc_context, response, context);
  finish(status);
}

absl::Status UntypedUnaryCall::Serialize(const absl::Status& result,
                                         grpc::ByteBuffer* response) {
  // A message without fields has no bytes, whatever its type is.
  const grpc::Slice empty;
  if (result.ok()) *response = grpc::ByteBuffer(&empty, 1);
  return result;
}

}  // namespace trireme
