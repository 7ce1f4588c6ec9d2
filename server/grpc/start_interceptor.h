// Holds gRPC calls at the StartGate, before their methods see them. Probes are
// not held, and neither are calls whose client would rather try another node.
#ifndef TRIREME_SERVER_GRPC_START_INTERCEPTOR_H_
#define TRIREME_SERVER_GRPC_START_INTERCEPTOR_H_

#include <grpcpp/server_builder.h>

#include "server/base/api/start_gate.h"

namespace trireme {

// `gate` must outlive the server, and must be open before the server stops.
void HoldCallsAt(StartGate* gate, grpc::ServerBuilder* builder);

}  // namespace trireme

#endif  // TRIREME_SERVER_GRPC_START_INTERCEPTOR_H_
