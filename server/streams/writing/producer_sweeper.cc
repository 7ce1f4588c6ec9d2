#include "server/streams/writing/producer_sweeper.h"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "server/base/api/replica_tasks.h"
#include "server/streams/consumers/relay_plan.h"
#include "storage/shards/shard_commands.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

constexpr absl::Duration kSweepTimeout = absl::Seconds(5);
constexpr absl::Duration kRejectionReportTime = absl::Minutes(1);
// Summaries may take this share of the memory, and active producers the rest.
constexpr double kSummaryShareMax = 0.75;

// The catalog shows the end of a log only after the handover of its producers.
bool HasEndedInCatalog(const Catalog& catalog, ShardKey log) {
  const auto stream = catalog.Find(log.stream);
  if (stream == nullptr) return false;
  const Shard* const shard = stream->FindLog(log.shard);
  return shard != nullptr &&
         (shard->end.has_value() || shard->NewestExtent().log != log.shard);
}

Producers::SweepRules SweepRulesFor(const Producers::Memory& memory,
                                    uint64_t bytes_max,
                                    const ExpiryTime& time) {
  Producers::SweepRules rules = {.now = time};
  const auto all = static_cast<double>(bytes_max);
  const auto active = static_cast<double>(memory.active_bytes);
  const auto summaries = static_cast<double>(memory.summary_bytes);
  const double summaries_max = all * kSummaryShareMax;
  const double active_max = all - std::min(summaries, summaries_max);
  // The other half is for the producers that come before the next sweep.
  if (active > active_max) rules.active_share = active_max / 2 / active;
  if (summaries > summaries_max)
    rules.summary_share = summaries_max / summaries;
  return rules;
}

// A relay that has been down for days resumes with the numbers in its plans.
std::function<int64_t(StreamId)> KeptForRelays(const StateMachine& state,
                                               const Replicas& replicas) {
  // This node may lack the newest plans.
  if (replicas.StalenessOf(kMetaGroup) > kStalenessMax)
    return [](StreamId) { return int64_t{0}; };
  using PlanTimes = std::map<std::string, int64_t>;
  return [&state, oldest = std::optional<PlanTimes>()](StreamId id) mutable {
    if (!oldest.has_value()) oldest = OldestPlannedOutputs(state.leases());
    const auto stream = state.catalog().Find(id);
    if (stream == nullptr || !oldest->contains(stream->name)) return INT64_MAX;
    // The plan's time is from another node's clock.
    return std::max(oldest->at(stream->name), kProducerIdleMaxMs) -
           kProducerIdleMaxMs;
  };
}

}  // namespace

void ProducerSweeper::Sweep(StateMachine& state, Replicas& replicas,
                            const ExpiryTime& time) const {
  const Catalog& catalog = state.catalog();
  if (catalog.format_level() < kProducerArchiveFormatLevel) return;
  Producers::Memory memory;
  std::vector<GroupId> groups;
  for (uint32_t number = 1; number < catalog.group_count(); ++number) {
    state.InspectProducers(GroupId(number), [&](const Producers& producers) {
      const Producers::Memory of_group = producers.memory();
      memory.active_bytes += of_group.active_bytes;
      memory.summary_bytes += of_group.summary_bytes;
      if (of_group.active_bytes + of_group.summary_bytes > 0)
        groups.emplace_back(number);
    });
  }
  Producers::SweepRules rules = SweepRulesFor(memory, bytes_max_, time);
  rules.kept_since_ms = KeptForRelays(state, replicas);
  const bool is_short = rules.active_share < 1 || rules.summary_share < 1;
  for (const GroupId group : groups) {
    // A node that knows no leader may have heard no clock but its own.
    const NodeId leader = replicas.LeaderOf(group);
    if (leader == NodeId() || (leader != replicas.self() && !is_short))
      continue;
    std::vector<Producers::Sweep> sweeps;
    state.InspectProducers(group, [&](const Producers& producers) {
      sweeps = producers.PlanSweeps(rules, [&](ShardKey log) {
        return state.GetShardState(group, log).end.has_value() &&
               !HasEndedInCatalog(catalog, log);
      });
    });
    if (sweeps.empty()) continue;
    Start(Propose(&replicas,
                  ProposalOfCommand(group,
                                    SweepCommandOf(sweeps).SerializeAsString(),
                                    kSweepTimeout, nullptr)),
          [](const ProposalOutcome&) {});
  }
}

std::string ProducerSweeper::RejectingStream(StateMachine& state,
                                             absl::Duration now) {
  if (const std::optional<StreamId> stream = state.TakeProducerRejection()) {
    rejecting_ = *stream;
    rejected_at_ = now;
  }
  if (now - rejected_at_ > kRejectionReportTime) return "";
  const auto stream = state.catalog().Find(rejecting_);
  return stream == nullptr ? "" : stream->name;
}

}  // namespace trireme
