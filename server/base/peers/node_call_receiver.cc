#include "server/base/peers/node_call_receiver.h"

#include <utility>

namespace trireme {

void NodeCallReceiver::Answer(std::string question, Done done) {
  Start(Dispatch(std::move(question)), std::move(done));
}

Task<absl::StatusOr<std::string>> NodeCallReceiver::Dispatch(
    std::string question) {
  v1::NodeCall call;
  if (!call.ParseFromString(question))
    co_return absl::InvalidArgumentError("malformed request from another node");
  NodeCallService* const service = call.has_queue_call() ? queues_ : logs_;
  CO_ASSIGN_OR_RETURN(const v1::NodeReply reply,
                      co_await service->Serve(std::move(call)));
  co_return reply.SerializeAsString();
}

}  // namespace trireme
