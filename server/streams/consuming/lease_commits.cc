#include "server/streams/consuming/lease_commits.h"

#include <algorithm>
#include <span>

#include "absl/strings/str_cat.h"
#include "server/base/limits/limits.h"
#include "server/streams/consumers/consumer_group_operations.h"
#include "server/streams/consuming/position_text.h"
#include "storage/base/errors.h"
#include "storage/base/machine.h"
#include "storage/base/shard_id.h"

namespace trireme {
namespace {

constexpr absl::string_view kLeaseTaken =
    "the lease was lost or has expired; another worker may hold it now";

std::string NewRelayProducerId() {
  Machine& machine = Machine::Current();
  const uint64_t high = machine.RandomBits();
  return absl::StrCat("relay-", absl::Hex(high, absl::kZeroPad16),
                      absl::Hex(machine.RandomBits(), absl::kZeroPad16));
}

}  // namespace

LeaseCommits::LeaseCommits(std::shared_ptr<Membership> member)
    : member_(std::move(member)),
      numbers_{NewRelayProducerId(), {}},
      committed_at_(member_->scope->Now()) {}

void LeaseCommits::OnProgress(const v1::ConsumeProgress& progress,
                              bool is_urgent) {
  reported_number_ = progress.number();
  leaves_ |= progress.leave();
  if (is_urgent || progress.commit() || leaves_) return CommitNow();
  OnTick();
}

void LeaseCommits::OnTick() {
  const ConsumeScope& scope = *member_->scope;
  // The client's reports come at about the same interval, and may be early.
  if (reported_number_ != committed_number_ && !is_running_ &&
      scope.Now() - committed_at_ >= scope.checkpoint_interval() * 0.9)
    CommitNow();
}

void LeaseCommits::CommitNow() {
  is_due_ = true;
  if (!std::exchange(is_running_, true))
    member_->scope->Spawn(shared_from_this(), Run());
}

Task<absl::Status> LeaseCommits::Run() {
  ConsumeScope& scope = *member_->scope;
  while (std::exchange(is_due_, false) && !scope.has_ended()) {
    committed_at_ = scope.Now();
    const absl::Status committed = co_await CommitRound();
    if (!committed.ok()) co_return Membership::ErrorOfCommand(committed);
  }
  if (leaves_ && !scope.has_ended()) {
    is_leaving_ = true;
    const WorkerHandle worker = member_->worker;
    CO_RETURN_IF_ERROR(
        scope.access().CheckWorker("trireme:LeaveConsumerGroup", worker));
    const absl::Status left = co_await scope.Wait(
        scope.parts().groups->Leave(worker, scope.Context()));
    scope.End(Membership::ErrorOfCommand(left));
  }
  is_running_ = false;
  co_return absl::OkStatus();
}

Task<absl::Status> LeaseCommits::CommitRound() {
  ConsumeScope& scope = *member_->scope;
  member_->RefreshStream();
  const uint64_t number = WrittenNumber();
  const std::vector<Entry> releasable = Releasable();
  OutputRound round(&numbers_);
  CO_ASSIGN_OR_RETURN(const std::vector<Entry> entries, PlanRound(&round));
  for (std::span<const Entry> rest = entries; !rest.empty();) {
    size_t count = std::min(rest.size(), kLeasesPerCallMax);
    // A checkpoint removes the lease's plan, so its new plan must come with it.
    if (count < rest.size() && rest[count].shard == rest[count - 1].shard)
      --count;
    CO_RETURN_IF_ERROR(co_await Store(rest.first(count), &round));
    rest = rest.subspan(count);
  }
  for (std::span<const Entry> rest = releasable; !rest.empty();) {
    const size_t count = std::min(rest.size(), kLeasesPerCallMax);
    CO_RETURN_IF_ERROR(co_await Release(rest.first(count)));
    rest = rest.subspan(count);
  }
  if (number > committed_number_) {
    committed_number_ = number;
    scope.Confirm().set_committed(number);
  }
  if (round.empty() || scope.has_ended()) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(co_await round.Write(&scope));
  for (auto& [shard, lease] : member_->leases) {
    if (lease.outputs.empty()) continue;
    lease.outputs.OnRoundWritten();
    member_->NoteProcessed(shard, lease);
  }
  is_due_ = true;
  co_return absl::OkStatus();
}

uint64_t LeaseCommits::WrittenNumber() const {
  uint64_t number = reported_number_;
  for (const auto& [shard, lease] : member_->leases) {
    if (!lease.outputs.empty())
      number = std::min(number, lease.outputs.oldest_progress_number() - 1);
  }
  return number;
}

absl::StatusOr<std::vector<LeaseCommits::Entry>> LeaseCommits::PlanRound(
    OutputRound* round) {
  auto& leases = member_->leases;
  std::vector<Entry> entries;
  auto next = leases.lower_bound(next_shard_);
  for (size_t i = 0; i < leases.size(); ++i, ++next) {
    if (next == leases.end()) next = leases.begin();
    auto& [index, lease] = *next;
    // The next heartbeat removes the lease of a shard that has expired.
    const Shard* const shard = member_->stream->FindShard(index);
    if (shard == nullptr) continue;
    bool has_new_plan = false;
    if (!lease.outputs.empty()) {
      ASSIGN_OR_RETURN(has_new_plan,
                       lease.outputs.Plan(*shard, *member_->scope, round));
    }
    if (has_new_plan) next_shard_ = ShardIndex(index.value() + 1);
    AddEntries(*shard, lease, has_new_plan, &entries);
  }
  return entries;
}

void LeaseCommits::AddEntries(const Shard& shard, MemberLease& lease,
                              bool has_new_plan,
                              std::vector<Entry>* entries) const {
  const LeasePosition written = lease.outputs.Written(lease.processed);
  const LeasePosition position = member_->scope->open().manual_checkpoints()
                                     ? std::min(written, lease.manual, IsBefore)
                                     : written;
  const bool advances = position.kind >= LeasePositionKind::kSequenceNumber &&
                        IsBefore(lease.stored, position);
  if (advances) {
    entries->push_back({shard.index, lease.counter, position, std::nullopt});
    lease.is_ending |= position.at_end();
  }
  if (!advances && !has_new_plan) return;
  if (auto plan = lease.outputs.PlanAfter(
          std::max(position, lease.stored, IsBefore), written)) {
    entries->push_back(
        {shard.index, lease.counter, plan->through, std::move(plan->state)});
  }
}

Task<absl::Status> LeaseCommits::Store(std::span<const Entry> entries,
                                       OutputRound* round) {
  ConsumeScope& scope = *member_->scope;
  const WorkerHandle worker = member_->worker;
  CO_RETURN_IF_ERROR(scope.access().CheckWorker("trireme:Checkpoint", worker));
  std::deque<std::string> texts;
  std::vector<ShardCheckpoint> checkpoints;
  for (const Entry& entry : entries) {
    const Shard* const shard = member_->stream->FindShard(entry.shard);
    if (shard == nullptr)
      co_return absl::UnavailableError("a shard has expired");
    ShardCheckpoint& checkpoint = checkpoints.emplace_back();
    checkpoint.lease.shard_id =
        texts.emplace_back(ShardIdToString(entry.shard));
    checkpoint.lease.counter = entry.counter;
    checkpoint.position = {
        entry.position.at_end(),
        texts.emplace_back(SequenceNumberAt(entry.position, *shard)),
        entry.position.sub_sequence};
    checkpoint.pending = entry.plan.has_value();
    if (entry.plan.has_value()) checkpoint.pending_state = *entry.plan;
  }
  CO_ASSIGN_OR_RETURN(const ConsumerGroupOperations::Results results,
                      co_await scope.Wait(scope.parts().groups->Checkpoint(
                          worker, std::move(checkpoints), scope.Context())));
  for (size_t i = 0; i < entries.size(); ++i)
    CO_RETURN_IF_ERROR(OnStored(entries[i], results[i], round));
  co_return absl::OkStatus();
}

absl::Status LeaseCommits::OnStored(const Entry& entry,
                                    const absl::Status& result,
                                    OutputRound* round) {
  const ErrorReason reason = ReasonOf(result);
  MemberLease* const lease = member_->Find(entry.shard, entry.counter);
  if (reason == ErrorReason::kLeaseLost) {
    round->Remove(entry.shard);
    if (lease != nullptr) member_->Remove(entry.shard, kLeaseTaken);
    return absl::OkStatus();
  }
  // The client may have stored a later one with Checkpoint.
  const bool is_overtaken =
      reason == ErrorReason::kInvalidArgument && !entry.position.at_end();
  if (!result.ok() && !is_overtaken) return result;
  if (lease == nullptr || entry.plan.has_value()) return absl::OkStatus();
  lease->stored = entry.position;
  if (entry.position.at_end()) member_->Remove(entry.shard, "");
  return absl::OkStatus();
}

std::vector<LeaseCommits::Entry> LeaseCommits::Releasable() const {
  std::vector<Entry> entries;
  for (const auto& [shard, lease] : member_->leases) {
    if (lease.is_released && lease.outputs.empty())
      entries.push_back({shard, lease.counter, {}, std::nullopt});
  }
  return entries;
}

Task<absl::Status> LeaseCommits::Release(std::span<const Entry> entries) {
  ConsumeScope& scope = *member_->scope;
  std::deque<std::string> texts;
  std::vector<LeaseRef> leases;
  std::vector<ShardIndex> shards;
  for (const Entry& entry : entries) {
    MemberLease* const lease = member_->Find(entry.shard, entry.counter);
    if (lease == nullptr) continue;
    lease->is_ending = true;
    shards.push_back(entry.shard);
    leases.push_back({texts.emplace_back(ShardIdToString(entry.shard)),
                      entry.counter, std::nullopt});
  }
  if (leases.empty()) co_return absl::OkStatus();
  const WorkerHandle worker = member_->worker;
  CO_RETURN_IF_ERROR(
      scope.access().CheckWorker("trireme:ReleaseLeases", worker));
  CO_ASSIGN_OR_RETURN(const ConsumerGroupOperations::Results results,
                      co_await scope.Wait(scope.parts().groups->Release(
                          worker, std::move(leases), scope.Context())));
  for (size_t i = 0; i < shards.size(); ++i)
    member_->Remove(shards[i], results[i].ok() ? "" : kLeaseTaken);
  co_return absl::OkStatus();
}

}  // namespace trireme
