#include "server/streams/consuming/group_member.h"

#include <algorithm>
#include <deque>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "server/streams/consumers/consumer_group_operations.h"
#include "server/streams/consuming/position_text.h"
#include "server/streams/consuming/worker_join.h"
#include "storage/base/errors.h"
#include "storage/base/shard_id.h"

namespace trireme {
namespace {

constexpr int kHeartbeatsPerLease = 5;
constexpr absl::Duration kHeartbeatPeriodMax = absl::Seconds(2);
constexpr absl::Duration kHeartbeatTimeoutMin = absl::Seconds(1);
constexpr absl::Duration kHurryAfterJoin = absl::Seconds(2);
constexpr absl::string_view kLeaseIsGone =
    "this worker no longer holds the lease";

void AddWorker(const Membership& member, v1::ConsumeOpened* opened) {
  v1::WorkerHandle& handle = *opened->mutable_state()->mutable_worker();
  handle.set_stream_number(member.worker.group.stream.value());
  handle.set_group_number(member.worker.group.number);
  handle.set_worker_number(member.worker.worker);
  handle.set_worker_id(member.scope->open().worker_id());
  v1::StartingPosition& start =
      *opened->mutable_settings()->mutable_starting_position();
  const LeasePosition& from = member.settings.from;
  start.set_type(from.kind == LeasePositionKind::kLatest ? v1::LATEST
                                                         : v1::TRIM_HORIZON);
  if (from.kind != LeasePositionKind::kAtTimestamp) return;
  start.set_type(v1::AT_TIMESTAMP);
  SetTime(absl::FromUnixMillis(from.timestamp_ms), start.mutable_timestamp());
}

// The client's clock may have any value.
int64_t LaterMs(int64_t clock_ms, int64_t delay_ms) {
  return std::min(clock_ms, INT64_MAX - delay_ms) + delay_ms;
}

bool HasUnread(const LeasePosition& checkpoint, Counter tip) {
  if (checkpoint.kind != LeasePositionKind::kSequenceNumber)
    return tip > std::max(checkpoint.counter, kFirstPosition);
  return checkpoint.counter + 1 < tip ||
         (checkpoint.counter + 1 == tip && !CoversWholeRecord(checkpoint));
}

// One heartbeat may have been in flight when a worker died.
bool IsAlive(WorkerNumber number, const ConsumerGroup& group,
             const std::map<WorkerNumber, uint64_t>& earlier) {
  const auto worker = group.workers.find(number);
  if (worker == group.workers.end() || worker->second.draining) return false;
  const auto before = earlier.find(number);
  return worker->second.heartbeats >=
         (before == earlier.end() ? 0 : before->second) + 2;
}

}  // namespace

GroupMember::GroupMember(std::shared_ptr<ConsumeScope> scope,
                         std::shared_ptr<BatchFeeds> feeds)
    : member_(std::make_shared<Membership>(std::move(scope), std::move(feeds))),
      scope_(*member_->scope),
      commits_(std::make_shared<LeaseCommits>(member_)),
      stalls_(&scope_) {}

Task<absl::Status> GroupMember::Open(int64_t clock_ms) {
  clock_ms_ = clock_ms;
  for (const v1::ShardProgress& held : scope_.open().shards()) {
    CO_ASSIGN_OR_RETURN(const ShardIndex shard, ParseShardId(held.shard_id()));
    resumed_[shard] = &held;
  }
  CO_RETURN_IF_ERROR(co_await FindOrJoin(member_.get()));
  if (scope_.has_ended()) co_return absl::OkStatus();
  stalls_.Resume(StoredStall(*member_));
  AddWorker(*member_, &scope_.TellOpened(member_->settings));
  member_->hurries_until = scope_.Now() + kHurryAfterJoin;
  co_return co_await SendHeartbeat(/*is_first=*/true);
}

// --- the client's reports ---

absl::Status GroupMember::OnProgress(const ConsumeRequestPtr& request) {
  const v1::ConsumeProgress& progress = request->progress();
  clock_ms_ = request->clock_ms();
  heard_at_ = scope_.Now();
  member_->RefreshStream();
  bool is_urgent = false;
  for (const v1::ShardProgress& report : progress.shards())
    RETURN_IF_ERROR(OnReport(report, request, &is_urgent));
  const bool begins_draining = progress.draining() && !is_draining_;
  is_draining_ |= progress.draining() || progress.leave();
  if (is_draining_) member_->feeds->CloseAll();
  commits_->OnProgress(progress, is_urgent);
  if (!progress.leave()) MaybeSendHeartbeat(begins_draining);
  return absl::OkStatus();
}

absl::Status GroupMember::OnReport(const v1::ShardProgress& report,
                                   const ConsumeRequestPtr& request,
                                   bool* is_urgent) {
  ASSIGN_OR_RETURN(const ShardIndex index, ParseShardId(report.shard_id()));
  const Stream& stream = *member_->stream;
  const Shard* const shard = stream.FindShard(index);
  if (shard == nullptr) return absl::OkStatus();
  // A program can still be stuck in a shard that it has lost.
  stalls_.OnReport(index,
                   report.has_stalled_ms()
                       ? std::optional(absl::Milliseconds(report.stalled_ms()))
                       : std::nullopt);
  MemberLease* const lease = member_->Find(index, report.lease_counter());
  if (lease == nullptr || lease->is_released) return absl::OkStatus();
  const Account& account = scope_.account();
  ASSIGN_OR_RETURN(
      const LeasePosition position,
      ParsePositionText(report.position(), stream, *shard, account));
  ASSIGN_OR_RETURN(
      const LeasePosition manual,
      ParsePositionText(report.checkpoint(), stream, *shard, account));
  // A report without a checkpoint does not withdraw the previous one.
  lease->manual = std::max(lease->manual, manual, IsBefore);
  if (std::exchange(lease->awaits_start, false)) {
    if (!report.position().empty()) lease->processed = position;
    if (!lease->is_revoked)
      member_->feeds->Open(member_->stream, *shard, lease->processed,
                           lease->skips);
  }
  if (!report.outputs().empty()) {
    RETURN_IF_ERROR(
        lease->outputs.Add({&report, request, request->progress().number(),
                            lease->processed, position},
                           stream, *shard, scope_));
  }
  lease->processed = std::max(lease->processed, position, IsBefore);
  NoteAdvance(*lease);
  member_->NoteProcessed(index, *lease);
  lease->is_released = report.release();
  if (lease->is_released) member_->feeds->Close(index);
  const bool ends = scope_.open().manual_checkpoints() ? lease->manual.at_end()
                                                       : position.at_end();
  *is_urgent |= ends || report.release() || !report.outputs().empty();
  return absl::OkStatus();
}

void GroupMember::NoteAdvance(MemberLease& lease) {
  const LeasePosition& written = lease.outputs.Written(lease.processed);
  if (IsBefore(std::exchange(lease.advanced, written), written))
    stalls_.OnAdvance();
}

StallWatch::Stalls GroupMember::CheckStalls() {
  std::optional<ShardIndex> held = member_->feeds->OldestHeld();
  for (auto& [shard, lease] : member_->leases) {
    NoteAdvance(lease);
    // An earlier call may have brought their inputs.
    if (!held.has_value() && !lease.outputs.empty()) held = shard;
  }
  return stalls_.Check(held);
}

// --- heartbeats ---

bool GroupMember::OnTick() {
  commits_->OnTick();
  if (!is_in_heartbeat_) MaybeSendHeartbeat(HaveLeasesChanged());
  return scope_.Now() < member_->hurries_until;
}

bool GroupMember::HaveLeasesChanged() const {
  LeaseMarks marks;
  const WorkerHandle& worker = member_->worker;
  scope_.parts().leases->Read([&](const ConsumerGroups& groups) {
    const auto group = groups.find(worker.group);
    if (group == groups.end()) return;
    for (const auto& [shard, lease] : group->second.leases) {
      if (lease.owner == worker.worker)
        marks.emplace_back(shard, lease.counter, lease.next_owner != 0);
    }
  });
  return marks != marks_;
}

void GroupMember::MaybeSendHeartbeat(bool has_news) {
  const absl::Duration now = scope_.Now();
  const absl::Duration period = std::min(
      kHeartbeatPeriodMax,
      absl::Milliseconds(member_->settings.lease_ms) / kHeartbeatsPerLease);
  // The client's reports come at about the same period, and may be early.
  const bool is_due =
      heard_at_ > heartbeat_at_ && now - heartbeat_at_ >= period * 0.9;
  const bool is_present = now - heard_at_ <= scope_.progress_interval() * 1.5;
  if (is_in_heartbeat_ || !is_present || !(is_due || has_news)) return;
  scope_.Spawn(shared_from_this(), SendHeartbeat(/*is_first=*/false));
}

Task<absl::Status> GroupMember::SendHeartbeat(bool is_first) {
  CO_RETURN_IF_ERROR(Membership::ErrorOfCommand(
      scope_.access().CheckWorker("trireme:Heartbeat", member_->worker)));
  is_in_heartbeat_ = true;
  heartbeat_at_ = scope_.Now();
  const int64_t clock_ms = clock_ms_;
  const absl::Duration duration =
      absl::Milliseconds(member_->settings.lease_ms);
  const StallWatch::Stalls stalls = CheckStalls();
  // The cluster would otherwise give a released lease straight back.
  if (!stalls.timed_out.empty()) declines_until_ = heartbeat_at_ + 2 * duration;

  HeartbeatRequest request{member_->worker, scope_.open().worker_id()};
  request.draining = is_draining_ || heartbeat_at_ < declines_until_;
  request.user = scope_.access().user();
  request.begins_call = is_first;
  request.stall = stalls.longest;
  std::deque<std::string> shard_ids;
  for (auto& [shard, lease] : member_->leases) {
    request.leases.push_back(
        {shard_ids.emplace_back(ShardIdToString(shard)), lease.counter,
         lease.load.Take(heartbeat_at_, member_->feeds->Holds(shard))});
  }
  const absl::Duration timeout =
      std::clamp(duration / 3, kHeartbeatTimeoutMin, kConsumeStepTimeout);
  const absl::StatusOr<WorkerLeases> answer =
      co_await scope_.Wait(scope_.parts().groups->Heartbeat(
          std::move(request), scope_.Context(timeout)));
  is_in_heartbeat_ = false;
  // It may have left the group meanwhile.
  if (commits_->is_leaving()) co_return absl::OkStatus();
  if (!answer.ok()) co_return ErrorOfHeartbeat(*member_, answer.status());
  if (scope_.has_ended()) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(Apply(*answer, clock_ms));
  Evict(stalls.timed_out);
  co_return absl::OkStatus();
}

absl::Status GroupMember::Apply(const WorkerLeases& answer, int64_t clock_ms) {
  member_->RefreshStream();
  marks_.clear();
  std::map<ShardIndex, uint64_t> counters;
  for (const FoundLease& found : answer.leases) {
    const Lease& lease = *found.lease;
    marks_.emplace_back(found.shard->index, lease.counter,
                        lease.next_owner != 0);
    if (member_->stream->FindShard(found.shard->index) != nullptr)
      counters[found.shard->index] = lease.counter;
  }
  std::vector<ShardIndex> lost;
  for (const auto& [shard, lease] : member_->leases) {
    if (!lease.is_ending && counters[shard] != lease.counter)
      lost.push_back(shard);
  }
  for (const ShardIndex shard : lost) member_->Remove(shard, kLeaseIsGone);
  std::erase_if(resumed_, [&](const auto& entry) {
    const v1::ShardProgress& held = *entry.second;
    if (counters.contains(entry.first) &&
        counters[entry.first] == held.lease_counter())
      return false;
    scope_.TellLost(held.shard_id(), kLeaseIsGone);
    return true;
  });
  for (size_t i = 0; i < answer.leases.size(); ++i) {
    const Shard* const shard =
        member_->stream->FindShard(answer.leases[i].shard->index);
    const Lease& granted = *answer.leases[i].lease;
    if (shard == nullptr) continue;
    if (!answer.named[i]) RETURN_IF_ERROR(AddLease(*shard, granted));
    MemberLease* const lease = member_->Find(shard->index, granted.counter);
    if (lease == nullptr || granted.next_owner == 0 ||
        std::exchange(lease->is_revoked, true) || lease->is_reported_lost)
      continue;
    member_->feeds->Close(shard->index);
    v1::ShardRevoked& revoked = *scope_.Tell().mutable_revoked();
    revoked.set_shard_id(ShardIdToString(shard->index));
    revoked.set_deadline_ms(HandOffDeadline(clock_ms));
  }
  resumed_.clear();
  confirmed_clock_ms_ = clock_ms;
  scope_.Confirm().set_valid_until_ms(
      LaterMs(clock_ms, member_->settings.lease_ms));
  return absl::OkStatus();
}

// The cluster moves the lease by force one lease duration after the hand-off's
// timeout. The hand-off began after this call's previous heartbeat, but a new
// call cannot tell how long ago that was.
int64_t GroupMember::HandOffDeadline(int64_t clock_ms) const {
  if (!confirmed_clock_ms_.has_value()) return clock_ms;
  const ConsumerGroupSettings& settings = member_->settings;
  return LaterMs(
      std::min(clock_ms, LaterMs(*confirmed_clock_ms_, settings.lease_ms)),
      settings.hand_off_ms);
}

absl::Status GroupMember::AddLease(const Shard& shard, const Lease& granted) {
  if (is_draining_) return absl::OkStatus();
  // An earlier lease of the shard is still ending. The next tick tries again.
  if (member_->leases.contains(shard.index)) {
    marks_.clear();
    return absl::OkStatus();
  }
  const Stream& stream = *member_->stream;
  MemberLease added{.counter = granted.counter,
                    .load = LeaseLoad(scope_.Now()),
                    .stored = granted.checkpoint,
                    .processed = granted.checkpoint,
                    .advanced = granted.checkpoint,
                    .skips = granted.skips};
  MemberLease& lease =
      member_->leases.emplace(shard.index, std::move(added)).first->second;
  const std::optional<v1::RelayPlan> plan =
      granted.pending.has_value() ? ParseRelayPlan(granted.pending->state)
                                  : std::nullopt;
  if (plan.has_value()) RETURN_IF_ERROR(lease.outputs.Inherit(*plan));
  const bool chooses = scope_.open().chooses_positions();
  LeasePosition start = granted.checkpoint;
  if (const auto held = resumed_.find(shard.index); held != resumed_.end()) {
    if (!held->second->position().empty()) {
      ASSIGN_OR_RETURN(
          start, ParsePositionText(held->second->position(), stream, shard,
                                   scope_.account()));
    }
    // A call ends after a few seconds if its outputs cannot be written.
    if (plan.has_value() && !plan->outputs().empty()) {
      stalls_.ResumeOutputs(
          scope_.parts().clock->WallNow() -
          absl::FromUnixMillis(plan->outputs().rbegin()->planned_ms()));
    }
    // The client may be before the checkpoint, and its outputs count there too.
    if (chooses) lease.processed = {};
    if (held->second->release()) return absl::OkStatus();
  } else {
    v1::ShardAssigned& assigned =
        scope_.TellAssigned(stream, shard, lease.counter, start);
    if (granted.pending.has_value() && !plan.has_value()) {
      assigned.set_pending_position(
          PositionText(granted.pending->position, shard));
      assigned.set_pending_state(granted.pending->state);
    }
    lease.awaits_start = chooses;
    if (chooses) return absl::OkStatus();
  }
  member_->feeds->Open(member_->stream, shard, start, lease.skips);
  return absl::OkStatus();
}

void GroupMember::Evict(const std::vector<ShardIndex>& shards) {
  const absl::Duration now = scope_.Now();
  for (const ShardIndex shard : shards) {
    const auto found = member_->leases.find(shard);
    if (found == member_->leases.end() || found->second.is_released ||
        found->second.is_reported_lost)
      continue;
    // The program may wake up before the message arrives, if it ever does. So
    // the lease stays until every earlier confirmation has lapsed.
    found->second.releases_at =
        now + absl::Milliseconds(member_->settings.lease_ms);
    member_->ReportLost(
        shard, absl::StrCat("no record has been processed for ",
                            absl::FormatDuration(stalls_.timeout()),
                            "; releasing the shard to another worker"));
  }
  bool releases = false;
  for (auto& [shard, lease] : member_->leases) {
    if (now >= lease.releases_at)
      releases |= !std::exchange(lease.is_released, true);
  }
  if (releases) commits_->CommitNow();
}

// --- catching up ---

bool GroupMember::HasReached(ReadGoal& goal) {
  for (const auto& [shard, lease] : member_->leases) {
    const auto tip = goal.tips.find(shard);
    if (tip == goal.tips.end()) continue;
    // The children of a finished shard get leases only once its end is stored.
    if (lease.processed.at_end() ||
        !member_->feeds->HasProcessed(shard, tip->second))
      return false;
  }
  const WorkerNumber self = member_->worker.worker;
  bool has_reached = false;
  scope_.parts().leases->Read([&](const ConsumerGroups& groups) {
    const auto found = groups.find(member_->worker.group);
    if (found == groups.end()) return;
    const ConsumerGroup& group = found->second;
    if (!goal.heartbeats.has_value()) {
      goal.heartbeats.emplace();
      for (const auto& [number, worker] : group.workers)
        (*goal.heartbeats)[number] = worker.heartbeats;
    }
    // A shard without a lease waits for a parent, which has one.
    has_reached = std::ranges::all_of(group.leases, [&](const auto& entry) {
      const auto& [shard, lease] = entry;
      const auto tip = goal.tips.find(shard);
      if (tip == goal.tips.end() || lease.checkpoint.at_end()) return true;
      if (lease.owner == self) return member_->leases.contains(shard);
      // A program's own position may be before the checkpoint.
      return (!scope_.open().chooses_positions() &&
              !HasUnread(lease.checkpoint, tip->second)) ||
             (lease.next_owner != self &&
              IsAlive(lease.owner, group, *goal.heartbeats));
    });
  });
  return has_reached;
}

}  // namespace trireme
