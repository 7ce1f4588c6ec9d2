// ProposalRouter takes each proposal to the queue of its group's leader, on
// this node or on another, or rejects it
// (docs/internals/replication.md#forwarding).
//
// Owned by the GroupLoop, for its turns. Nothing survives a crash.
#ifndef TRIREME_REPLICATION_PROPOSAL_ROUTER_H_
#define TRIREME_REPLICATION_PROPOSAL_ROUTER_H_

#include <atomic>
#include <map>
#include <optional>

#include "replication/cluster_clock.h"
#include "replication/disk_policy.h"
#include "replication/group_table.h"
#include "replication/rate_ledger.h"

namespace trireme {

class ProposalRouter {
 public:
  struct Parts {
    const ClusterClock* clock;
    GroupTable* groups;
    const DiskPolicy* disks;
    Forwarding* forwarding;
    Inbox* inbox;
    Outbox* outbox;
  };
  ProposalRouter(const GroupLoopOptions& options, Parts parts)
      : options_(options), parts_(parts), shard_rates_(options.put_limits) {}

  // Thread-safe. The proposal passes through the inbox to Route.
  void Propose(Proposal proposal);

  void Route(PendingProposal proposal);
  void RouteParked();
  // Takes the envelope's proposals and outcomes.
  void OnEnvelope(Envelope& envelope);
  void TakeBackIfDeposed(RaftGroup& group);
  void Expire(absl::Duration now);
  void set_busy(bool is_busy) { is_busy_ = is_busy; }

 private:
  ProposalDone TakeCallback(Proposal& proposal) const;
  absl::Status CheckFormatLevel();
  absl::Status AdmitTo(PendingProposal* pending);
  void OnForwarded(NodeId from, ForwardedProposal forwarded);
  void Send(PendingProposal proposal, const ForwardTarget& target);
  // Only the leader of a group applies its rate limits.
  void Enqueue(PendingProposal proposal);
  bool LimitPuts(PendingProposal* proposal);

  // Set at construction.
  const GroupLoopOptions& options_;
  const Parts parts_;

  // Thread-safe.
  std::atomic<bool> is_busy_ = false;  // Many proposals are in flight.
  std::atomic<bool> has_reached_floor_ = false;

  // Owned by the loop's turns.
  std::optional<ShardRates> shard_rates_;  // None: no limits.
  RateLedger rate_ledger_;
  std::map<NodeId, absl::Duration> heard_at_;
};

}  // namespace trireme

#endif  // TRIREME_REPLICATION_PROPOSAL_ROUTER_H_
