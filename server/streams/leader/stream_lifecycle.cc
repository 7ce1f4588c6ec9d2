#include "server/streams/leader/stream_lifecycle.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "proto/common/backoff.h"
#include "server/base/api/replica_tasks.h"
#include "server/base/api/when_all.h"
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

std::vector<StreamStep> StepsInCells(const Stream& stream, const Cells& cells) {
  std::vector<StreamStep> steps = StepsOf(stream);
  // Release 0.2 could restore a stream into a removed cell. It has no logs
  // there.
  for (StreamStep& step : steps) {
    std::erase_if(step, [&cells](const auto& command) {
      return command.second.has_drop_shards() && cells.IsRemoved(command.first);
    });
  }
  std::erase_if(steps, [](const StreamStep& step) { return step.empty(); });
  return steps;
}

// What the parents know is read here once they are sealed: a node that cannot
// must not seal them.
std::set<GroupId> GroupsReadByReshards(const Stream& stream) {
  std::set<GroupId> groups;
  for (const Reshard& reshard : stream.reshards) {
    groups.insert(kMetaGroup);
    for (const ShardIndex parent : reshard.parents)
      groups.insert(stream.FindShard(parent)->group);
  }
  return groups;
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
    trireme::Start(ProposeCommand(replicas_, kMetaGroup, *std::move(forget),
                                  StepContext()),
                   [](const ProposalOutcome&) {});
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
  for (StreamPtr& stream : due) trireme::Start(RunRound(std::move(stream)));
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

struct StreamLifecycle::Round {
  const Stream& stream;
  const std::vector<StreamStep> steps;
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
  if (!outcome.status.ok()) return outcome.status;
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
  for (const Reshard& reshard : stream.reshards) {
    for (const ShardIndex parent : reshard.parents) {
      const Shard& shard = *stream.FindShard(parent);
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

Task<> StreamLifecycle::RunRound(StreamPtr stream) {
  const bool ok = co_await Advance(*stream);
  absl::MutexLock lock(&mu_);
  Drive& drive = drives_[stream->id];
  drive.in_flight = false;
  changed_ = true;
  if (ok) {
    drive.failures = 0;
    // The catalogue here may not show it yet; that is no reason to repeat it.
    drive.retry_at = clock_->MonotonicNow() + kRoundBackoff.Delay(0);
    co_return;
  }
  drive.retry_at =
      clock_->MonotonicNow() + kRoundBackoff.Delay(drive.failures++);
}

Task<bool> StreamLifecycle::Advance(const Stream& stream) {
  Round round{stream, StepsInCells(stream, catalog_->cells())};
  const absl::Status fresh = co_await PassBarriers(
      replicas_, GroupsReadByReshards(stream), StepContext());
  if (!fresh.ok()) TellFailure(stream, fresh);
  // After a long pause, this node might open a log whose row has been dropped
  // and removed since.
  if (!fresh.ok() || replicas_->LeaderOf(kMetaGroup) != replicas_->self())
    co_return false;
  co_await TakeSteps(&round);
  co_await HandOver(&round);
  // Nobody can write to what is sealed until its children are shown, so a
  // failure does not hold those back.
  if (!round.failure.ok() && round.ends.empty()) co_return false;
  if (round.steps.empty() && !stream.kms_key_id.empty())
    co_await AwaitAllNodes(stream);
  co_return co_await Finish(round);
}

Task<> StreamLifecycle::TakeSteps(Round* round) {
  for (const StreamStep& step : round->steps) {
    std::vector<Task<ProposalOutcome>> proposals;
    proposals.reserve(step.size());
    for (const auto& [group, command] : step) {
      proposals.push_back(
          ProposeCommand(replicas_, group, command, StepContext()));
    }
    const std::vector<ProposalOutcome> outcomes =
        co_await WhenAll(std::move(proposals));
    auto outcome = outcomes.begin();
    for (const auto& [group, command] : step)
      round->failure.Update(round->TakeReply(group, command, *outcome++));
    if (!round->failure.ok())
      co_return TellFailure(round->stream, round->failure);
  }
}

// Only where all parents of a reshard are sealed: children are told once, of
// all of their parents.
ShardSet StreamLifecycle::ParentsToHandOver(const Round& round) {
  ShardSet parents;
  for (const Reshard& reshard : round.stream.reshards) {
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

// Whoever put to the sealed shards exactly once is made known to their
// children, before these are shown.
Task<> StreamLifecycle::HandOver(Round* round) {
  const ShardSet parents = ParentsToHandOver(*round);
  if (parents.empty()) co_return;
  const ProducerHandover::Outcome outcome = co_await handover_.Run(
      round->stream, parents,
      catalog_->format_level() >= kProducerArchiveFormatLevel);
  if (outcome.status.ok()) co_return;
  TellFailure(round->stream, outcome.status);
  round->failure.Update(outcome.status);
  for (const ShardIndex parent : outcome.untold) round->ends.erase(parent);
}

// Once a stream is ACTIVE again no node writes its records in the clear, as one
// would that has not heard yet that they are to be encrypted.
Task<> StreamLifecycle::AwaitAllNodes(const Stream& stream) {
  const RequestContext context = StepContext();
  while (true) {
    LogIndex applied = 0;
    {
      absl::MutexLock lock(&mu_);
      applied = applied_;
    }
    const NodeId behind = FindBehind(replicas_->KnownNodes(), applied);
    if (behind == NodeId()) co_return;
    if (context.TimeLeft() <= absl::ZeroDuration()) {
      LogWarning(absl::StrCat("node ", behind.value(),
                              " is lagging and may not encrypt puts to stream ",
                              stream.name, " yet"));
      co_return;
    }
    co_await timers_->Sleep(kLookAtNodesPeriod);
  }
}

Task<bool> StreamLifecycle::Finish(const Round& round) {
  const Stream& stream = round.stream;
  v1::Command finish = FinishOf(stream, round.ends);
  if (finish.has_complete_retention())
    SetHorizon(*catalog_, *clock_, stream, finish.mutable_complete_retention());
  const ProposalOutcome outcome = co_await ProposeCommand(
      replicas_, kMetaGroup, std::move(finish), StepContext());
  if (!outcome.status.ok()) TellFailure(stream, outcome.status);
  const bool done = outcome.status.ok() && round.failure.ok();
  if (done) LogInfo(DescribeFinish(stream));
  co_return done;
}

RequestContext StreamLifecycle::StepContext() const {
  return {clock_, kStepTimeout};
}

}  // namespace trireme
