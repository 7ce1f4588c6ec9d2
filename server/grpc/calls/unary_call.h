// A unary call whose messages we parse and serialize ourselves, so that bytes
// that are no message, or too many, get a typed error. It runs on the context's
// own reactor, which gRPC ends on the answering thread; a reactor of our own
// would be handed to another thread for that, which costs a quarter of a
// PutRecord.
//
// Owned by the callback that answers it.
#ifndef TRIREME_SERVER_GRPC_CALLS_UNARY_CALL_H_
#define TRIREME_SERVER_GRPC_CALLS_UNARY_CALL_H_

#include <google/protobuf/message.h>
#include <grpcpp/support/byte_buffer.h>
#include <grpcpp/support/server_callback.h>

#include <memory>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/access/caller.h"
#include "server/base/api/router.h"
#include "server/base/metrics/call_metrics.h"
#include "server/broker/served_broker.h"
#include "server/grpc/calls/call_access.h"
#include "server/grpc/calls/call_id.h"
#include "server/grpc/calls/schema_call_access.h"
#include "server/grpc/messages/grpc_status.h"
#include "server/grpc/messages/record_messages.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"

namespace trireme {

struct BegunCall {
  Broker* broker;
  CallAccess access;
};

// Messages of the Schemas service. CheckSchemaAccess decides on them, because
// it may have to wait for this node to catch up.
template <typename Message>
concept SchemaRequest = requires(Message message) {
  message.registry_name();
};

// What every call begins with: there is a broker, the caller is authenticated,
// and the bytes are a message.
absl::StatusOr<BegunCall> ParseCall(const ServedBroker& served,
                                    const grpc::ServerContextBase& context,
                                    const RequestId& id,
                                    const ApiOperation& operation,
                                    const grpc::ByteBuffer& request,
                                    google::protobuf::Message* message);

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

// The part of a UnaryCall that does not depend on its messages. It is compiled
// once, instead of once for each of the API's methods.
class UntypedUnaryCall {
 public:
  virtual ~UntypedUnaryCall() = default;

  // Starts a new call of the same method as this one, which only serves as the
  // prototype. The call runs if it is valid and allowed, and ends otherwise.
  grpc::ServerUnaryReactor* Start(const ServedBroker& served,
                                  grpc::CallbackServerContext& context,
                                  const ApiOperation& operation,
                                  OperationMetrics* metrics,
                                  const grpc::ByteBuffer& request,
                                  grpc::ByteBuffer* response) const;

  Broker& broker() const { return *broker_; }
  const Caller& caller() const { return caller_; }
  // The caller has left: nobody hears the answer.
  bool IsCancelled() const { return context_->IsCancelled(); }

 protected:
  void Respond(const google::protobuf::Message& message);
  void Fail(const absl::Status& error);

 private:
  using Pointer = std::unique_ptr<UntypedUnaryCall>;

  virtual UntypedUnaryCall* New() const = 0;
  virtual google::protobuf::Message* mutable_request() = 0;
  virtual AccessTarget Target(ActsOn acts_on) const = 0;
  // None unless the request is a SchemaRequest.
  virtual std::optional<SchemaTarget> TargetSchema() const = 0;
  // Gives the ownership of this call to the method's function.
  virtual void Run(absl::Duration timeout) = 0;

  static void Authorize(Pointer call, const CallAccess& access);
  static void RunIfAllowed(Pointer call, const absl::Status& allowed);
  void Finish(const absl::Status& status);

  // Set by Start.
  RequestId id_;
  CallTimer timer_;
  Broker* broker_ = nullptr;
  Caller caller_;

  // gRPC's; not to be touched after Finish.
  const grpc::CallbackServerContext* context_ = nullptr;
  grpc::ServerUnaryReactor* reactor_ = nullptr;
  grpc::ByteBuffer* response_ = nullptr;
};

template <typename Request, typename Response>
class UnaryCall final : public UntypedUnaryCall {
 public:
  // Gets the call and the time that it has, and ends the call.
  using Function = void (*)(std::unique_ptr<UnaryCall>, absl::Duration);

  explicit UnaryCall(Function function) : function_(function) {}

  const Request& request() const { return request_; }

  // One of these ends the call.

  // With the message as it is, or with an error.
  void Reply(const Response& message) { Respond(message); }
  void Reply(const absl::Status& error) { Fail(error); }
  template <typename Message>
  void Reply(const absl::StatusOr<Message>& message) {
    message.ok() ? Reply(*message) : Reply(message.status());
  }
  // With what ToMessage makes of the result.
  template <typename Result>
  void Answer(const absl::StatusOr<Result>& result) {
    if (!result.ok()) return Fail(result.status());
    Response message;
    ToMessage(*result, &message);
    Respond(message);
  }
  // With an empty message.
  void Acknowledge(const absl::Status& status) {
    status.ok() ? Respond(Response()) : Fail(status);
  }

 private:
  UntypedUnaryCall* New() const override { return new UnaryCall(function_); }
  google::protobuf::Message* mutable_request() override { return &request_; }
  AccessTarget Target(ActsOn acts_on) const override {
    return AccessTargetOf(request_, acts_on);
  }
  std::optional<SchemaTarget> TargetSchema() const override {
    if constexpr (SchemaRequest<Request>) return SchemaTargetOf(request_);
    return std::nullopt;
  }
  void Run(absl::Duration timeout) override {
    function_(std::unique_ptr<UnaryCall>(this), timeout);
  }

  const Function function_;
  Request request_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_GRPC_CALLS_UNARY_CALL_H_
