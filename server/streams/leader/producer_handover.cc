#include "server/streams/leader/producer_handover.h"

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <string>

#include "absl/container/flat_hash_set.h"
#include "absl/time/time.h"
#include "server/base/api/replica_tasks.h"
#include "server/base/api/when_all.h"
#include "storage/base/status_macros.h"
#include "storage/shards/producer_archive.h"
#include "storage/shards/producers.h"
#include "storage/shards/retention.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

constexpr absl::Duration kHandoverTimeout = absl::Seconds(10);
// What is told at the same time; one command is, however large it is. The
// smallest node admits commands of 5 MB at a time (replication/inbox.h).
constexpr uint64_t kBytesInFlightMax = 4u << 20;
constexpr size_t kArchivesPerImport = 128;

bool HasAny(const std::vector<ShardIndex>& shards, const ShardSet& of) {
  return std::any_of(shards.begin(), shards.end(),
                     [&of](ShardIndex shard) { return of.contains(shard); });
}

// As the shard counts, of a row or an archived row in the extent's log. What
// came from before the extent is told that way already.
template <typename Row>
void CountAsShard(ShardIndex shard, const Extent& extent, Row* row) {
  if (row->shard != extent.log) return;
  row->shard = shard;
  row->index += extent.shift;
}

// The archives of the extent's log, as the shard counts.
absl::StatusOr<std::vector<ProducerRow>> ArchivesAsShardCounts(
    ShardIndex shard, const Extent& extent, const ProducerRow& archive) {
  ASSIGN_OR_RETURN(std::vector<ArchivedRow> rows, ReadArchive(archive));
  ArchiveWriter writer;
  for (ArchivedRow& row : rows) {
    CountAsShard(shard, extent, &row);
    writer.Add(row, archive.stamp_ms);
  }
  return std::move(writer).Finish();
}

// Below format level 5, a child gets the rows themselves in one command.
v1::Command ImportOfRows(std::vector<ProducerRow> rows,
                         const Reshard& reshard) {
  // A shard evicts idle producers only when another one puts to it.
  const int64_t since_ms =
      static_cast<int64_t>(reshard.children.front().created_s) * 1000 -
      kProducerIdleMaxMs - kExpirySlackMs;
  absl::flat_hash_set<std::string> active;
  for (const ProducerRow& row : rows) {
    if (row.stamp_ms >= since_ms) active.insert(row.producer);
  }
  std::erase_if(rows, [&](const ProducerRow& row) {
    return !active.contains(row.producer);
  });
  v1::Command command;
  EncodeImport(std::move(rows), command.mutable_import_producers());
  return command;
}

// All producers arrive archived, so one that was active in only one parent of a
// merge gets the other parent's rows too when it puts again.
absl::StatusOr<std::vector<v1::Command>> ImportsOfArchives(
    std::vector<ProducerRow> rows) {
  const auto active = std::stable_partition(
      rows.begin(), rows.end(), std::mem_fn(&ProducerRow::is_archive));
  // Producers of the same age share an archive, because it expires as a whole.
  std::ranges::stable_sort(rows.begin(), active, {}, &ProducerRow::stamp_ms);
  ArchiveWriter writer;
  // The parents of a merge may have inherited the same rows. The newest copy
  // stays.
  absl::flat_hash_set<ArchivedRow> seen;
  for (auto archive = active; archive != rows.begin();) {
    --archive;
    ASSIGN_OR_RETURN(const std::vector<ArchivedRow> archived,
                     ReadArchive(*archive));
    for (const ArchivedRow& row : archived) {
      if (seen.insert(row).second) writer.Add(row, archive->stamp_ms);
    }
  }
  std::vector<ProducerRow> archives = std::move(writer).Finish();
  ArchiveWriter of_active;
  of_active.AddProducers({active, rows.end()});
  for (ProducerRow& archive : std::move(of_active).Finish())
    archives.push_back(std::move(archive));
  std::vector<v1::Command> commands;
  for (size_t i = 0; i < archives.size(); ++i) {
    if (i % kArchivesPerImport == 0) commands.emplace_back();
    AddArchiveToImport(archives[i], commands.back().mutable_import_producers());
  }
  return commands;
}

}  // namespace

// One command for one child.
struct ProducerHandover::ChildImport {
  const Reshard* reshard = nullptr;
  GroupId group;
  std::string command;
};

struct ProducerHandover::RunState {
  const Stream& stream;
  const bool may_archive;
  std::deque<const Reshard*> reshards;  // Not prepared yet.
  std::deque<ChildImport> imports;      // Not proposed yet.
  Outcome outcome;

  void Note(const absl::Status& status,
            const std::vector<ShardIndex>& parents) {
    outcome.status.Update(status);
    if (!status.ok()) outcome.untold.insert(parents.begin(), parents.end());
  }
  bool HasFailed(const Reshard& reshard) const {
    return HasAny(reshard.parents, outcome.untold);
  }
};

Task<ProducerHandover::Outcome> ProducerHandover::Run(const Stream& stream,
                                                      const ShardSet& parents,
                                                      bool may_archive) {
  RunState state{stream, may_archive};
  for (const Reshard& reshard : stream.reshards) {
    if (HasAny(reshard.parents, parents)) state.reshards.push_back(&reshard);
  }
  co_await AwaitSeals(&state);
  while (!state.reshards.empty() || !state.imports.empty()) {
    // Not on a thread of the replica: it reads the store.
    co_await timers_->Sleep(absl::ZeroDuration());
    std::vector<ChildImport> imports = TakeImports(&state);
    std::vector<Task<ProposalOutcome>> proposals;
    proposals.reserve(imports.size());
    for (ChildImport& import : imports) {
      proposals.push_back(Propose(
          replicas_, ProposalOfCommand(import.group, std::move(import.command),
                                       kHandoverTimeout, nullptr)));
    }
    const std::vector<ProposalOutcome> outcomes =
        co_await WhenAll(std::move(proposals));
    for (size_t i = 0; i < imports.size(); ++i)
      state.Note(outcomes[i].status, imports[i].reshard->parents);
  }
  co_return std::move(state.outcome);
}

Task<> ProducerHandover::AwaitSeals(RunState* state) {
  std::map<GroupId, std::vector<ShardIndex>> by_group;
  for (const Reshard* reshard : state->reshards) {
    for (const ShardIndex parent : reshard->parents)
      by_group[state->stream.FindShard(parent)->group].push_back(parent);
  }
  const RequestContext context(clock_, kHandoverTimeout);
  std::vector<Task<absl::Status>> barriers;
  barriers.reserve(by_group.size());
  for (const auto& [group, parents] : by_group)
    barriers.push_back(PassBarrier(replicas_, group, context));
  const std::vector<absl::Status> results =
      co_await WhenAll(std::move(barriers));
  auto result = results.begin();
  for (const auto& [group, parents] : by_group) state->Note(*result++, parents);
}

std::vector<ProducerHandover::ChildImport> ProducerHandover::TakeImports(
    RunState* state) const {
  std::vector<ChildImport> taken;
  uint64_t bytes = 0;
  while (true) {
    for (; !state->imports.empty(); state->imports.pop_front()) {
      ChildImport& import = state->imports.front();
      if (state->HasFailed(*import.reshard)) continue;
      bytes += import.command.size();
      if (!taken.empty() && bytes > kBytesInFlightMax) return taken;
      taken.push_back(std::move(import));
    }
    if (state->reshards.empty()) return taken;
    const Reshard& reshard = *state->reshards.front();
    state->reshards.pop_front();
    if (!state->HasFailed(reshard))
      state->Note(Prepare(reshard, state), reshard.parents);
  }
}

absl::StatusOr<std::vector<ProducerRow>> ProducerHandover::ReadParents(
    const Stream& stream, const Reshard& reshard) const {
  std::vector<ProducerRow> rows;
  for (const ShardIndex parent : reshard.parents) {
    const Extent extent = stream.FindShard(parent)->NewestExtent();
    ASSIGN_OR_RETURN(std::vector<ProducerRow> read,
                     read_(extent.group, {stream.id, extent.log}));
    for (ProducerRow& row : read) {
      if (!row.is_archive()) {
        CountAsShard(parent, extent, &row);
        rows.push_back(std::move(row));
      } else if (extent.log == parent && extent.shift == 0) {
        rows.push_back(std::move(row));
      } else {
        ASSIGN_OR_RETURN(const std::vector<ProducerRow> archives,
                         ArchivesAsShardCounts(parent, extent, row));
        rows.insert(rows.end(), archives.begin(), archives.end());
      }
    }
  }
  return rows;
}

absl::Status ProducerHandover::Prepare(const Reshard& reshard,
                                       RunState* state) const {
  ASSIGN_OR_RETURN(std::vector<ProducerRow> rows,
                   ReadParents(state->stream, reshard));
  // Another node may have seen format level 5 before this one.
  const bool archives = state->may_archive ||
                        std::ranges::any_of(rows, [](const ProducerRow& row) {
                          return row.is_archive() || row.is_released;
                        });
  std::vector<v1::Command> commands;
  if (archives) {
    ASSIGN_OR_RETURN(commands, ImportsOfArchives(std::move(rows)));
  } else {
    commands.push_back(ImportOfRows(std::move(rows), reshard));
  }
  for (v1::Command& command : commands) {
    v1::ImportProducersCommand& import = *command.mutable_import_producers();
    import.set_stream_id(state->stream.id.value());
    for (const Shard& child : reshard.children) {
      import.set_shard(child.NewestExtent().log.value());
      state->imports.push_back(
          {&reshard, child.group, command.SerializeAsString()});
    }
  }
  return absl::OkStatus();
}

}  // namespace trireme
