// ApiService is the base class of the gRPC services. It registers each method
// from its Protobuf descriptor, with handlers that take and return bytes, so
// the server does not compile the generated service classes.
//
//   StreamsService::StreamsService(const ServedBroker* served)
//       : ApiService("trireme.v1.Streams", served) {
//     Serve("DeleteStream", OnDeleteStream);
//   }
//
// The GrpcServer owns the services.
#ifndef TRIREME_SERVER_GRPC_CALLS_API_SERVICE_H_
#define TRIREME_SERVER_GRPC_CALLS_API_SERVICE_H_

#include <grpcpp/impl/service_type.h>
#include <grpcpp/support/byte_buffer.h>
#include <grpcpp/support/server_callback.h>

#include <functional>
#include <list>
#include <string>

#include "server/base/api/task.h"
#include "server/broker/served_broker.h"
#include "server/grpc/calls/unary_call.h"

namespace trireme {

using StreamReactor = grpc::ServerWriteReactor<grpc::ByteBuffer>;
using ExchangeReactor =
    grpc::ServerBidiReactor<grpc::ByteBuffer, grpc::ByteBuffer>;

class ApiService : public grpc::Service {
 protected:
  // `name` is the service's full name. Both must outlive the service.
  ApiService(const char* name, const ServedBroker* served)
      : name_(name), served_(*served) {}

  // `handler` gets each valid and authorized call of `method`:
  //
  //   Task<absl::StatusOr<Response>> OnMethod(Broker&, const Request&,
  //                                           RequestContext);
  //
  // It returns a Task<absl::Status> if the response is empty. To learn whether
  // the client has left, it takes a `const grpc::ServerContextBase&` after the
  // request. The request and the context's caller outlive the task.
  template <typename Result, typename Request, typename... Contexts>
  void Serve(const char* method,
             Task<Result> (*handler)(Broker&, const Request&, Contexts...)) {
    ServeLike(method, new UnaryCall<Request, decltype(handler)>(handler));
  }

  // For a method that responds with a stream. `Call` is a reactor that deletes
  // itself.
  template <typename Call>
  void ServeStream(const char* method) {
    AddStream(method, [this, &operation = OperationOf(name_, method)](
                          grpc::CallbackServerContext* context,
                          const grpc::ByteBuffer* request) {
      return new Call(served_, *context, operation, *request);
    });
  }

  // For a method with a stream in each direction.
  template <typename Call>
  void ServeExchange(const char* method) {
    AddExchange(method, [this, &operation = OperationOf(name_, method)](
                            grpc::CallbackServerContext* context) {
      return new Call(served_, *context, operation);
    });
  }

  // For methods that create their own reactors.
  void AddUnary(const char* method,
                std::function<grpc::ServerUnaryReactor*(
                    grpc::CallbackServerContext*, const grpc::ByteBuffer*,
                    grpc::ByteBuffer*)>
                    start);
  void AddStream(const char* method,
                 std::function<StreamReactor*(grpc::CallbackServerContext*,
                                              const grpc::ByteBuffer*)>
                     start);
  void AddExchange(
      const char* method,
      std::function<ExchangeReactor*(grpc::CallbackServerContext*)> start);

 private:
  // Each takes ownership of its pointer.
  void ServeLike(const char* method, const UntypedUnaryCall* prototype);
  void Add(const char* method, grpc::internal::RpcMethod::RpcType type,
           grpc::internal::MethodHandler* handler);

  const char* const name_;
  const ServedBroker& served_;
  std::list<std::string> paths_;  // gRPC keeps pointers to them.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_GRPC_CALLS_API_SERVICE_H_
