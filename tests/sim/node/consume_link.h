// ConsumeLink is an actor's end of one Consume call. Messages keep their order
// in each direction, and the node keeps the call until it hears of its end.
#ifndef TRIREME_TESTS_SIM_NODE_CONSUME_LINK_H_
#define TRIREME_TESTS_SIM_NODE_CONSUME_LINK_H_

#include <memory>
#include <optional>

#include "tests/sim/node/shard_clients.h"
#include "trireme/v1/consume.pb.h"

namespace trireme::sim {

class ConsumeLink {
 public:
  struct Message {
    v1::ConsumeResponse response;
    Page stored;  // The records of a batch that the node has not unpacked.
  };

  ConsumeLink(Scene* scene, int node);
  // Cancels the call, after the messages that are still in flight.
  ~ConsumeLink();

  void Send(v1::ConsumeRequest request);
  // Closes the client's side of the call.
  void EndRequests();
  // Nothing more arrives at either end for so long.
  void Stall(Micros duration);
  // The messages that are in flight to the node arrive only after `delay`.
  void DelayRequests(Micros delay);

  // Blocks until a message has arrived, the call has ended, or `timeout`.
  void Await(Micros timeout);
  std::optional<Message> Take();
  // Nothing until the call has ended and all of its messages are taken.
  std::optional<absl::Status> status() const;

 private:
  class Sink;

  Scene* const scene_;
  const std::shared_ptr<Sink> sink_;
};

}  // namespace trireme::sim

#endif  // TRIREME_TESTS_SIM_NODE_CONSUME_LINK_H_
