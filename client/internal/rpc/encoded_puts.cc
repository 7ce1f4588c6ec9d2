#include "client/internal/rpc/encoded_puts.h"

#include "google/rpc/error_details.pb.h"
#include "google/rpc/status.pb.h"
#include "proto/call_metadata.h"

namespace trireme::client {

bool TakesEncodedRecords(const grpc::ClientContext& context) {
  return context.GetServerInitialMetadata().contains(kEncodedRecordsKey);
}

grpc::Status NodeTakesNoHeaders() {
  google::rpc::ErrorInfo info;
  info.set_reason(kHeadersRejected);
  google::rpc::Status details;
  (void)details.add_details()->PackFrom(info);
  return {grpc::StatusCode::FAILED_PRECONDITION,
          "cannot write a record with headers, because not all nodes are known "
          "to run release 0.5; upgrade them first",
          details.SerializeAsString()};
}

grpc::Status CheckTakesHeaders(const Endpoint& endpoint,
                               const grpc::ClientContext& put,
                               Cancellation& cancellation) {
  if (endpoint.takes_headers) return grpc::Status::OK;
  grpc::ClientContext context;
  endpoint.Identify(&context);
  context.set_deadline(put.deadline());
  const Cancellation::Hook hook(cancellation, [&] { context.TryCancel(); });
  const auto call = endpoint.records->PutRecordsStream(&context);
  call->WritesDone();
  if (grpc::Status ended = call->Finish(); !ended.ok()) return ended;
  // A load balancer may pass the put to another node.
  if (!context.GetServerInitialMetadata().contains(kStoresHeadersKey))
    return NodeTakesNoHeaders();
  endpoint.takes_headers = true;
  return grpc::Status::OK;
}

}  // namespace trireme::client
