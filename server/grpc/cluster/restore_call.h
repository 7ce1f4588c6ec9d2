// RestoreCall is one RestoreStream call.
#ifndef TRIREME_SERVER_GRPC_CLUSTER_RESTORE_CALL_H_
#define TRIREME_SERVER_GRPC_CLUSTER_RESTORE_CALL_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/access/api_operations.h"
#include "server/broker/served_broker.h"
#include "server/grpc/calls/blocking_stream.h"
#include "server/grpc/calls/call_access.h"
#include "storage/base/ids.h"

namespace trireme {

class Broker;

class RestoreCall : public BlockingExchange {
 public:
  RestoreCall(const ServedBroker& served, grpc::ServerContextBase& context,
              const ApiOperation& operation);

 private:
  absl::Status Restore(Broker* broker, const CallAccess& access);
  absl::StatusOr<std::string> NextChunk(GroupId group);

  GroupId asked_for_{UINT32_MAX};  // The last group that was; none yet.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_GRPC_CLUSTER_RESTORE_CALL_H_
