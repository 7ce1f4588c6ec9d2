// A unary call whose messages we parse and serialize ourselves, so that bytes
// that are no message, or too many, get a typed error. It runs on the context's
// own reactor, which gRPC ends on the answering thread; a reactor of our own
// would be handed to another thread for that, which costs a quarter of a
// PutRecord.
//
// Owned by the callback that answers it.
#ifndef TRIREME_SERVER_GRPC_UNARY_CALL_H_
#define TRIREME_SERVER_GRPC_UNARY_CALL_H_

#include <google/protobuf/message.h>
#include <grpcpp/support/byte_buffer.h>
#include <grpcpp/support/server_callback.h>

#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/access/caller.h"
#include "server/api/router.h"
#include "server/broker/served_broker.h"
#include "server/grpc/call_access.h"
#include "server/grpc/call_id.h"
#include "server/grpc/grpc_status.h"
#include "server/grpc/record_messages.h"
#include "server/grpc/schema_call_access.h"
#include "server/metrics/call_metrics.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"

namespace trireme {

struct BegunCall {
  Broker* broker;
  CallAccess access;
};

// Messages of the Schemas service. AuthorizeSchemaCall decides on them, because
// it may have to wait for this node to catch up.
template <typename Message>
concept SchemaRequest = requires(Message message) {
  message.registry_name();
};

// What every call begins with: there is a broker, the caller is authenticated,
// and the bytes are a message.
template <typename Message>
absl::StatusOr<BegunCall> ParseCall(const ServedBroker& served,
                                    const grpc::ServerContextBase& context,
                                    const RequestId& id,
                                    const ApiOperation& operation,
                                    const grpc::ByteBuffer& request,
                                    Message* message) {
  ASSIGN_OR_RETURN(Broker* const broker, served.Get());
  ASSIGN_OR_RETURN(
      CallAccess access,
      CallAccess::Begin(&broker->authorizer(), context, id, operation));
  RETURN_IF_ERROR(ParseMessage(request, message));
  return BegunCall{broker, std::move(access)};
}

// The same with authorization, for calls that name no resource by its name, or
// that are authorized again once they have found it.
template <typename Message>
absl::StatusOr<BegunCall> BeginCall(const ServedBroker& served,
                                    const grpc::ServerContextBase& context,
                                    const RequestId& id,
                                    const ApiOperation& operation,
                                    const grpc::ByteBuffer& request,
                                    Message* message) {
  ASSIGN_OR_RETURN(BegunCall begun,
                   ParseCall(served, context, id, operation, request, message));
  RETURN_IF_ERROR(begun.access.Check(*message));
  return begun;
}

template <typename Request, typename Response>
class UnaryCall {
 public:
  // Gets the call and the time that it has, and ends the call.
  using Run = void (*)(std::unique_ptr<UnaryCall>, absl::Duration);

  // Passes the call to `run` if it is valid and allowed, and ends it otherwise.
  static grpc::ServerUnaryReactor* Start(const ServedBroker& served,
                                         grpc::CallbackServerContext& context,
                                         const ApiOperation& operation,
                                         OperationMetrics* metrics,
                                         const grpc::ByteBuffer& request,
                                         grpc::ByteBuffer* response, Run run) {
    // The context makes a new reactor each time it is asked.
    grpc::ServerUnaryReactor* const reactor = context.DefaultReactor();
    std::unique_ptr<UnaryCall> call(new UnaryCall(
        AnswerWithId(context), &context, reactor, metrics, response));
    const absl::StatusOr<BegunCall> begun = ParseCall(
        served, context, call->id_, operation, request, &call->request_);
    if (!begun.ok()) {
      call->Finish(begun.status());
      return reactor;
    }
    call->broker_ = begun->broker;
    call->caller_ = begun->access.caller();
    if constexpr (SchemaRequest<Request>) {
      AuthorizeSchemaCall(std::move(call), operation, TimeLeft(context), run);
    } else {
      Authorize(std::move(call), begun->access, run);
    }
    return reactor;
  }

  Broker& broker() const { return *broker_; }
  const Caller& caller() const { return caller_; }
  const Request& request() const { return request_; }
  // The caller has left: nobody hears the answer.
  bool IsCancelled() const { return context_->IsCancelled(); }

  // One of these three ends the call.

  // With the message as it is.
  void Reply(const absl::StatusOr<Response>& message) {
    if (message.ok()) *response_ = SerializeMessage(*message);
    Finish(message.status());
  }
  // With what ToMessage makes of the result.
  template <typename Result>
  void Answer(const absl::StatusOr<Result>& result) {
    if (!result.ok()) return Reply(result.status());
    Response message;
    ToMessage(*result, &message);
    Reply(std::move(message));
  }
  // With an empty message.
  void Acknowledge(const absl::Status& status) {
    if (!status.ok()) return Reply(status);
    Reply(Response());
  }

 private:
  static void Authorize(std::unique_ptr<UnaryCall> call,
                        const CallAccess& access, Run run) {
    const absl::Duration timeout = TimeLeft(*call->context_);
    if (const auto allowed = access.TryCheck(call->request_)) {
      if (!allowed->ok()) return call->Finish(*allowed);
      return run(std::move(call), timeout);
    }
    Broker& broker = call->broker();
    broker.router().Refresh(timeout, [call = std::move(call), access,
                                      run](absl::Status status) mutable {
      if (status.ok()) status = access.Check(call->request_);
      if (!status.ok()) return call->Finish(status);
      const absl::Duration left = TimeLeft(*call->context_);
      run(std::move(call), left);
    });
  }

  UnaryCall(const RequestId& id, const grpc::CallbackServerContext* context,
            grpc::ServerUnaryReactor* reactor, OperationMetrics* metrics,
            grpc::ByteBuffer* response)
      : id_(id),
        context_(context),
        reactor_(reactor), timer_(metrics), response_(response) {}

  void Finish(const absl::Status& status) {
    timer_.End(ErrorNameOf(status), id_.text());
    reactor_->Finish(ToGrpcStatus(status, id_));
  }

  const RequestId id_;

  // gRPC's; not to be touched after Finish.
  const grpc::CallbackServerContext* const context_;
  grpc::ServerUnaryReactor* const reactor_;
  const CallTimer timer_;
  grpc::ByteBuffer* const response_;
  Broker* broker_ = nullptr;  // Set by Begin.
  Caller caller_;
  Request request_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_GRPC_UNARY_CALL_H_
