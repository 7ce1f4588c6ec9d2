#include "server/streams/leader/stream_lifecycle.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "proto/common/backoff.h"
#include "server/base/api/barriers.h"
#include "server/streams/leader/stream_steps.h"
#include "storage/base/errors.h"
#include "storage/base/logging.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

constexpr absl::Duration kPeriod = absl::Milliseconds(200);
constexpr absl::Duration kForgetPeriod = absl::Minutes(1);
constexpr Backoff kRoundBackoff(absl::Milliseconds(100), absl::Seconds(5));
constexpr absl::Duration kStepTimeout = absl::Seconds(10);
constexpr absl::Duration kLookAtNodesPeriod = absl::Milliseconds(20);

// A node that takes calls and has not applied so much of the meta group; value
// 0: all have. Those that are silent count as gone.
NodeId FindBehind(const std::vector<KnownNode>& nodes, LogIndex applied) {
  for (const KnownNode& node : nodes) {
    if (node.age > kSilenceMax) continue;
    for (const GroupReport& group : node.report.groups) {
      if (group.group == kMetaGroup && !group.recovering &&
          group.applied_index < applied) {
        return node.report.node;
      }
    }
  }
  return NodeId();
}

// See ExpiryTimeOf.
template <typename Command>
void SetHorizon(const Catalog& catalog, const Clock& clock,
                const Stream& stream, Command* command) {
  if (catalog.format_level() >= kHorizonFormatLevel)
    command->set_horizon_ms(clock.ExpiryNow().HorizonMs(stream.retention));
}

void TellFailure(const Stream& stream, const absl::Status& failure) {
  // A stream that was made within this second goes in the next, as always.
  const bool is_early = ReasonOf(failure) == ErrorReason::kResourceInUse;
  Log(is_early ? LogLevel::kDebug : LogLevel::kWarning,
      absl::StrCat("stream ", stream.name, " is still ",
                   StreamStatusName(stream.status),
                   ", will retry: ", failure.message()));
}

}  // namespace

void StreamLifecycle::Start() { Tick(); }

void StreamLifecycle::Tick() {
  RunOnce();
  timers_->After(kPeriod, [this] { Tick(); });
}

void StreamLifecycle::ForgetExpiredShards() {
  const absl::Duration now = clock_->MonotonicNow();
  if (now < next_forget_) return;
  next_forget_ = now + kForgetPeriod;
  for (const StreamPtr& stream : catalog_->List("", catalog_->stream_count())) {
    std::optional<v1::Command> forget =
        ForgetExpired(*stream, clock_->ExpiryNow());
    if (!forget) continue;
    SetHorizon(*catalog_, *clock_, *stream, forget->mutable_forget_shards());
    // What does not come about is found again.
    Propose(kMetaGroup, *forget, [](const ProposalOutcome&) {});
  }
}

void StreamLifecycle::OnApplied(const CommittedEntry& entry,
                                const ApplyResult&) {
  if (entry.group != kMetaGroup) return;
  {
    absl::MutexLock lock(&mu_);
    applied_ = entry.index;
  }
  if (entry.has_payload) RunSoon();
}

void StreamLifecycle::OnStateReplaced(GroupId group) {
  if (group == kMetaGroup) RunSoon();
}

void StreamLifecycle::RunSoon() {
  {
    absl::MutexLock lock(&mu_);
    changed_ = true;
    if (soon_) return;
    soon_ = true;
  }
  // Not here: this is the applier's thread.
  timers_->After(absl::ZeroDuration(), [this] { RunOnce(); });
}

void StreamLifecycle::RunOnce() {
  const bool leads = replicas_->LeaderOf(kMetaGroup) == replicas_->self();
  std::vector<StreamPtr> due;
  {
    absl::MutexLock lock(&mu_);
    soon_ = false;
    // Whoever begins to lead looks at everything.
    if (leads && !led_) changed_ = true;
    led_ = leads;
    if (!leads) return;
    due = TakeDue();
  }
  for (StreamPtr& stream : due) Begin(std::move(stream));
  ForgetExpiredShards();
}

std::vector<StreamLifecycle::StreamPtr> StreamLifecycle::TakeDue() {
  std::vector<StreamPtr> due;
  if (!changed_ && drives_.empty()) return due;
  changed_ = false;
  const absl::Duration now = clock_->MonotonicNow();
  absl::flat_hash_map<StreamId, Drive> still;
  for (StreamPtr& stream : catalog_->List("", catalog_->stream_count())) {
    if (!IsMoving(*stream)) continue;
    Drive drive = drives_[stream->id];
    if (!drive.in_flight && drive.retry_at <= now) {
      drive.in_flight = true;
      due.push_back(stream);
    }
    still[stream->id] = drive;
  }
  // What is in flight is remembered until its replies are here.
  for (const auto& [id, drive] : drives_) {
    if (drive.in_flight) still.try_emplace(id, drive);
  }
  drives_ = std::move(still);
  return due;
}

// Its fields behind `stream` change under the driver's lock.
struct StreamLifecycle::Round {
  StreamPtr stream;
  std::vector<StreamStep> steps;
  size_t step = 0;
  size_t replies_due = 0;
  absl::Status failure;                // The first.
  std::map<GroupId, LogIndex> opened;  // Where its shards there were.
  ShardEnds ends;
  ShardSet with_producers;  // Of those that have an end.

  absl::Status TakeReply(GroupId group, const v1::Command& command,
                         const ProposalOutcome& outcome);
  absl::Status TakeEnds(const v1::SealShardsCommand& seal,
                        const v1::SealShardsReply& reply, int64_t stamp_ms);
};

absl::Status StreamLifecycle::Round::TakeReply(GroupId group,
                                               const v1::Command& command,
                                               const ProposalOutcome& outcome) {
  if (command.has_open_shards()) {
    v1::OpenShardsReply open;
    if (!open.ParseFromString(outcome.reply))
      return absl::DataLossError(
          "the response to a command that opens shards is malformed");
    opened[group] = open.index();
  } else if (command.has_seal_shards()) {
    v1::SealShardsReply seal;
    if (!seal.ParseFromString(outcome.reply) ||
        seal.end_counters_size() != command.seal_shards().shards_size())
      return absl::DataLossError(
          "the response to a command that closes shards is malformed");
    return TakeEnds(command.seal_shards(), seal, outcome.stamp_ms);
  }
  return absl::OkStatus();
}

// The groups speak of logs, the catalogue of shards.
absl::Status StreamLifecycle::Round::TakeEnds(const v1::SealShardsCommand& seal,
                                              const v1::SealShardsReply& reply,
                                              int64_t stamp_ms) {
  absl::flat_hash_map<uint32_t, int> sealed;  // The places in the reply.
  for (int i = 0; i < seal.shards_size(); ++i) sealed[seal.shards(i)] = i;
  const absl::flat_hash_set<uint32_t> known(reply.with_producers().begin(),
                                            reply.with_producers().end());
  const absl::flat_hash_set<uint32_t> empty(reply.without_records().begin(),
                                            reply.without_records().end());
  for (const Reshard& reshard : stream->reshards) {
    for (const ShardIndex parent : reshard.parents) {
      const Shard& shard = *stream->FindShard(parent);
      const Extent extent = shard.NewestExtent();
      const auto end = sealed.find(extent.log.value());
      if (end == sealed.end()) continue;
      const int place = end->second;
      v1::ShardEnd& ended = ends[parent];
      ended.set_shard(parent.value());
      ended.set_end_counter(extent.InShard(reply.end_counters(place)));
      ended.set_log(shard.moved_log.value());
      ended.set_without_records(empty.contains(extent.log.value()));
      ended.set_sealed_ms(stamp_ms);
      // A log without records, or after an interrupted catch-up, ends at the
      // start of an entry.
      if (place < reply.next_counters_size() &&
          CounterPosition(reply.next_counters(place)) != 0)
        ended.set_next_counter(extent.InShard(reply.next_counters(place)));
      if (reshard.is_move())
        ended.set_opened_index(opened[reshard.children.front().group]);
      if (known.contains(extent.log.value())) with_producers.insert(parent);
    }
  }
  return absl::OkStatus();
}

void StreamLifecycle::Begin(StreamPtr stream) {
  auto round = std::make_shared<Round>();
  round->steps = StepsOf(*stream);
  // Release 0.2 could restore a stream into a removed cell. It has no logs
  // there.
  const Cells cells = catalog_->cells();
  for (StreamStep& step : round->steps) {
    std::erase_if(step, [&cells](const auto& command) {
      return command.second.has_drop_shards() && cells.IsRemoved(command.first);
    });
  }
  std::erase_if(round->steps,
                [](const StreamStep& step) { return step.empty(); });
  round->stream = std::move(stream);
  // What the parents know is read here once they are sealed: a node that cannot
  // must not seal them.
  std::set<GroupId> groups;
  for (const Reshard& reshard : round->stream->reshards) {
    groups.insert(kMetaGroup);
    for (const ShardIndex parent : reshard.parents)
      groups.insert(round->stream->FindShard(parent)->group);
  }
  AwaitBarriers(
      groups, kStepTimeout, replicas_,
      [this, round](const absl::Status& status) {
        // After a long pause, this node might open a log whose row
        // has been dropped and removed since.
        if (status.ok() && replicas_->LeaderOf(kMetaGroup) == replicas_->self())
          return TakeStep(round);
        if (!status.ok()) TellFailure(*round->stream, status);
        EndRound(round->stream->id, false);
      });
}

// Only where all parents of a reshard are sealed: children are told once, of
// all of their parents.
ShardSet StreamLifecycle::ParentsToHandOver(const Round& round) {
  ShardSet parents;
  for (const Reshard& reshard : round.stream->reshards) {
    const bool is_sealed =
        std::all_of(reshard.parents.begin(), reshard.parents.end(),
                    [&](ShardIndex it) { return round.ends.contains(it); });
    if (!is_sealed) continue;
    for (const ShardIndex parent : reshard.parents) {
      if (round.with_producers.contains(parent)) parents.insert(parent);
    }
  }
  return parents;
}

void StreamLifecycle::TakeStep(const RoundPtr& round) {
  const StreamStep* step = nullptr;
  {
    absl::MutexLock lock(&mu_);
    if (round->step < round->steps.size()) {
      step = &round->steps[round->step];
      round->replies_due = step->size();
    }
  }
  if (step == nullptr) return HandOver(round);
  for (const auto& [group, command] : *step) {
    Propose(group, command,
            [this, round, group = group,
             command = &command](const ProposalOutcome& outcome) {
              OnReply(round, group, *command, outcome);
            });
  }
}

void StreamLifecycle::OnReply(const RoundPtr& round, GroupId group,
                              const v1::Command& command,
                              const ProposalOutcome& outcome) {
  absl::Status failure;
  {
    absl::MutexLock lock(&mu_);
    round->failure.Update(outcome.status);
    if (outcome.status.ok())
      round->failure.Update(round->TakeReply(group, command, outcome));
    if (--round->replies_due > 0) return;
    ++round->step;
    failure = round->failure;
  }
  if (failure.ok()) return TakeStep(round);
  TellFailure(*round->stream, failure);
  // Nobody can write to what is sealed until its children are shown.
  if (!round->ends.empty()) return HandOver(round);
  EndRound(round->stream->id, false);
}

// Whoever put to the sealed shards exactly once is made known to their
// children, before these are shown.
void StreamLifecycle::HandOver(const RoundPtr& round) {
  ShardSet parents;
  {
    absl::MutexLock lock(&mu_);
    parents = ParentsToHandOver(*round);
  }
  if (parents.empty()) {
    return FinishWhenAllKnow(round, clock_->MonotonicNow() + kStepTimeout);
  }
  handover_.Run(round->stream, parents,
                catalog_->format_level() >= kProducerArchiveFormatLevel,
                [this, round](const ProducerHandover::Outcome& outcome) {
                  OnHandedOver(round, outcome);
                });
}

void StreamLifecycle::OnHandedOver(const RoundPtr& round,
                                   const ProducerHandover::Outcome& outcome) {
  if (outcome.status.ok()) return Finish(round);
  TellFailure(*round->stream, outcome.status);
  bool has_ends = false;
  {
    absl::MutexLock lock(&mu_);
    round->failure.Update(outcome.status);
    for (const ShardIndex parent : outcome.untold) round->ends.erase(parent);
    has_ends = !round->ends.empty();
  }
  if (has_ends) return Finish(round);
  EndRound(round->stream->id, false);
}

// Once a stream is ACTIVE again no node writes its records in the clear, as one
// would that has not heard yet that they are to be encrypted.
void StreamLifecycle::FinishWhenAllKnow(const RoundPtr& round,
                                        absl::Duration deadline) {
  const Stream& stream = *round->stream;
  if (!round->steps.empty() || stream.kms_key_id.empty()) return Finish(round);
  LogIndex applied = 0;
  {
    absl::MutexLock lock(&mu_);
    applied = applied_;
  }
  const NodeId behind = FindBehind(replicas_->KnownNodes(), applied);
  if (behind == NodeId()) return Finish(round);
  if (clock_->MonotonicNow() >= deadline) {
    LogWarning(absl::StrCat("node ", behind.value(),
                            " is lagging and may not encrypt puts to stream ",
                            stream.name, " yet"));
    return Finish(round);
  }
  timers_->After(kLookAtNodesPeriod, [this, round, deadline] {
    FinishWhenAllKnow(round, deadline);
  });
}

void StreamLifecycle::Finish(const RoundPtr& round) {
  v1::Command finish = FinishOf(*round->stream, round->ends);
  if (finish.has_complete_retention()) {
    SetHorizon(*catalog_, *clock_, *round->stream,
               finish.mutable_complete_retention());
  }
  Propose(kMetaGroup, finish, [this, round](const ProposalOutcome& outcome) {
    const Stream& stream = *round->stream;
    if (!outcome.status.ok()) TellFailure(stream, outcome.status);
    const bool done = outcome.status.ok() && round->failure.ok();
    if (done) LogInfo(DescribeFinish(stream));
    EndRound(stream.id, done);
  });
}

void StreamLifecycle::EndRound(StreamId stream, bool ok) {
  absl::MutexLock lock(&mu_);
  Drive& drive = drives_[stream];
  drive.in_flight = false;
  changed_ = true;
  if (ok) {
    drive.failures = 0;
    // The catalogue here may not show it yet; that is no reason to repeat it.
    drive.retry_at = clock_->MonotonicNow() + kRoundBackoff.Delay(0);
    return;
  }
  drive.retry_at =
      clock_->MonotonicNow() + kRoundBackoff.Delay(drive.failures++);
}

void StreamLifecycle::Propose(GroupId group, const v1::Command& command,
                              absl::AnyInvocable<void(ProposalOutcome)> done) {
  replicas_->Propose(ProposalOfCommand(group, command.SerializeAsString(),
                                       kStepTimeout, std::move(done)));
}

}  // namespace trireme
