#include "server/streams/reading/shard_claims.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "server/base/limits/limits.h"
#include "storage/base/errors.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

absl::Status HeldByAnother(absl::string_view what, int64_t refused_for_ms) {
  return MakeError(
      ErrorReason::kResourceInUse,
      absl::StrCat("Another active subscription exists for this shard: ", what,
                   ". A subscription may be taken over ",
                   absl::ToInt64Milliseconds(kSubscriptionHeld),
                   " milliseconds after it was made; retry in ", refused_for_ms,
                   " milliseconds."));
}

absl::Status TakenOver(absl::string_view what) {
  return MakeError(
      ErrorReason::kResourceInUse,
      absl::StrCat("a newer subscription has taken over from this one: ",
                   what));
}

absl::Status Deregistered(absl::string_view what) {
  return MakeError(
      ErrorReason::kResourceNotFound,
      absl::StrCat(
          "the subscription ended because its consumer was deregistered: ",
          what));
}

absl::Status Replaced() {
  return absl::UnavailableError(
      "the subscription ended because this node caught up by a snapshot "
      "transfer; subscribe again");
}

}  // namespace

void ShardClaims::Add(const WantedShard& wanted,
                      std::weak_ptr<Subscription> subscription,
                      Resume<absl::Status> decided) {
  absl::MutexLock lock(&mu_);
  // Pruned when it has doubled: constant work a subscription.
  if (all_.size() >= prune_at_) Prune();
  all_.emplace(wanted.key,
               Held{wanted, std::move(subscription), std::move(decided)});
}

ShardClaims::All::iterator ShardClaims::Find(const ClaimKey& key,
                                             uint64_t subscription) {
  const auto [begin, end] = all_.equal_range(key);
  const auto found = std::find_if(begin, end, [subscription](const auto& one) {
    return one.second.wanted.subscription == subscription;
  });
  return found == end ? all_.end() : found;
}

bool ShardClaims::IsOpen(const ClaimKey& key, uint64_t subscription) const {
  absl::MutexLock lock(&mu_);
  const auto [begin, end] = all_.equal_range(key);
  return std::any_of(begin, end, [subscription](const auto& one) {
    return one.second.wanted.subscription == subscription &&
           one.second.decided.has_value();
  });
}

void ShardClaims::GiveUp(const ClaimKey& key, uint64_t subscription,
                         absl::Status why) {
  Jobs jobs;
  {
    absl::MutexLock lock(&mu_);
    const auto found = Find(key, subscription);
    if (found == all_.end() || !found->second.decided.has_value()) return;
    jobs.push_back(EndOf(std::move(found->second), std::move(why)));
    all_.erase(found);
  }
  Schedule(std::move(jobs));
}

size_t ShardClaims::count() const {
  absl::MutexLock lock(&mu_);
  return all_.size();
}

void ShardClaims::OnDecidedElsewhere(const ClaimKey& key, uint64_t subscription,
                                     int64_t refused_for_ms) {
  Jobs jobs;
  {
    absl::MutexLock lock(&mu_);
    OnClaim(key, subscription, refused_for_ms, &jobs);
  }
  Schedule(std::move(jobs));
}

std::vector<std::pair<uint32_t, uint64_t>> ShardClaims::GrantedOf(
    ShardKey shard) const {
  std::vector<std::pair<uint32_t, uint64_t>> granted;
  absl::MutexLock lock(&mu_);
  for (auto at = granted_.lower_bound({shard, 0});
       at != granted_.end() && at->first.shard == shard; ++at)
    granted.emplace_back(at->first.consumer, at->second.subscription);
  return granted;
}

void ShardClaims::NoteGranted(const ClaimKey& key, uint64_t subscription,
                              int64_t stamp_ms) {
  granted_[key] = {subscription, stamp_ms};
  if (granted_.size() < forget_at_) return;
  const int64_t since_ms =
      stamp_ms - absl::ToInt64Milliseconds(2 * kSubscriptionLife);
  std::erase_if(granted_, [since_ms](const auto& claim) {
    return claim.second.stamp_ms < since_ms;
  });
  forget_at_ = std::max<size_t>(64, 2 * granted_.size());
}

void ShardClaims::OnApplied(const CommittedEntry& /*entry*/,
                            const ApplyResult& result) {
  if (result.command == nullptr || !result.status.ok()) return;
  if (!result.command->has_claim_shards() && count() == 0) return;
  Jobs jobs;
  {
    absl::MutexLock lock(&mu_);
    OnCommand(*result.command, result, &jobs);
  }
  Schedule(std::move(jobs));
}

void ShardClaims::OnCommand(const v1::Command& command,
                            const ApplyResult& result, Jobs* jobs) {
  const auto deregistered = [](const Held& held) {
    return Deregistered(held.wanted.what);
  };
  if (command.has_claim_shards()) {
    const v1::ClaimShardsCommand& claims = command.claim_shards();
    v1::ClaimShardsReply reply;
    // An entry the state had applied before the start has no reply.
    if (!reply.ParseFromString(result.reply) ||
        reply.refused_for_ms_size() != claims.claims_size()) {
      return;
    }
    for (int i = 0; i < claims.claims_size(); ++i) {
      const v1::ShardClaim& claim = claims.claims(i);
      if (reply.refused_for_ms(i) == 0)
        NoteGranted(KeyOf(claim), claim.subscription(), result.stamp_ms);
      OnClaim(KeyOf(claim), claim.subscription(), reply.refused_for_ms(i),
              jobs);
    }
  } else if (command.has_deregister_consumer()) {
    const StreamId stream(command.deregister_consumer().stream_id());
    const uint32_t consumer = command.deregister_consumer().consumer();
    End(
        [&](const Held& held) {
          return held.wanted.key.shard.stream == stream &&
                 held.wanted.key.consumer == consumer;
        },
        deregistered, jobs);
  } else if (command.has_delete_stream()) {
    v1::DeleteStreamReply reply;
    if (!reply.ParseFromString(result.reply)) return;
    const StreamId stream(reply.stream_id());
    End(
        [&](const Held& held) {
          return held.wanted.key.shard.stream == stream;
        },
        deregistered, jobs);
  }
}

void ShardClaims::OnClaim(const ClaimKey& key, uint64_t subscription,
                          int64_t refused_for_ms, Jobs* jobs) {
  if (refused_for_ms > 0) {
    const auto refused = Find(key, subscription);
    if (refused == all_.end() || !refused->second.decided.has_value()) return;
    const std::string what = refused->second.wanted.what;
    jobs->push_back(
        EndOf(std::move(refused->second), HeldByAnother(what, refused_for_ms)));
    all_.erase(refused);
    return;
  }
  auto held = all_.lower_bound(key);
  while (held != all_.end() && held->first == key) {
    Held& one = held->second;
    if (one.wanted.subscription == subscription) {
      if (one.decided.has_value()) {
        jobs->push_back([decided = *std::move(one.decided)]() mutable {
          decided(absl::OkStatus());
        });
        one.decided.reset();
      }
      ++held;
    } else if (!one.decided.has_value()) {
      const std::string what = one.wanted.what;
      jobs->push_back(EndOf(std::move(one), TakenOver(what)));
      held = all_.erase(held);
    } else {
      ++held;  // Its own entry decides.
    }
  }
}

void ShardClaims::OnStateReplaced(GroupId group) {
  // Entries were skipped here: claims, or deregistrations in the meta group.
  Jobs jobs;
  {
    absl::MutexLock lock(&mu_);
    End(
        [group](const Held& held) {
          return group == kMetaGroup || held.wanted.group == group;
        },
        [](const Held&) { return Replaced(); }, &jobs);
  }
  Schedule(std::move(jobs));
}

void ShardClaims::End(absl::FunctionRef<bool(const Held&)> is_over,
                      absl::FunctionRef<absl::Status(const Held&)> why,
                      Jobs* jobs) {
  for (auto held = all_.begin(); held != all_.end();) {
    if (!is_over(held->second)) {
      ++held;
      continue;
    }
    absl::Status status = why(held->second);
    jobs->push_back(EndOf(std::move(held->second), std::move(status)));
    held = all_.erase(held);
  }
}

WorkPool::Job ShardClaims::EndOf(Held held, absl::Status why) {
  return [held = std::move(held), why = std::move(why)]() mutable {
    if (held.decided.has_value()) return (*held.decided)(std::move(why));
    if (const auto subscription = held.subscription.lock()) {
      subscription->Stop(std::move(why));
    }
  };
}

void ShardClaims::Prune() {
  for (auto held = all_.begin(); held != all_.end();) {
    const bool gone = !held->second.decided.has_value() &&
                      held->second.subscription.expired();
    held = gone ? all_.erase(held) : std::next(held);
  }
  prune_at_ = std::max<size_t>(64, 2 * all_.size());
}

void ShardClaims::Schedule(Jobs jobs) {
  for (WorkPool::Job& job : jobs) pool_->Schedule(std::move(job));
}

}  // namespace trireme
