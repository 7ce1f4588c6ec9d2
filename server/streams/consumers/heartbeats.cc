#include "server/streams/consumers/heartbeats.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "server/base/api/replica_tasks.h"
#include "storage/base/errors.h"
#include "storage/base/shard_id.h"
#include "storage/consumer_groups/consumer_group_commands.h"
#include "storage/consumer_groups/consumer_group_rows.h"
#include "storage/consumer_groups/lease_lineage.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

constexpr absl::Duration kGatherFor = absl::Milliseconds(50);
// In one command; the next begin another.
constexpr size_t kHeartbeatsMax = 1'000;
constexpr size_t kLoadsMax = 50'000;
// In one answer; what a worker is not told now it is told with the next.
constexpr size_t kAnswerBytesMax = 8u << 20;

// As the worker is to be told: of what it knows it has, only that it has it.
FoundLease Tell(const Stream& stream, const Shard& shard, const Lease& lease,
                bool is_named, const ExpiryTime& now) {
  FoundLease found{&shard, Lease{}};
  found.lease->owner = lease.owner;
  found.lease->counter = lease.counter;
  found.lease->next_owner = lease.next_owner;
  if (is_named) return found;
  found.lease->checkpoint =
      CheckpointToResume(stream, shard, lease.checkpoint, now);
  found.lease->pending = lease.pending;
  found.lease->skips = lease.skips;
  return found;
}

bool LacksUser(const ConsumerGroups& groups, const WorkerHandle& handle) {
  const auto group = groups.find(handle.group);
  return group != groups.end() && group->second.LacksUser(handle.worker);
}

}  // namespace

Task<absl::StatusOr<WorkerLeases>> Heartbeats::Send(
    const HeartbeatRequest& request, RequestContext context) {
  Waiting heartbeat;
  heartbeat.worker = request.worker;
  heartbeat.worker_id = std::string(request.worker_id);
  heartbeat.draining = request.draining;
  heartbeat.begins_call = request.begins_call;
  heartbeat.stall = request.stall;
  if (request.user.has_value()) {
    leases_->Read([&](const ConsumerGroups& groups) {
      if (LacksUser(groups, request.worker)) heartbeat.user = request.user;
    });
  }
  for (const LeaseRef& lease : request.leases) {
    CO_ASSIGN_OR_RETURN(const ShardIndex shard, ParseShardId(lease.shard_id));
    heartbeat.named[shard] = lease.counter;
    if (lease.bytes_per_second.has_value()) {
      heartbeat.bytes_per_second[shard] = *lease.bytes_per_second;
    }
  }
  const auto begin = [&](Resume<absl::StatusOr<WorkerLeases>> resume) {
    heartbeat.resume = std::move(resume);
    Enqueue(std::move(heartbeat), clock_->MonotonicNow() + context.TimeLeft());
  };
  co_return co_await Suspend<absl::StatusOr<WorkerLeases>>(begin);
}

void Heartbeats::Enqueue(Waiting heartbeat, absl::Duration deadline) {
  bool is_first = false;
  Batch full;
  {
    absl::MutexLock lock(&mu_);
    is_first = waiting_.heartbeats.empty();
    waiting_.loads += heartbeat.bytes_per_second.size();
    waiting_.heartbeats.push_back(std::move(heartbeat));
    waiting_.deadline = std::max(waiting_.deadline, deadline);
    if (waiting_.heartbeats.size() >= kHeartbeatsMax ||
        waiting_.loads >= kLoadsMax) {
      full = std::exchange(waiting_, {});
    }
  }
  if (!full.heartbeats.empty()) return Start(Propose(std::move(full)));
  if (is_first) Start(ProposeAfterGathering());
}

Task<> Heartbeats::ProposeAfterGathering() {
  co_await timers_->Sleep(kGatherFor);
  Batch batch;
  {
    absl::MutexLock lock(&mu_);
    batch = std::exchange(waiting_, {});
  }
  // None when they filled a command before.
  if (!batch.heartbeats.empty()) co_await Propose(std::move(batch));
}

Task<> Heartbeats::Propose(Batch batch) {
  const absl::Status status = co_await Commit(&batch);
  if (status.ok()) co_return Answer(&batch);
  for (Waiting& waiting : batch.heartbeats) waiting.resume(status);
}

Task<absl::Status> Heartbeats::Commit(Batch* batch) {
  const RequestContext context(clock_,
                               batch->deadline - clock_->MonotonicNow());
  const ProposalOutcome outcome = co_await ProposeCommand(
      replicas_, kMetaGroup, CommandOf(*batch), context);
  CO_RETURN_IF_ERROR(outcome.status);
  v1::HeartbeatsReply reply;
  std::vector<Waiting>& all = batch->heartbeats;
  if (!reply.ParseFromString(outcome.reply) ||
      reply.known_size() != static_cast<int>(all.size())) {
    co_return absl::DataLossError(
        "the meta group returned a malformed reply to heartbeats");
  }
  for (size_t i = 0; i < all.size(); ++i) {
    all[i].known = reply.known(static_cast<int>(i));
  }
  co_return co_await router_->Refresh(context);
}

v1::Command Heartbeats::CommandOf(const Batch& batch) {
  v1::Command command;
  v1::HeartbeatsCommand& heartbeats =
      *command.mutable_consumer_groups()->mutable_heartbeats();
  for (const Waiting& waiting : batch.heartbeats) {
    v1::Heartbeat& heartbeat = *heartbeats.add_heartbeats();
    *heartbeat.mutable_group() = RefTo(waiting.worker.group);
    heartbeat.set_worker(waiting.worker.worker);
    heartbeat.set_draining(waiting.draining);
    heartbeat.set_call(waiting.worker.call);
    heartbeat.set_begins_call(waiting.begins_call);
    heartbeat.set_stalled_ms(waiting.stall.stalled_ms);
    heartbeat.set_stalled_shard(waiting.stall.shard.value());
    if (waiting.user.has_value())
      EncodeUser(*waiting.user, heartbeat.mutable_user());
    for (const auto& [shard, bytes] : waiting.bytes_per_second) {
      v1::LeaseLoad& load = *heartbeat.add_loads();
      load.set_shard(shard.value());
      load.set_bytes_per_second(bytes);
    }
  }
  return command;
}

void Heartbeats::Answer(Batch* batch) {
  std::vector<Waiting>& all = batch->heartbeats;
  std::vector<WorkerLeases> answers(all.size());
  std::vector<absl::Status> errors(all.size());
  using Workers = absl::flat_hash_map<WorkerNumber, std::vector<size_t>>;
  std::map<ConsumerGroupId, Workers> by_group;
  for (size_t i = 0; i < all.size(); ++i) {
    const WorkerHandle& worker = all[i].worker;
    answers[i].stream = router_->catalog().Find(worker.group.stream);
    by_group[worker.group][worker.worker].push_back(i);
  }
  std::vector<size_t> bytes(all.size());
  const ExpiryTime now = clock_->ExpiryNow();
  leases_->Read([&](const ConsumerGroups& groups) {
    for (size_t i = 0; i < all.size(); ++i) {
      if (!all[i].known) errors[i] = WhyUnknown(groups, all[i]);
    }
    for (const auto& [id, workers] : by_group) {
      const auto group = groups.find(id);
      if (group == groups.end()) continue;
      for (const auto& [index, lease] : group->second.leases) {
        const auto owner = workers.find(lease.owner);
        if (owner == workers.end()) continue;
        for (const size_t i : owner->second) {
          WorkerLeases& answer = answers[i];
          const Shard* const shard = answer.stream == nullptr
                                         ? nullptr
                                         : answer.stream->FindShard(index);
          if (shard == nullptr) continue;  // It was forgotten just now.
          const auto named = all[i].named.find(index);
          const bool is_named =
              named != all[i].named.end() && named->second == lease.counter;
          if (!is_named && lease.pending.has_value()) {
            bytes[i] += lease.pending->state.size();
            if (bytes[i] > kAnswerBytesMax) continue;
          }
          answer.leases.push_back(
              Tell(*answer.stream, *shard, lease, is_named, now));
          answer.named.push_back(is_named);
        }
      }
    }
  });
  for (size_t i = 0; i < all.size(); ++i) {
    if (errors[i].ok()) {
      all[i].resume(std::move(answers[i]));
    } else {
      all[i].resume(std::move(errors[i]));
    }
  }
}

absl::Status Heartbeats::WhyUnknown(const ConsumerGroups& groups,
                                    const Waiting& heartbeat) {
  const auto group = groups.find(heartbeat.worker.group);
  if (group != groups.end() &&
      group->second.workers.contains(heartbeat.worker.worker))
    return CallIsSuperseded();
  const bool replaced =
      group != groups.end() &&
      std::any_of(group->second.workers.begin(), group->second.workers.end(),
                  [&heartbeat](const auto& worker) {
                    return worker.second.name == heartbeat.worker_id;
                  });
  if (replaced) {
    return MakeError(
        ErrorReason::kWorkerReplaced,
        absl::StrCat(
            "another process joined consumer group '", group->second.name,
            "' as worker '", heartbeat.worker_id,
            "' and replaced this one; give each process its own worker ID"));
  }
  return MakeError(
      ErrorReason::kWorkerExpired,
      absl::StrCat(
          "worker '", heartbeat.worker_id, "' (number ",
          heartbeat.worker.worker,
          ") is no longer in the consumer group: its heartbeats timed out, it "
          "left, or the group was deleted; it must join again"));
}

}  // namespace trireme
