// How Client calls the methods of gRPC's stubs.
#ifndef TRIREME_CLIENT_INTERNAL_RPC_CLIENT_CALLS_H_
#define TRIREME_CLIENT_INTERNAL_RPC_CLIENT_CALLS_H_

#include <grpcpp/client_context.h>

#include <type_traits>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "client/client_class.h"
#include "client/internal/rpc/endpoints.h"

namespace trireme::client {

template <typename Stub>
Stub& StubOf(const Endpoint& endpoint) {
  if constexpr (std::is_same_v<Stub, v1::Streams::Stub>) {
    return *endpoint.streams;
  } else if constexpr (std::is_same_v<Stub, v1::Access::Stub>) {
    return *endpoint.access;
  } else if constexpr (std::is_same_v<Stub, v1::Channels::Stub>) {
    return *endpoint.channels;
  } else if constexpr (std::is_same_v<Stub, v1::Queues::Stub>) {
    return *endpoint.queues;
  } else if constexpr (std::is_same_v<Stub, v1::Schemas::Stub>) {
    return *endpoint.schemas;
  } else if constexpr (std::is_same_v<Stub, v1::Inspection::Stub>) {
    return *endpoint.inspection;
  } else if constexpr (std::is_same_v<Stub, v1::Cluster::Stub>) {
    return *endpoint.cluster;
  } else {
    return *endpoint.groups;
  }
}

template <typename Stub, typename Request, typename Response>
absl::StatusOr<Response> Client::Call(
    Repeat repeat,
    grpc::Status (Stub::*method)(grpc::ClientContext*, const Request&,
                                 Response*),
    const Request& request) {
  Response response;
  absl::Status status = Call(
      absl::StripSuffix(Request::descriptor()->name(), "Request"), repeat,
      [&](const Endpoint& endpoint, grpc::ClientContext* context) {
        return (StubOf<Stub>(endpoint).*method)(context, request, &response);
      });
  if (!status.ok()) return status;
  return response;
}

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_RPC_CLIENT_CALLS_H_
