// Tells nodes that take encoded records and headers from those of release 0.4,
// which would drop the headers of a put without an error.
#ifndef TRIREME_CLIENT_INTERNAL_RPC_ENCODED_PUTS_H_
#define TRIREME_CLIENT_INTERNAL_RPC_ENCODED_PUTS_H_

#include <grpcpp/client_context.h>
#include <grpcpp/support/status.h>

#include "client/cancellation.h"
#include "client/internal/rpc/endpoints.h"

namespace trireme::client {

// The reason with which a cluster rejects headers until all of its nodes are
// upgraded.
inline constexpr char kHeadersRejected[] = "ResourceInUseException";

// `context` is that of a PutRecordsStream whose response headers have arrived.
bool TakesEncodedRecords(const grpc::ClientContext& context);

// The same rejection, on behalf of a node of release 0.4.
grpc::Status NodeTakesNoHeaders();

// Call it before a single put with headers, whose context is `put`. It asks the
// node with an empty PutRecordsStream, until that has succeeded once.
grpc::Status CheckTakesHeaders(const Endpoint& endpoint,
                               const grpc::ClientContext& put,
                               Cancellation& cancellation);

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_RPC_ENCODED_PUTS_H_
