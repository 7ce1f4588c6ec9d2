#include "server/base/peers/node_call_receiver.h"

#include <utility>

namespace trireme {

void NodeCallReceiver::Answer(std::string question, Done done) {
  v1::NodeCall call;
  if (!call.ParseFromString(question))
    return done(
        absl::InvalidArgumentError("malformed request from another node"));
  NodeCallService* const service = call.has_queue_call() ? queues_ : logs_;
  service->Serve(std::move(call),
                 [done = std::move(done)](
                     const absl::StatusOr<v1::NodeReply>& reply) mutable {
                   if (!reply.ok()) return done(reply.status());
                   done(reply->SerializeAsString());
                 });
}

}  // namespace trireme
