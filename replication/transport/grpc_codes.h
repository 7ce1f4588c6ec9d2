// absl::Status and gRPC's, between nodes: code and message.
#ifndef TRIREME_REPLICATION_TRANSPORT_GRPC_CODES_H_
#define TRIREME_REPLICATION_TRANSPORT_GRPC_CODES_H_

#include <string>

#include "absl/status/status.h"
#include "grpcpp/support/status.h"

namespace trireme {

inline grpc::Status ToGrpc(const absl::Status& status) {
  return {static_cast<grpc::StatusCode>(status.code()),
          std::string(status.message())};
}

inline absl::Status FromGrpc(const grpc::Status& status) {
  return {static_cast<absl::StatusCode>(status.error_code()),
          status.error_message()};
}

}  // namespace trireme

#endif  // TRIREME_REPLICATION_TRANSPORT_GRPC_CODES_H_
