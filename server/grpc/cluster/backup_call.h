// BackupCall is one BackupGroup call.
#ifndef TRIREME_SERVER_GRPC_CLUSTER_BACKUP_CALL_H_
#define TRIREME_SERVER_GRPC_CLUSTER_BACKUP_CALL_H_

#include "absl/strings/string_view.h"
#include "server/access/api_operations.h"
#include "server/broker/served_broker.h"
#include "server/grpc/calls/blocking_stream.h"

namespace trireme {

class BackupCall : public BlockingStream {
 public:
  BackupCall(const ServedBroker& served, grpc::ServerContextBase& context,
             const ApiOperation& operation, const grpc::ByteBuffer& request);
};

}  // namespace trireme

#endif  // TRIREME_SERVER_GRPC_CLUSTER_BACKUP_CALL_H_
