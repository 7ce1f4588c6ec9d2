// SimTransport connects one process of a whole node to the simulated network:
// envelopes, state transfers, and questions to other cells.
#ifndef TRIREME_TESTS_SIM_NODE_SIM_TRANSPORT_H_
#define TRIREME_TESTS_SIM_NODE_SIM_TRANSPORT_H_

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "replication/transport.h"
#include "tests/sim/node/sim_machine.h"
#include "tests/sim/sim_host.h"

namespace trireme::sim {

class SimTransport : public Transport {
 public:
  // What the transports of a cluster share.
  struct Directory {
    std::map<NodeId, SimTransport*> running;
    std::vector<WaitingNode> waiting;  // To form the next cell.
    Micros chunk_delay_max = 0;        // Of a state transfer.
    bool has_tier = false;
  };

  // All pointers must outlive it.
  SimTransport(NodeId self, SimMachine* machine, const SimWorld& world,
               Directory* directory)
      : self_(self), machine_(machine), world_(world), directory_(directory) {}

  // Fails the questions that wait for an answer, and all later ones.
  void Stop();

  // Transport
  bool Send(NodeId to, Envelope envelope) override;
  absl::StatusOr<std::unique_ptr<StateSource>> PullState(
      NodeId from, GroupId group, absl::string_view held) override;
  void Ask(NodeId node, std::string question, absl::Duration timeout,
           QuestionReceiver::Done done) override;
  void AnswerBy(QuestionReceiver* receiver) override { receiver_ = receiver; }
  std::vector<WaitingNode> WaitingNodes() override {
    return directory_->waiting;
  }

 private:
  class SlowSource;

  Micros Delay();
  // Runs on the machine that is asked.
  void Receive(SimTransport* asker, uint64_t number, std::string question);
  // Fails the question once the process that was asked is gone.
  void Watch(uint64_t number, SimTransport* asked);
  // The first result of a question counts.
  void Complete(uint64_t number, absl::StatusOr<std::string> result);

  const NodeId self_;
  SimMachine* const machine_;
  const SimWorld world_;
  Directory* const directory_;
  QuestionReceiver* receiver_ = nullptr;
  bool has_stopped_ = false;
  int chunks_being_read_ = 0;  // For other nodes.
  uint64_t questions_ = 0;
  std::map<uint64_t, QuestionReceiver::Done> open_;
};

}  // namespace trireme::sim

#endif  // TRIREME_TESTS_SIM_NODE_SIM_TRANSPORT_H_
