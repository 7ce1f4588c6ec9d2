// UnaryService is a generated service whose methods, nearly all of them unary,
// are functions of a UnaryCall: what the generated classes of raw callback
// methods do, one method a line instead of one base class and one declaration.
//
//   class StreamsService : public UnaryService<v1::Streams> {
//     ... { Serve("DeleteStream", OnDeleteStream); }
//
// Owned by the GrpcServer.
#ifndef TRIREME_SERVER_GRPC_UNARY_SERVICE_H_
#define TRIREME_SERVER_GRPC_UNARY_SERVICE_H_

#include <google/protobuf/descriptor.h>
#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/support/byte_buffer.h>
#include <grpcpp/support/server_callback.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "server/broker/served_broker.h"
#include "server/grpc/grpc_status.h"
#include "server/grpc/unary_call.h"
#include "storage/base/check.h"

namespace trireme {

template <typename Request, typename Response>
using UnaryCallPtr = std::unique_ptr<UnaryCall<Request, Response>>;

template <typename Generated>
class UnaryService : public Generated::Service {
 protected:
  // `served` must outlive the service.
  explicit UnaryService(const ServedBroker* served) : served_(*served) {}

  // `run` gets every call of `method` that has a broker and parses, and the
  // time it has; it ends the call, on any thread, at any time.
  template <typename Request, typename Response>
  void Serve(const char* method,
             void (*run)(UnaryCallPtr<Request, Response>, absl::Duration)) {
    ServeLike(method, new UnaryCall<Request, Response>(run));
  }

  // Each call of `method`, which answers with a stream, is a `Call`: a reactor
  // that is made of the broker, the context, the operation and the request, and
  // deletes itself.
  template <typename Call>
  void ServeStream(const char* method) {
    using Handler =
        grpc::internal::CallbackServerStreamingHandler<grpc::ByteBuffer,
                                                       grpc::ByteBuffer>;
    this->MarkMethodRawCallback(
        IndexOf(method),
        new Handler([this, operation = OperationOfMethod(method)](
                        grpc::CallbackServerContext* context,
                        const grpc::ByteBuffer* request) {
          return new Call(served_, *context, *operation, *request);
        }));
  }

  // The same of a method that takes a stream, too: a reactor that is made of
  // the broker, the context and the operation.
  template <typename Call>
  void ServeExchange(const char* method) {
    using Handler =
        grpc::internal::CallbackBidiHandler<grpc::ByteBuffer, grpc::ByteBuffer>;
    this->MarkMethodRawCallback(
        IndexOf(method),
        new Handler([this, operation = OperationOfMethod(method)](
                        grpc::CallbackServerContext* context) {
          return new Call(served_, *context, *operation);
        }));
  }

 private:
  // Takes the ownership of `prototype`.
  void ServeLike(const char* method, const UntypedUnaryCall* prototype) {
    using Handler = grpc::internal::CallbackUnaryHandler<grpc::ByteBuffer,
                                                         grpc::ByteBuffer>;
    prototypes_.emplace_back(prototype);
    this->MarkMethodRawCallback(
        IndexOf(method),
        new Handler([this, prototype, operation = OperationOfMethod(method),
                     metrics = served_.calls().Of(method)](
                        grpc::CallbackServerContext* context,
                        const grpc::ByteBuffer* request,
                        grpc::ByteBuffer* response) {
          return prototype->Start(served_, *context, *operation, metrics,
                                  *request, response);
        }));
  }
  static const ApiOperation* OperationOfMethod(const char* method) {
    return &OperationOf(Generated::service_full_name(), method);
  }
  static int IndexOf(const char* method) {
    const auto* const service =
        google::protobuf::DescriptorPool::generated_pool()->FindServiceByName(
            Generated::service_full_name());
    CHECK(service != nullptr, "a service that no proto describes");
    const auto* const found = service->FindMethodByName(method);
    CHECK(found != nullptr, "a method that the service does not have");
    return found->index();
  }

  const ServedBroker& served_;
  std::vector<std::unique_ptr<const UntypedUnaryCall>> prototypes_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_GRPC_UNARY_SERVICE_H_
