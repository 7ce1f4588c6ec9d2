// A unary call whose messages we parse and serialize ourselves, so that bytes
// that are no message, or too many, get a typed error. It runs on the context's
// own reactor, which gRPC ends on the answering thread; a reactor of our own
// would be handed to another thread for that, which costs a quarter of a
// PutRecord.
//
// Owned by the coroutine that serves it.
#ifndef TRIREME_SERVER_GRPC_CALLS_UNARY_CALL_H_
#define TRIREME_SERVER_GRPC_CALLS_UNARY_CALL_H_

#include <google/protobuf/message.h>
#include <grpcpp/support/byte_buffer.h>
#include <grpcpp/support/server_callback.h>

#include <optional>
#include <type_traits>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/base/api/request_context.h"
#include "server/base/api/task.h"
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

  // Serves a new call of the same method as this one, which is only the
  // prototype. The call runs if it is valid and allowed, and ends otherwise.
  Task<> Serve(const ServedBroker& served,
               grpc::CallbackServerContext& grpc_context,
               const ApiOperation& operation, OperationMetrics* metrics,
               const grpc::ByteBuffer& request, grpc::ByteBuffer* response,
               grpc::ServerUnaryReactor* reactor) const;

 protected:
  // Each serializes a handler's result, or returns its error.
  static absl::Status Serialize(const absl::Status& result,
                                grpc::ByteBuffer* response);
  template <typename Response>
  static absl::Status Serialize(const absl::StatusOr<Response>& result,
                                grpc::ByteBuffer* response) {
    if (result.ok()) *response = SerializeMessage(*result);
    return result.status();
  }

 private:
  virtual UntypedUnaryCall* New() const = 0;
  virtual google::protobuf::Message* mutable_request() = 0;
  virtual AccessTarget Target(ActsOn acts_on) const = 0;
  // None unless the request is a SchemaRequest.
  virtual std::optional<SchemaTarget> TargetSchema() const = 0;
  // Runs the method's handler, and sets `response` if that succeeds.
  virtual Task<absl::Status> Run(Broker& broker,
                                 const grpc::ServerContextBase& grpc_context,
                                 grpc::ByteBuffer* response,
                                 RequestContext context) const = 0;
};

// `Handler` is a function as ApiService::Serve describes it.
template <typename Request, typename Handler>
class UnaryCall final : public UntypedUnaryCall {
 public:
  explicit UnaryCall(Handler handler) : handler_(handler) {}

 private:
  UntypedUnaryCall* New() const override { return new UnaryCall(handler_); }
  google::protobuf::Message* mutable_request() override { return &request_; }
  AccessTarget Target(ActsOn acts_on) const override {
    return AccessTargetOf(request_, acts_on);
  }
  std::optional<SchemaTarget> TargetSchema() const override {
    if constexpr (SchemaRequest<Request>) return SchemaTargetOf(request_);
    return std::nullopt;
  }
  Task<absl::Status> Run(Broker& broker,
                         const grpc::ServerContextBase& grpc_context,
                         grpc::ByteBuffer* response,
                         RequestContext context) const override {
    if constexpr (std::is_invocable_v<Handler, Broker&, const Request&,
                                      RequestContext>) {
      const auto result = co_await handler_(broker, request_, context);
      co_return Serialize(result, response);
    } else {
      const auto result =
          co_await handler_(broker, request_, grpc_context, context);
      co_return Serialize(result, response);
    }
  }

  const Handler handler_;
  Request request_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_GRPC_CALLS_UNARY_CALL_H_
