#include "server/streams/reading/claim_requests.h"

#include <algorithm>
#include <utility>

#include "server/base/limits/limits.h"
#include "storage/base/errors.h"
#include "storage/base/machine.h"
#include "trireme/internal/command.pb.h"

namespace trireme {

uint64_t ClaimRequests::NewSubscription() {
  return Machine::Current().RandomBits();
}

void ClaimRequests::Claim(const WantedShard& wanted, absl::Duration timeout) {
  const Asked asked{wanted.key, wanted.subscription,
                    clock_->MonotonicNow() + timeout};
  {
    absl::MutexLock lock(&mu_);
    Queue& queue = queues_[wanted.group];
    if (std::exchange(queue.in_flight, true)) {
      queue.waiting.push_back(asked);
      return;
    }
  }
  Propose(wanted.group, {asked});
}

v1::Command EmptyClaimsCommand() {
  v1::Command command;
  command.mutable_claim_shards()->set_held_ms(
      absl::ToInt64Milliseconds(kSubscriptionHeld));
  return command;
}

void ClaimRequests::Propose(GroupId group, Batch batch) {
  v1::Command command = EmptyClaimsCommand();
  v1::ClaimShardsCommand& claims = *command.mutable_claim_shards();
  absl::Duration deadline;
  for (const Asked& asked : batch) {
    v1::ShardClaim& claim = *claims.add_claims();
    claim.set_stream_id(asked.key.shard.stream.value());
    claim.set_shard(asked.key.shard.shard.value());
    claim.set_consumer(asked.key.consumer);
    claim.set_subscription(asked.subscription);
    deadline = std::max(deadline, asked.deadline);
  }
  replicas_->Propose(ProposalOfCommand(
      group, command.SerializeAsString(), deadline - clock_->MonotonicNow(),
      [this, group,
       batch = std::move(batch)](const ProposalOutcome& outcome) mutable {
        OnOutcome(group, std::move(batch), outcome);
      }));
}

void ClaimRequests::OnOutcome(GroupId group, Batch batch,
                              const ProposalOutcome& outcome) {
  Batch next;
  if (outcome.status.ok()) {
    if (!replicas_->HasGroup(group)) Decide(batch, outcome.reply);
    AwaitHere(group, batch);
  } else {
    // Whether it was granted is not known: asked again it is, if it was.
    const bool unknown =
        ReasonOf(outcome.status) == ErrorReason::kOutcomeUnknown;
    const absl::Duration now = clock_->MonotonicNow();
    for (Asked& asked : batch) {
      if (!claims_->IsOpen(asked.key, asked.subscription)) continue;
      if (unknown && asked.deadline > now) {
        next.push_back(asked);
      } else {
        claims_->GiveUp(asked.key, asked.subscription, outcome.status);
      }
    }
  }
  {
    absl::MutexLock lock(&mu_);
    Queue& queue = queues_[group];
    next.insert(next.end(), queue.waiting.begin(), queue.waiting.end());
    queue.waiting.clear();
    if (next.empty()) {
      queues_.erase(group);
      return;
    }
  }
  Propose(group, std::move(next));
}

void ClaimRequests::Decide(const Batch& batch, const std::string& reply) {
  v1::ClaimShardsReply decided;
  if (!decided.ParseFromString(reply) ||
      static_cast<size_t>(decided.refused_for_ms_size()) != batch.size())
    return;
  for (size_t i = 0; i < batch.size(); ++i) {
    claims_->OnDecidedElsewhere(batch[i].key, batch[i].subscription,
                                decided.refused_for_ms(static_cast<int>(i)));
  }
}

void ClaimRequests::AwaitHere(GroupId group, const Batch& batch) {
  Batch open;
  absl::Duration deadline;
  for (const Asked& asked : batch) {
    if (!claims_->IsOpen(asked.key, asked.subscription)) continue;
    open.push_back(asked);
    deadline = std::max(deadline, asked.deadline);
  }
  if (open.empty()) return;
  replicas_->ReadBarrier(
      {group, deadline - clock_->MonotonicNow(),
       [this, open = std::move(open)](absl::Status status) {
         // Who was told of what is applied here has decided it by now.
         if (status.ok()) {
           status = absl::UnavailableError(
               "this node could not confirm the subscription; subscribe again");
         }
         for (const Asked& asked : open) {
           claims_->GiveUp(asked.key, asked.subscription, status);
         }
       }});
}

}  // namespace trireme
