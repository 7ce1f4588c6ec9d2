#include "server/streams/reading/claim_requests.h"

#include <algorithm>
#include <utility>

#include "server/base/api/replica_tasks.h"
#include "server/base/limits/limits.h"
#include "storage/base/errors.h"
#include "storage/base/machine.h"
#include "trireme/internal/command.pb.h"

namespace trireme {

uint64_t ClaimRequests::NewSubscription() {
  return Machine::Current().RandomBits();
}

Task<absl::Status> ClaimRequests::Claim(
    WantedShard wanted, ConsumerName consumer,
    std::weak_ptr<Subscription> subscription, RequestContext context) {
  const absl::Duration deadline = clock_->MonotonicNow() + context.TimeLeft();
  // It has copies, because a deregistration may end this coroutine as soon as
  // the claim is added.
  const auto begin = [this, wanted, consumer, subscription,
                      deadline](Resume<absl::Status> resume) {
    claims_->Add(wanted, subscription, std::move(resume));
    const StreamPtr stream = router_->catalog().Find(wanted.key.shard.stream);
    if (stream == nullptr || !stream->consumers.Has(wanted.key.consumer)) {
      return claims_->GiveUp(wanted.key, wanted.subscription,
                             ConsumerNotFound(consumer, router_->account()));
    }
    Enqueue(wanted.group, {wanted.key, wanted.subscription, deadline});
  };
  co_return co_await Suspend<absl::Status>(begin);
}

void ClaimRequests::Enqueue(GroupId group, const Asked& asked) {
  {
    absl::MutexLock lock(&mu_);
    Queue& queue = queues_[group];
    if (std::exchange(queue.in_flight, true)) {
      queue.waiting.push_back(asked);
      return;
    }
  }
  Start(ProposeAll(group, {asked}));
}

v1::Command EmptyClaimsCommand() {
  v1::Command command;
  command.mutable_claim_shards()->set_held_ms(
      absl::ToInt64Milliseconds(kSubscriptionHeld));
  return command;
}

Task<> ClaimRequests::ProposeAll(GroupId group, Batch batch) {
  while (!batch.empty()) {
    const ProposalOutcome outcome = co_await ProposeCommand(
        replicas_, group, CommandOf(batch), ContextOf(batch));
    if (outcome.status.ok()) {
      if (!replicas_->HasGroup(group)) Decide(batch, outcome.reply);
      Start(AwaitHere(group, std::exchange(batch, {})));
    } else {
      KeepRetries(outcome.status, &batch);
    }
    absl::MutexLock lock(&mu_);
    Batch& waiting = queues_[group].waiting;
    batch.insert(batch.end(), waiting.begin(), waiting.end());
    waiting.clear();
    if (batch.empty()) queues_.erase(group);
  }
}

v1::Command ClaimRequests::CommandOf(const Batch& batch) {
  v1::Command command = EmptyClaimsCommand();
  v1::ClaimShardsCommand& claims = *command.mutable_claim_shards();
  for (const Asked& asked : batch) {
    v1::ShardClaim& claim = *claims.add_claims();
    claim.set_stream_id(asked.key.shard.stream.value());
    claim.set_shard(asked.key.shard.shard.value());
    claim.set_consumer(asked.key.consumer);
    claim.set_subscription(asked.subscription);
  }
  return command;
}

RequestContext ClaimRequests::ContextOf(const Batch& batch) const {
  const Asked last = std::ranges::max(batch, {}, &Asked::deadline);
  return {clock_, last.deadline - clock_->MonotonicNow()};
}

void ClaimRequests::KeepRetries(const absl::Status& failure, Batch* batch) {
  // Whether it was granted is not known: asked again it is, if it was.
  const bool unknown = ReasonOf(failure) == ErrorReason::kOutcomeUnknown;
  const absl::Duration now = clock_->MonotonicNow();
  for (const Asked& asked : std::exchange(*batch, {})) {
    if (!claims_->IsOpen(asked.key, asked.subscription)) continue;
    if (unknown && asked.deadline > now) {
      batch->push_back(asked);
    } else {
      claims_->GiveUp(asked.key, asked.subscription, failure);
    }
  }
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

Task<> ClaimRequests::AwaitHere(GroupId group, Batch batch) {
  std::erase_if(batch, [this](const Asked& asked) {
    return !claims_->IsOpen(asked.key, asked.subscription);
  });
  if (batch.empty()) co_return;
  absl::Status status =
      co_await PassBarrier(replicas_, group, ContextOf(batch));
  // Who was told of what is applied here has decided it by now.
  if (status.ok()) {
    status = absl::UnavailableError(
        "this node could not confirm the subscription; subscribe again");
  }
  for (const Asked& asked : batch)
    claims_->GiveUp(asked.key, asked.subscription, status);
}

}  // namespace trireme
