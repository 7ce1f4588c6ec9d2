#include "server/grpc/calls/api_service.h"

#include <google/protobuf/descriptor.h>
#include <grpcpp/impl/codegen/server_callback_handlers.h>

#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "proto/common/check.h"

namespace trireme {

using grpc::ByteBuffer;
using grpc::CallbackServerContext;
using grpc::internal::RpcMethod;

void ApiService::AddUnary(
    const char* method,
    std::function<grpc::ServerUnaryReactor*(CallbackServerContext*,
                                            const ByteBuffer*, ByteBuffer*)>
        start) {
  Add(method, RpcMethod::NORMAL_RPC,
      new grpc::internal::CallbackUnaryHandler<ByteBuffer, ByteBuffer>(
          std::move(start)));
}

void ApiService::AddStream(
    const char* method,
    std::function<StreamReactor*(CallbackServerContext*, const ByteBuffer*)>
        start) {
  Add(method, RpcMethod::SERVER_STREAMING,
      new grpc::internal::CallbackServerStreamingHandler<ByteBuffer,
                                                         ByteBuffer>(
          std::move(start)));
}

void ApiService::AddExchange(
    const char* method,
    std::function<ExchangeReactor*(CallbackServerContext*)> start) {
  Add(method, RpcMethod::BIDI_STREAMING,
      new grpc::internal::CallbackBidiHandler<ByteBuffer, ByteBuffer>(
          std::move(start)));
}

void ApiService::ServeLike(const char* method,
                           const UntypedUnaryCall* prototype) {
  AddUnary(
      method, [this, owned = std::shared_ptr<const UntypedUnaryCall>(prototype),
               &operation = OperationOf(name_, method),
               metrics = served_.calls().Of(method)](
                  CallbackServerContext* context, const ByteBuffer* request,
                  ByteBuffer* response) {
        // The context makes a new reactor each time it is asked.
        grpc::ServerUnaryReactor* const reactor = context->DefaultReactor();
        Start(owned->Serve(served_, *context, operation, metrics, *request,
                           response, reactor));
        return reactor;
      });
}

void ApiService::Add(const char* method, RpcMethod::RpcType type,
                     grpc::internal::MethodHandler* handler) {
  const auto* const described =
      google::protobuf::DescriptorPool::generated_pool()->FindMethodByName(
          absl::StrCat(name_, ".", method));
  CHECK(described != nullptr, "no proto describes this method");
  CHECK(
      described->server_streaming() == (type != RpcMethod::NORMAL_RPC) &&
          described->client_streaming() == (type == RpcMethod::BIDI_STREAMING),
      "the proto gives this method other streams than its handler has");
  const int index = static_cast<int>(paths_.size());
  paths_.push_back(absl::StrCat("/", name_, "/", method));
  AddMethod(new grpc::internal::RpcServiceMethod(paths_.back().c_str(), type,
                                                 /*handler=*/nullptr));
  MarkMethodRawCallback(index, handler);
}

}  // namespace trireme
