#include "server/streams/leader/producer_handover.h"

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_set.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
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

struct ProducerHandover::Call {
  // One command for one child.
  struct Import {
    const Reshard* reshard = nullptr;
    GroupId group;
    std::string command;
  };

  Call(std::shared_ptr<const Stream> of, const ShardSet& parents, bool archives,
       Done then)
      : stream(std::move(of)), may_archive(archives), done(std::move(then)) {
    for (const Reshard& reshard : stream->reshards) {
      if (HasAny(reshard.parents, parents)) waiting.push_back(&reshard);
    }
  }

  void Expect() {
    absl::MutexLock lock(&mu);
    ++due;
  }
  // What was told with so many bytes, or asked, is answered; true: nothing else
  // is under way.
  bool Answer(const absl::Status& status, const ShardSet& of,
              uint64_t bytes_told = 0) {
    absl::MutexLock lock(&mu);
    outcome.status.Update(status);
    if (!status.ok()) outcome.untold.insert(of.begin(), of.end());
    bytes -= bytes_told;
    return --due == 0;
  }
  // Counts as under way until it is answered.
  const Reshard* TakeNext() {
    absl::MutexLock lock(&mu);
    while (next < waiting.size() &&
           HasAny(waiting[next]->parents, outcome.untold)) {
      ++next;
    }
    if (next == waiting.size() || !imports.empty()) return nullptr;
    ++due;
    return waiting[next++];
  }
  void Queue(Import import) {
    absl::MutexLock lock(&mu);
    imports.push_back(std::move(import));
  }
  // The same.
  std::optional<Import> TakeImport() {
    absl::MutexLock lock(&mu);
    while (!imports.empty() &&
           HasAny(imports.front().reshard->parents, outcome.untold)) {
      imports.pop_front();
    }
    if (imports.empty()) return std::nullopt;
    const uint64_t size = imports.front().command.size();
    if (bytes > 0 && bytes + size > kBytesInFlightMax) return std::nullopt;
    bytes += size;
    ++due;
    Import import = std::move(imports.front());
    imports.pop_front();
    return import;
  }
  bool ended() {
    absl::MutexLock lock(&mu);
    return next == waiting.size() && imports.empty();
  }
  void Finish() {
    Outcome result;
    {
      absl::MutexLock lock(&mu);
      result = std::move(outcome);
    }
    done(std::move(result));
  }

  const std::shared_ptr<const Stream> stream;
  const bool may_archive;
  Done done;
  std::vector<const Reshard*> waiting;  // Set at construction.

  absl::Mutex mu;
  size_t next ABSL_GUARDED_BY(mu) = 0;     // Of `waiting`.
  int due ABSL_GUARDED_BY(mu) = 0;         // Answers.
  uint64_t bytes ABSL_GUARDED_BY(mu) = 0;  // Told and not answered.
  std::deque<Import> imports ABSL_GUARDED_BY(mu);  // Not told yet.
  Outcome outcome ABSL_GUARDED_BY(mu);
};

void ProducerHandover::Run(std::shared_ptr<const Stream> stream,
                           const ShardSet& parents, bool may_archive,
                           Done done) {
  const auto call = std::make_shared<Call>(std::move(stream), parents,
                                           may_archive, std::move(done));
  std::map<GroupId, ShardSet> by_group;
  for (const Reshard* reshard : call->waiting) {
    for (const ShardIndex parent : reshard->parents)
      by_group[call->stream->FindShard(parent)->group].insert(parent);
  }
  call->Expect();  // Whoever asks counts until all is asked.
  for (const auto& [group, shards] : by_group) {
    call->Expect();
    replicas_->ReadBarrier(
        {group, kHandoverTimeout,
         [this, call, shards = shards](const absl::Status& status) {
           if (call->Answer(status, shards)) TellSoon(call);
         }});
  }
  if (call->Answer(absl::OkStatus(), {})) TellSoon(call);
}

// Not on a thread of the replica: it reads the store.
void ProducerHandover::TellSoon(const CallPtr& call) {
  timers_->After(absl::ZeroDuration(), [this, call] { Tell(call); });
}

void ProducerHandover::Tell(const CallPtr& call) {
  call->Expect();
  while (true) {
    while (std::optional<Call::Import> import = call->TakeImport()) {
      const uint64_t size = import->command.size();
      replicas_->Propose(ProposalOfCommand(
          import->group, std::move(import->command), kHandoverTimeout,
          [this, call, reshard = import->reshard,
           size](const ProposalOutcome& outcome) {
            OnAnswer(call, *reshard, outcome.status, size);
          }));
    }
    const Reshard* const reshard = call->TakeNext();
    if (reshard == nullptr) break;
    OnAnswer(call, *reshard, Prepare(*call, *reshard), 0);
  }
  if (call->Answer(absl::OkStatus(), {})) {
    call->ended() ? call->Finish() : TellSoon(call);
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

absl::Status ProducerHandover::Prepare(Call& call,
                                       const Reshard& reshard) const {
  ASSIGN_OR_RETURN(std::vector<ProducerRow> rows,
                   ReadParents(*call.stream, reshard));
  // Another node may have seen format level 5 before this one.
  const bool archives =
      call.may_archive || std::ranges::any_of(rows, [](const ProducerRow& row) {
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
    import.set_stream_id(call.stream->id.value());
    for (const Shard& child : reshard.children) {
      import.set_shard(child.NewestExtent().log.value());
      call.Queue({&reshard, child.group, command.SerializeAsString()});
    }
  }
  return absl::OkStatus();
}

void ProducerHandover::OnAnswer(const CallPtr& call, const Reshard& reshard,
                                const absl::Status& status, uint64_t bytes) {
  const ShardSet parents(reshard.parents.begin(), reshard.parents.end());
  if (!call->Answer(status, parents, bytes)) return;
  call->ended() ? call->Finish() : TellSoon(call);
}

}  // namespace trireme
