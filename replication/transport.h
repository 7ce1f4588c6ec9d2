// The transport seam: how a node speaks to its peers. gRPC between processes
// (grpc_transport.h), direct calls inside one process (local_transport.h), a
// faulty network in the simulator.
#ifndef TRIREME_REPLICATION_TRANSPORT_H_
#define TRIREME_REPLICATION_TRANSPORT_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "replication/node_report.h"
#include "replication/proposal.h"
#include "replication/raft/message.h"
#include "storage/base/ids.h"
#include "storage/state/replicated_state.h"

namespace trireme {

// A proposal taken by a node that does not lead the group
// (docs/internals/replication.md#forwarding).
struct ForwardedProposal {
  uint64_t request = 0;  // The sender's number for it.
  GroupId group;
  // In which the sender knows the receiver to lead. In any other the receiver
  // bounces it, and so everything sent after it: order is kept.
  Term term = 0;
  std::shared_ptr<const ProposalBody> body;
  absl::Duration timeout;
};
struct ForwardedOutcome {
  uint64_t request = 0;
  ProposalOutcome outcome;
};
// Asks a leader for a confirmed read index.
struct ForwardedRead {
  uint64_t request = 0;
  GroupId group;
};
struct ForwardedReadIndex {
  uint64_t request = 0;
  GroupId group;
  absl::StatusOr<LogIndex> index;
};

// Everything one turn of the loop has for one peer.
struct Envelope {
  NodeId from;
  uint64_t incarnation = 0;
  // The sender's own wall clock as it sent this; past: it did not say.
  absl::Time sent_at = absl::InfinitePast();
  std::vector<std::pair<GroupId, raft::Message>> messages;
  std::vector<ForwardedProposal> proposals;
  std::vector<ForwardedOutcome> outcomes;
  std::vector<ForwardedRead> reads;
  std::vector<ForwardedReadIndex> read_indexes;
  std::shared_ptr<const NodeReport> report;

  bool empty() const {
    return messages.empty() && proposals.empty() && outcomes.empty() &&
           reads.empty() && read_indexes.empty() && report == nullptr;
  }
};

// Ordered: the loop does the same things in the same order each time.
using Outbox = std::map<NodeId, Envelope>;

// Takes what peers send. Thread-safe; never blocks.
class EnvelopeReceiver {
 public:
  virtual ~EnvelopeReceiver() = default;
  virtual void Receive(Envelope envelope) = 0;
  // What was sent to `peer` lately may be lost.
  virtual void ConnectionLost(NodeId peer) = 0;
};

// Receives the calls of other nodes as bytes; server/base/peers/ gives them
// meaning.
class QuestionReceiver {
 public:
  // Called once, on any thread.
  using Done = absl::AnyInvocable<void(absl::StatusOr<std::string>)>;

  virtual ~QuestionReceiver() = default;
  // Thread-safe; never blocks.
  virtual void Answer(std::string question, Done done) = 0;
};

class Transport {
 public:
  virtual ~Transport() = default;
  // Sends in order, as far as the connection holds; never blocks. False when
  // nothing of it will arrive (not connected, or too much is waiting).
  virtual bool Send(NodeId to, Envelope envelope) = 0;
  // Why nothing can be sent to the peer now; OK when it can. Thread-safe.
  virtual absl::Status ConnectionTo(NodeId /*node*/) const {
    return absl::OkStatus();
  }
  // HOST:PORT where the others reach the node; empty: not known, or they need
  // none.
  virtual std::string AddressOf(NodeId /*node*/) const { return ""; }
  // The state of `group` from a peer, for a replica too far behind. Blocks;
  // called on the catch-up thread.
  virtual absl::StatusOr<std::unique_ptr<StateSource>> PullState(
      NodeId from, GroupId group, absl::string_view held) = 0;
  // The same for a backup, which may take days if it reads the tier.
  virtual absl::StatusOr<std::unique_ptr<StateSource>> PullBackup(
      NodeId from, GroupId group, absl::string_view held) {
    return PullState(from, group, held);
  }
  // Pulls under way and later ones fail soon, also those that wait for a peer,
  // and digests of peers with them. Nothing where they never wait.
  virtual void StopPulls() {}

  // Has the node answer. Errors: Unavailable, DeadlineExceeded, its own.
  virtual void Ask(NodeId node, std::string /*question*/,
                   absl::Duration /*timeout*/, QuestionReceiver::Done done) {
    done(absl::UnimplementedError(
        absl::StrCat("this transport cannot call node ", node.value())));
  }
  // Who answers here, until null is given.
  virtual void AnswerBy(QuestionReceiver* /*receiver*/) {}
  // Nodes that asked to be taken into the cluster lately.
  virtual std::vector<WaitingNode> WaitingNodes() { return {}; }
  // The newest addresses that this node knows, including its own.
  virtual std::vector<MovedNode> MovedNodes() const { return {}; }

  // What a peer's ReplicatedState says to the same call. Block. Unimplemented:
  // the peer runs an earlier version, or this transport cannot ask.
  virtual absl::StatusOr<std::unique_ptr<DigestSource>> OpenDigest(
      NodeId from, GroupId group) {
    return absl::UnimplementedError(
        absl::StrCat("this transport cannot ask node ", from.value(),
                     " for the digests of group ", group.value()));
  }
  virtual absl::Status Distrust(NodeId node, absl::string_view why) {
    return absl::UnimplementedError(
        absl::StrCat("this transport cannot ask node ", node.value(),
                     " to replace its state: ", why));
  }
};

}  // namespace trireme

#endif  // TRIREME_REPLICATION_TRANSPORT_H_
