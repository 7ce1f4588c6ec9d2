// GroupLoop: where proposals and reads go.
#include <utility>

#include "absl/strings/str_cat.h"
#include "replication/group_loop.h"
#include "storage/base/errors.h"

namespace trireme {

// Completing a call can take longer than applying its records.
ProposalDone GroupLoop::TakeCallback(Proposal& proposal) const {
  if (!proposal.is_independent || options_.responders == nullptr || !is_busy_)
    return std::move(proposal.done);
  return [responders = options_.responders,
          done = std::move(proposal.done)](ProposalOutcome outcome) mutable {
    // Failures must arrive even when the stages have stopped.
    if (!outcome.status.ok()) return done(std::move(outcome));
    responders->Submit(
        [done = std::move(done), outcome = std::move(outcome)](
            size_t /*worker*/) mutable { done(std::move(outcome)); });
  };
}

void GroupLoop::Propose(Proposal proposal) {
  PendingProposal pending{proposal.group, std::move(proposal.body),
                          clock_->MonotonicNow() + proposal.timeout,
                          TakeCallback(proposal)};
  absl::Status refusal;
  if (pending.group.value() >= group_count_) {
    refusal =
        MakeError(ErrorReason::kNoLeader,
                  absl::StrCat("replication group ", pending.group.value(),
                               " does not exist on this node yet; try again"));
  } else if (options_.check_command && !pending.body->command.empty()) {
    refusal = options_.check_command(pending.body->command);
  }
  // Charges are not written to the log.
  if (refusal.ok() && !proposal.raises_format_level &&
      pending.body->charges.empty())
    refusal = CheckFormatLevel();
  if (refusal.ok()) refusal = AdmitTo(&pending);
  if (refusal.ok()) return inbox_.PushProposal(std::move(pending));
  ProposalOutcome outcome;
  outcome.status = std::move(refusal);
  pending.done(std::move(outcome));
}

// Whatever this node proposes may use the formats of the floor. Proposals that
// other nodes forward have passed their own checks.
absl::Status GroupLoop::CheckFormatLevel() {
  if (has_reached_floor_ || !options_.format_level) return absl::OkStatus();
  if (options_.format_level() < kFormatLevelFloor) {
    return MakeError(
        ErrorReason::kNoLeader,
        absl::StrCat("node ", options_.self.value(),
                     " accepts no writes until the cluster has raised its "
                     "format level to ",
                     kFormatLevelFloor,
                     "; try again, and read the node's log if this lasts"));
  }
  has_reached_floor_ = true;
  return absl::OkStatus();
}

absl::Status GroupLoop::AdmitTo(PendingProposal* pending) {
  absl::StatusOr<WaitingPlace> place = inbox_.Admit(pending->body);
  if (place.ok()) pending->place = *std::move(place);
  return place.status();
}

void GroupLoop::ReadBarrier(Barrier barrier) {
  if (barrier.group.value() >= group_count_) {
    return barrier.done(MakeError(
        ErrorReason::kNoLeader,
        "the replication group does not exist on this node yet; try again"));
  }
  inbox_.Push(PendingBarrier{barrier.group,
                             clock_->MonotonicNow() + barrier.timeout,
                             std::move(barrier.done)});
}

NodeId GroupLoop::LeaderOf(GroupId group) const {
  if (group.value() >= leaders_.size()) return NodeId();
  return NodeId(leaders_[group.value()].load(std::memory_order_relaxed));
}

ForwardTarget GroupLoop::TargetOf(const RaftGroup& group) const {
  const raft::Raft& core = group.core();
  if (core.role() == raft::Role::kLeader) return {options_.self, core.term()};
  // One that stepped down does not know its successor yet.
  if (core.leader() == options_.self) return {};
  return {core.leader(), core.term()};
}

ForwardTarget GroupLoop::TargetOf(GroupId id) const {
  return HasGroup(id) ? TargetOf(*FindGroup(id)->raft) : TargetElsewhere(id);
}

void GroupLoop::Route(PendingProposal proposal) {
  if (Group* const group = FindGroup(proposal.group))
    TakeBackIfDeposed(*group->raft);
  const ForwardTarget target = TargetOf(proposal.group);
  if (target.leader == NodeId() ||
      forwarding_.MustWait(proposal.group, target)) {
    return forwarding_.Park(std::move(proposal));
  }
  Send(std::move(proposal), target);
}

void GroupLoop::Send(PendingProposal proposal, const ForwardTarget& target) {
  if (target.leader == options_.self) return Enqueue(std::move(proposal));
  OutboxFor(target.leader)
      .proposals.push_back(forwarding_.Forward(std::move(proposal), target,
                                               clock_->MonotonicNow()));
}

void GroupLoop::Enqueue(PendingProposal proposal) {
  if (!proposal.body->charges.empty()) {
    return AnswerCharges(std::move(proposal));
  }
  Group& group = *FindGroup(proposal.group);
  const GroupId id = proposal.group;
  if (!proposal.body->puts.empty() && disks_.IsOutOfSpace(id))
    return Refuse(std::move(proposal), disks_.DiskFullError(id));
  if (!proposal.body->puts.empty() && !cluster_clock_.ArrivalNow()) {
    return Refuse(
        std::move(proposal),
        MakeError(
            ErrorReason::kNoLeader,
            absl::StrCat("cannot write to replication group ", id.value(),
                         ": the clocks of the running nodes are days apart; "
                         "run `trireme cluster status`, and correct the wrong "
                         "clock or start another node")));
  }
  if (shard_rates_.has_value() && !LimitPuts(&proposal)) return;
  group.raft->Enqueue(std::move(proposal));
}

void GroupLoop::AnswerCharges(PendingProposal proposal) {
  const absl::Duration wait =
      rate_ledger_.Take(proposal.body->charges, clock_->MonotonicNow());
  ProposalOutcome outcome;
  if (wait > absl::ZeroDuration()) outcome.status = RateExceeded(wait);
  proposal.done(std::move(outcome));
}

// False when all of it was refused.
bool GroupLoop::LimitPuts(PendingProposal* proposal) {
  std::optional<PutCut> cut =
      shard_rates_->Take(*proposal->body, clock_->MonotonicNow());
  if (!cut.has_value()) return true;
  if (cut->body->puts.empty()) {
    Refuse(std::move(*proposal), RateExceeded(cut->wait));
    return false;
  }
  proposal->body = std::move(cut->body);
  proposal->done = [cut = *std::move(cut), done = std::move(proposal->done)](
                       ProposalOutcome outcome) mutable {
    done(cut.Complete(std::move(outcome)));
  };
  return true;
}

// What waits to be packed goes elsewhere when this replica does not lead any
// more, ahead of all that is taken after it.
void GroupLoop::TakeBackIfDeposed(RaftGroup& group) {
  if (group.core().role() == raft::Role::kLeader) return;
  for (PendingProposal& proposal : group.TakeWaiting()) {
    Reroute(std::move(proposal));
  }
}

void GroupLoop::Reroute(PendingProposal proposal) {
  if (!proposal.forwarded) return forwarding_.Park(std::move(proposal));
  // One hop only: its own node asks whoever it learns of next.
  Refuse(std::move(proposal),
         MakeError(ErrorReason::kNoLeader,
                   "the node is no longer the leader; try again"));
}

void GroupLoop::RouteParked() {
  for (const GroupId id : forwarding_.ParkedGroups()) {
    const ForwardTarget target = TargetOf(id);
    for (PendingProposal& proposal : forwarding_.TakeRoutable(id, target)) {
      Send(std::move(proposal), target);
    }
  }
}

void GroupLoop::Refuse(PendingProposal proposal, absl::Status status) {
  ProposalOutcome outcome;
  outcome.status = std::move(status);
  proposal.done(std::move(outcome));
}

void GroupLoop::OnForwardedProposal(NodeId from, ForwardedProposal forwarded) {
  const uint64_t request = forwarded.request;
  Group* const group = FindGroup(forwarded.group);
  PendingProposal pending{
      forwarded.group, std::move(forwarded.body),
      clock_->MonotonicNow() + forwarded.timeout,
      [this, from, request](ProposalOutcome outcome) {
        inbox_.Push(OutcomeForPeer{from, {request, std::move(outcome)}});
      },
      /*forwarded=*/true};
  absl::Status refusal;
  if (group == nullptr ||
      TargetOf(*group->raft) != ForwardTarget{options_.self, forwarded.term}) {
    // One hop only: the sender asks whoever it learns of next.
    refusal = MakeError(ErrorReason::kNoLeader,
                        "the node is not the leader; try again");
  } else {
    refusal = AdmitTo(&pending);
  }
  if (refusal.ok()) return Enqueue(std::move(pending));
  ForwardedOutcome answer{request, {}};
  answer.outcome.status = std::move(refusal);
  OutboxFor(from).outcomes.push_back(std::move(answer));
}

void GroupLoop::OnForwardedRead(NodeId from, const ForwardedRead& read) {
  Group* const group = FindGroup(read.group);
  if (group == nullptr) return;
  const uint64_t context = next_read_++;
  reads_[context] = {from, read.request};
  const absl::Status status = group->raft->core().RequestRead(context);
  if (!status.ok()) AnswerRead(read.group, context, status);
}

void GroupLoop::AskReads(Group& group) {
  raft::Raft& core = group.raft->core();
  const NodeId leader = core.leader();
  if (leader == NodeId()) return;
  const std::optional<uint64_t> question =
      group.barriers->TakeQuestion(clock_->MonotonicNow(), next_read_);
  if (!question.has_value()) return;
  ++next_read_;
  if (leader != options_.self) {
    OutboxFor(leader).reads.push_back({*question, group.raft->id()});
    return;
  }
  reads_[*question] = {options_.self, *question};
  const absl::Status status = core.RequestRead(*question);
  if (!status.ok()) AnswerRead(group.raft->id(), *question, status);
}

// A node that takes a group over may have asked before it had all of it.
void GroupLoop::OnReadIndex(NodeId from, const ForwardedReadIndex& answer) {
  std::vector<ReadBarriers*> all;
  if (Group* const group = FindGroup(answer.group))
    all.push_back(group->barriers.get());
  const auto elsewhere = barriers_elsewhere_.find(answer.group);
  if (elsewhere != barriers_elsewhere_.end()) all.push_back(&elsewhere->second);
  for (ReadBarriers* const barriers : all) {
    if (answer.index.ok()) {
      barriers->OnIndex(answer.request, *answer.index);
    } else {
      barriers->OnFailed(answer.request);
    }
  }
  if (!answer.index.ok() && !all.empty()) OnNotLeading(answer.group, from);
}

void GroupLoop::AnswerRead(GroupId id, uint64_t context,
                           absl::StatusOr<LogIndex> index) {
  const auto it = reads_.find(context);
  if (it == reads_.end()) return;
  const ReadOrigin origin = it->second;
  reads_.erase(it);
  if (origin.node != options_.self) {
    if (index.ok()) FindGroup(id)->raft->core().TellCommit(origin.node, *index);
    OutboxFor(origin.node)
        .read_indexes.push_back({origin.question, id, std::move(index)});
    return;
  }
  ReadBarriers& barriers = *FindGroup(id)->barriers;
  if (index.ok()) {
    barriers.OnIndex(origin.question, *index);
  } else {
    barriers.OnFailed(origin.question);
  }
}

}  // namespace trireme
