#include "replication/proposal_router.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

void CompleteProposal(PendingProposal proposal, absl::Status status) {
  proposal.done({.status = std::move(status)});
}

}  // namespace

// Completing a call can take longer than applying its records.
ProposalDone ProposalRouter::TakeCallback(Proposal& proposal) const {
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

void ProposalRouter::Propose(Proposal proposal) {
  PendingProposal pending{proposal.group, std::move(proposal.body),
                          parts_.clock->MonotonicNow() + proposal.timeout,
                          TakeCallback(proposal)};
  absl::Status refusal;
  if (!parts_.groups->Exists(pending.group)) {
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
  if (refusal.ok()) return parts_.inbox->PushProposal(std::move(pending));
  CompleteProposal(std::move(pending), std::move(refusal));
}

// Whatever this node proposes may use the formats of the floor. Proposals that
// other nodes forward have passed their own checks.
absl::Status ProposalRouter::CheckFormatLevel() {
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

absl::Status ProposalRouter::AdmitTo(PendingProposal* pending) {
  ASSIGN_OR_RETURN(pending->place, parts_.inbox->Admit(pending->body));
  return absl::OkStatus();
}

void ProposalRouter::Route(PendingProposal proposal) {
  if (RaftGroup* const group = parts_.groups->Find(proposal.group))
    TakeBackIfDeposed(*group);
  const ForwardTarget target = parts_.groups->TargetOf(proposal.group);
  if (target.leader == NodeId() ||
      parts_.forwarding->MustWait(proposal.group, target)) {
    return parts_.forwarding->Park(std::move(proposal));
  }
  Send(std::move(proposal), target);
}

void ProposalRouter::RouteParked() {
  for (const GroupId id : parts_.forwarding->ParkedGroups()) {
    const ForwardTarget target = parts_.groups->TargetOf(id);
    for (PendingProposal& proposal :
         parts_.forwarding->TakeRoutable(id, target)) {
      Send(std::move(proposal), target);
    }
  }
}

void ProposalRouter::Send(PendingProposal proposal,
                          const ForwardTarget& target) {
  if (target.leader == options_.self) return Enqueue(std::move(proposal));
  (*parts_.outbox)[target.leader].proposals.push_back(
      parts_.forwarding->Forward(std::move(proposal), target,
                                 parts_.clock->MonotonicNow()));
}

void ProposalRouter::Enqueue(PendingProposal proposal) {
  if (!proposal.body->charges.empty()) {
    const absl::Duration wait =
        rate_ledger_.Take(proposal.body->charges, parts_.clock->MonotonicNow());
    return CompleteProposal(std::move(proposal), wait > absl::ZeroDuration()
                                                     ? RateExceeded(wait)
                                                     : absl::OkStatus());
  }
  const GroupId id = proposal.group;
  if (!proposal.body->puts.empty() && parts_.disks->IsOutOfSpace(id))
    return CompleteProposal(std::move(proposal),
                            parts_.disks->DiskFullError(id));
  if (!proposal.body->puts.empty() && !parts_.clock->ArrivalNow()) {
    return CompleteProposal(
        std::move(proposal),
        MakeError(
            ErrorReason::kNoLeader,
            absl::StrCat("cannot write to replication group ", id.value(),
                         ": the clocks of the running nodes are days apart; "
                         "run `trireme cluster status`, and correct the wrong "
                         "clock or start another node")));
  }
  if (shard_rates_.has_value() && !LimitPuts(&proposal)) return;
  parts_.groups->Find(id)->Enqueue(std::move(proposal));
}

// False when all of it was refused.
bool ProposalRouter::LimitPuts(PendingProposal* proposal) {
  std::optional<PutCut> cut =
      shard_rates_->Take(*proposal->body, parts_.clock->MonotonicNow());
  if (!cut.has_value()) return true;
  if (cut->body->puts.empty()) {
    CompleteProposal(std::move(*proposal), RateExceeded(cut->wait));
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
void ProposalRouter::TakeBackIfDeposed(RaftGroup& group) {
  if (group.core().role() == raft::Role::kLeader) return;
  for (PendingProposal& proposal : group.TakeWaiting()) {
    if (proposal.forwarded) {
      // One hop only: its own node asks whoever it learns of next.
      CompleteProposal(
          std::move(proposal),
          MakeError(ErrorReason::kNoLeader,
                    "the node is no longer the leader; try again"));
    } else {
      parts_.forwarding->Park(std::move(proposal));
    }
  }
}

void ProposalRouter::OnEnvelope(Envelope& envelope) {
  const NodeId from = envelope.from;
  heard_at_[from] = parts_.clock->MonotonicNow();
  for (ForwardedProposal& proposal : envelope.proposals)
    OnForwarded(from, std::move(proposal));
  for (ForwardedOutcome& forwarded : envelope.outcomes) {
    const std::optional<GroupId> bounced = parts_.forwarding->OnOutcome(
        forwarded.request, std::move(forwarded.outcome));
    if (bounced.has_value()) parts_.groups->OnNotLeading(*bounced, from);
  }
}

void ProposalRouter::OnForwarded(NodeId from, ForwardedProposal forwarded) {
  const uint64_t request = forwarded.request;
  const RaftGroup* const group = parts_.groups->Find(forwarded.group);
  PendingProposal pending{
      forwarded.group, std::move(forwarded.body),
      parts_.clock->MonotonicNow() + forwarded.timeout,
      [this, from, request](ProposalOutcome outcome) {
        parts_.inbox->Push(OutcomeForPeer{from, {request, std::move(outcome)}});
      },
      /*forwarded=*/true};
  absl::Status refusal;
  if (group == nullptr || group->core().role() != raft::Role::kLeader ||
      group->core().term() != forwarded.term) {
    // One hop only: the sender asks whoever it learns of next.
    refusal = MakeError(ErrorReason::kNoLeader,
                        "the node is not the leader; try again");
  } else {
    refusal = AdmitTo(&pending);
  }
  if (refusal.ok()) return Enqueue(std::move(pending));
  (*parts_.outbox)[from].outcomes.push_back(
      {request, {.status = std::move(refusal)}});
}

void ProposalRouter::Expire(absl::Duration now) {
  parts_.forwarding->Expire(now);
  const absl::Duration silence_max =
      options_.tick * options_.election_ticks * 2;
  for (auto& [peer, heard_at] : heard_at_) {
    // A peer cut off without a word takes what we forwarded with it. From other
    // cells nothing but reports may come.
    const absl::Duration silence = now - heard_at;
    if (silence >
        (parts_.groups->IsOfOwnCell(peer) ? silence_max : kSilenceMax))
      parts_.forwarding->OnConnectionLost(peer);
  }
}

}  // namespace trireme
