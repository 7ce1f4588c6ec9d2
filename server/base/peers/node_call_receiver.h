// NodeCallReceiver decodes the calls of other nodes, and hands each to the
// feature that it is for.
//
// Owned by a FrontEnd; thread-safe.
#ifndef TRIREME_SERVER_BASE_PEERS_NODE_CALL_RECEIVER_H_
#define TRIREME_SERVER_BASE_PEERS_NODE_CALL_RECEIVER_H_

#include <string>

#include "absl/status/statusor.h"
#include "replication/transport.h"
#include "server/base/api/task.h"
#include "trireme/internal/node_calls.pb.h"

namespace trireme {

// A feature's end of a call between nodes.
class NodeCallService {
 public:
  virtual ~NodeCallService() = default;
  // Thread-safe; never blocks.
  virtual Task<absl::StatusOr<v1::NodeReply>> Serve(v1::NodeCall call) = 0;
};

class NodeCallReceiver : public QuestionReceiver {
 public:
  // Both must outlive it.
  NodeCallReceiver(NodeCallService* logs, NodeCallService* queues)
      : logs_(logs), queues_(queues) {}

  void Answer(std::string question, Done done) override;

 private:
  Task<absl::StatusOr<std::string>> Dispatch(std::string question);

  // Set at construction.
  NodeCallService* const logs_;
  NodeCallService* const queues_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_PEERS_NODE_CALL_RECEIVER_H_
