#include <deque>
#include <iterator>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "server/cluster/balance_operations.h"
#include "server/cluster/group_backups.h"
#include "server/cluster/group_growth.h"
#include "server/cluster/stream_restore.h"
#include "server/streams/admin/reshard_operations.h"
#include "server/streams/admin/retention_operations.h"
#include "server/streams/admin/stream_operations.h"
#include "storage/base/errors.h"
#include "storage/base/shard_id.h"
#include "storage/base/status_macros.h"
#include "tests/sim/node/actors.h"

namespace trireme::sim {
namespace {

constexpr size_t kOpenShardsMax = 5;

// --- shards ---

// It is in the newest cell.
GroupId NewestGroup(Scene& scene) {
  return GroupId(scene.cluster().group_count() - 1);
}

GroupId AnyDataGroup(Scene& scene) {
  const GroupId newest = NewestGroup(scene);
  if (scene.random().Chance(0.3)) return newest;
  return GroupId(
      static_cast<uint32_t>(scene.random().Between(1, newest.value())));
}

absl::Status MoveShard(Scene& scene, const std::string& stream,
                       ShardIndex shard, GroupId group) {
  BalanceRequest request;
  request.placements.push_back({stream, ShardIdToString(shard), group});
  const auto balance = [&](Broker& broker, RequestContext context) {
    return broker.balance().Balance(request, context);
  };
  RETURN_IF_ERROR(scene.Call(scene.cluster().AnyMember(), balance).status());
  scene.Count("shards moved");
  return absl::OkStatus();
}

// --- cells ---

// Repeats `attempt` until it succeeds or the faults are over.
bool Persist(Scene& scene, Scene::Actor& actor,
             absl::FunctionRef<absl::Status(int node)> attempt) {
  while (scene.has_faults()) {
    const absl::Status status = attempt(scene.cluster().AnyMember());
    if (status.ok()) return true;
    scene.BackOff(actor, status);
  }
  return false;
}

// Moves the shards away, and removes the cell once its records have expired.
absl::Status DrainAndRemove(Scene& scene, int node, uint32_t cell) {
  const auto set_state = [&](CellState state) {
    return scene.Call(node, [&](Broker& broker, RequestContext context) {
      return broker.group_growth().SetCellState(cell, state, context);
    });
  };
  RETURN_IF_ERROR(set_state(CellState::kDrained));
  const auto balance = [&](Broker& broker, RequestContext context) {
    return broker.balance().Balance({}, context);
  };
  RETURN_IF_ERROR(scene.Call(node, balance).status());
  return set_state(CellState::kRemoved);
}

absl::Status HandOver(Scene& scene, int node, uint32_t cell) {
  const auto hand_over = [&](Broker& broker, RequestContext context) {
    return broker.group_growth().HandOverCell(cell, context);
  };
  return scene.Call(node, hand_over).status();
}

// A node of the first cell applies slowly while it takes the groups over, so it
// is read while both its replica and the leaving cell supply records.
void SlowDownAnHeir(Scene& scene, Micros apply_max) {
  const auto heir = static_cast<int>(scene.random().Below(SimFleet::kNodes));
  const Micros duration = scene.Between(3 * kSecond, 5 * kSecond);
  SimHost& host = scene.cluster().host(heir);
  host.set_speeds({.apply_max = scene.Between(apply_max / 4, apply_max)});
  scene.cluster().events().After(duration, [&host] { host.set_speeds({}); });
  scene.FocusOn(heir, duration);
}

// Gives the newest cell a busy shard and slows down transfers of state, so that
// the nodes that take its group over start far behind.
void KeepCellBusy(Scene& scene, Scene::Actor& actor, uint32_t cell,
                  const ReaderOptions& options) {
  const std::string name = absl::StrCat("busy-", cell);
  StreamLedger& stream = CreateStream(scene, actor, name, 1);
  const bool is_moved = Persist(scene, actor, [&](int) {
    return MoveShard(scene, name, ShardIndex(0), NewestGroup(scene));
  });
  if (!is_moved) return;
  scene.cluster().set_chunk_delay_max(kSecond);
  StartBurst(scene, stream, name);
  StartShardReaders(scene, stream, {options.reads_are_fresh});
}

void OperateCells(Scene& scene, Scene::Actor& actor, bool awaits_expiry,
                  const ReaderOptions& options) {
  WholeCluster& cluster = scene.cluster();
  const auto cells =
      static_cast<uint32_t>(cluster.node_count() / SimFleet::kNodes);
  for (uint32_t cell = 2; cell <= cells; ++cell) {
    const auto groups = static_cast<uint32_t>(scene.random().Between(1, 2));
    const bool was_added = Persist(scene, actor, [&](int node) {
      if (cluster.cells().all().size() >= cell) return absl::OkStatus();
      const auto added =
          scene.Call(node, [&](Broker& broker, RequestContext context) {
            return broker.group_growth().AddCell(groups, context);
          });
      return added.ok() ? absl::UnavailableError("its nodes are starting")
                        : added.status();
    });
    if (!was_added) return;
    scene.Count("cells added");
    scene.Sleep(2 * kSecond, 7 * kSecond);
    while (awaits_expiry && scene.has_faults() && !scene.has_expired())
      scene.Sleep(1, kSecond);
    const bool hands_over = scene.random().Chance(awaits_expiry ? 0.4 : 0.9);
    if (hands_over && scene.has_faults() && scene.random().Chance(0.7)) {
      const bool is_busy = scene.random().Chance(0.4);
      if (is_busy) KeepCellBusy(scene, actor, cell, options);
      SlowDownAnHeir(scene, (is_busy ? 120 : 700) * kMillisecond);
    }
    const bool has_left = Persist(scene, actor, [&](int node) {
      if (cluster.cells().all()[cell - 1].empty()) return absl::OkStatus();
      RETURN_IF_ERROR(hands_over ? HandOver(scene, node, cell)
                                 : DrainAndRemove(scene, node, cell));
      return absl::UnavailableError("the cell is leaving");
    });
    if (has_left)
      scene.Count(hands_over ? "cells handed over"
                             : "cells drained and removed");
  }
}

// --- backups ---

using Backup = std::map<GroupId, std::deque<std::string>>;

// Reads the meta group before and after the others, as `trireme backup` does.
absl::Status TakeBackup(Broker& broker, Backup* backup) {
  const auto read = [&broker](GroupId group, std::deque<std::string>* chunks) {
    return broker.backups()->Read(group, "",
                                  [chunks](const std::string& chunk) {
                                    chunks->push_back(chunk);
                                    return true;
                                  });
  };
  backup->clear();
  ASSIGN_OR_RETURN(const BackupPosition before,
                   read(kMetaGroup, &(*backup)[kMetaGroup]));
  for (uint32_t group = 1; group < broker.catalog().group_count(); ++group)
    RETURN_IF_ERROR(read(GroupId(group), &(*backup)[GroupId(group)]).status());
  std::deque<std::string> ignored;
  ASSIGN_OR_RETURN(const BackupPosition after, read(kMetaGroup, &ignored));
  return before.fingerprint == after.fingerprint
             ? absl::OkStatus()
             : absl::AbortedError("the catalog has changed");
}

absl::Status Restore(Broker& broker, Backup backup,
                     const RestoreRequest& request) {
  const auto next_chunk =
      [&backup](GroupId group) -> absl::StatusOr<std::string> {
    std::deque<std::string>& chunks = backup[group];
    if (chunks.empty()) return "";
    std::string chunk = std::move(chunks.front());
    chunks.pop_front();
    return chunk;
  };
  return broker.NewRestore()->Run(request, next_chunk).status();
}

void BackUpAndRestore(Scene& scene, Scene::Actor& actor,
                      const StreamLedger& stream,
                      const ReaderOptions& options) {
  scene.Sleep(2 * kSecond, 10 * kSecond);
  Backup backup;
  Micros began_at = 0;
  const bool is_taken = Persist(scene, actor, [&](int node) {
    began_at = scene.now();
    return scene.RunOn(
        node, [&](Broker& broker) { return TakeBackup(broker, &backup); });
  });
  if (!is_taken) return;
  scene.Count("backups taken");
  RestoreRequest request{.kept_name = stream.name()};
  if (stream.TrimmedBeforeMs(began_at) > 0) request.retention_hours = 48;
  int attempts = 0;
  const bool is_restored = Persist(scene, actor, [&](int node) {
    request.name = absl::StrCat("copy-", ++attempts);
    return scene.RunOn(
        node, [&](Broker& broker) { return Restore(broker, backup, request); });
  });
  if (!is_restored) return;
  absl::StatusOr<StreamPtr> restored;
  while (!(restored = scene.Describe({request.name})).ok())
    scene.BackOff(actor, restored.status());
  scene.Count("streams restored");
  StreamLedger& copy = scene.AddStream(request.name, (*restored)->id);
  copy.CopyFrom(stream, began_at);
  StartFinalReaders(scene, copy, options);
}

}  // namespace

StreamLedger& CreateStream(Scene& scene, Scene::Actor& actor,
                           const std::string& name, int32_t shards) {
  while (true) {
    const absl::StatusOr<StreamPtr> stream = scene.Describe({name});
    if (stream.ok() && (*stream)->status == StreamStatus::kActive)
      return scene.AddStream(name, (*stream)->id);
    absl::Status status = stream.status();
    if (ReasonOf(status) == ErrorReason::kResourceNotFound) {
      status = scene.Call(
          scene.cluster().AnyMember(),
          [&](Broker& broker, RequestContext context) {
            return broker.streams().CreateStream({name, shards}, context);
          });
    }
    if (!status.ok()) scene.BackOff(actor, status);
  }
}

void DeleteStream(Scene& scene, Scene::Actor& actor, StreamLedger& stream) {
  stream.MarkDeleted();
  const DeleteStreamRequest request{stream.address(),
                                    /*enforce_consumer_deletion=*/true};
  for (absl::Status status;
       ReasonOf(status) != ErrorReason::kResourceNotFound;) {
    status =
        scene.Call(scene.cluster().AnyMember(),
                   [&](Broker& broker, RequestContext context) {
                     return broker.streams().DeleteStream(request, context);
                   });
    scene.BackOff(actor, status);
  }
  scene.Count("streams deleted");
}

absl::Status ReshardOnce(Scene& scene, const StreamLedger& ledger) {
  ASSIGN_OR_RETURN(const StreamPtr stream, scene.Describe(ledger.address()));
  const size_t at = scene.random().Below(stream->open.size());
  const Shard& shard = stream->shards[stream->open[at]];
  if (scene.random().Chance(0.7))
    return MoveShard(scene, stream->name, shard.index, AnyDataGroup(scene));
  const std::string shard_id = ShardIdToString(shard.index);
  const bool merges = at > 0 && (stream->open.size() >= kOpenShardsMax ||
                                 scene.random().Chance(0.5));
  const std::string other =
      merges ? ShardIdToString(stream->shards[stream->open[at - 1]].index)
             : HashKeyToString(shard.range.start / 2 + shard.range.end / 2);
  const auto reshard = [&](Broker& broker, RequestContext context) {
    if (merges)
      return broker.reshards().MergeShards({ledger.address(), shard_id, other},
                                           context);
    return broker.reshards().SplitShard({ledger.address(), shard_id, other},
                                        context);
  };
  RETURN_IF_ERROR(scene.Call(scene.cluster().AnyMember(), reshard));
  scene.Count(merges ? "shards merged" : "shards split");
  return absl::OkStatus();
}

absl::Status CopyThroughBackup(Scene& scene, int node, const std::string& from,
                               const std::string& to) {
  RETURN_IF_ERROR(scene.RunOn(node, [&](Broker& broker) {
    Backup backup;
    RETURN_IF_ERROR(TakeBackup(broker, &backup));
    return Restore(broker, std::move(backup), {to, from});
  }));
  scene.Count("streams restored");
  return absl::OkStatus();
}

void StartResharder(Scene& scene, StreamLedger& stream) {
  scene.Spawn("resharder", Scene::Role::kWriter,
              [&scene, &stream](Scene::Actor& actor) {
                const Micros pause_max = scene.Between(kSecond, 5 * kSecond);
                while (scene.has_faults() && !stream.is_deleted()) {
                  const absl::Status status = ReshardOnce(scene, stream);
                  if (!status.ok()) scene.BackOff(actor, status);
                  scene.Sleep(1, status.ok() ? pause_max : 100 * kMillisecond);
                }
              });
}

void StartTrimmer(Scene& scene, StreamLedger& stream) {
  scene.Spawn(
      "trimmer", Scene::Role::kWriter, [&scene, &stream](Scene::Actor& actor) {
        for (; scene.has_faults(); scene.Sleep(1, 3 * kSecond)) {
          const auto& records = stream.records();
          if (records.empty()) continue;
          const auto chosen =
              static_cast<std::ptrdiff_t>(scene.random().Below(records.size()));
          const absl::Time before = absl::FromUnixSeconds(
              std::next(records.begin(), chosen)->second.arrival_s);
          scene.set_expired_before(before);
          const auto trimmed =
              scene.Call(scene.cluster().AnyMember(),
                         [&](Broker& broker, RequestContext context) {
                           return broker.retention().Trim(
                               {stream.address(), before}, context);
                         });
          if (!trimmed.ok()) {
            scene.BackOff(actor, trimmed.status());
            continue;
          }
          stream.AcknowledgeTrim(*trimmed, scene.now());
          scene.Count("trims");
        }
      });
}

void StartCellOperator(Scene& scene, bool awaits_expiry,
                       const ReaderOptions& options) {
  scene.Spawn("operator of cells", Scene::Role::kWriter,
              [&scene, awaits_expiry, options](Scene::Actor& actor) {
                OperateCells(scene, actor, awaits_expiry, options);
              });
}

void StartShortLivedStreams(Scene& scene, const ReaderOptions& options) {
  scene.Spawn("owner of short-lived streams", Scene::Role::kWriter,
              [&scene, options](Scene::Actor& actor) {
                while (scene.has_faults()) {
                  StreamLedger& stream = CreateStream(scene, actor, "brief", 1);
                  StartProducer(scene, stream,
                                absl::StrCat("brief", stream.id().value()));
                  StartShardReaders(scene, stream, {options.reads_are_fresh});
                  StartResharder(scene, stream);
                  scene.Sleep(2 * kSecond, 6 * kSecond);
                  if (scene.has_faults()) DeleteStream(scene, actor, stream);
                }
              });
}

void StartBackup(Scene& scene, StreamLedger& stream,
                 const ReaderOptions& options) {
  scene.Spawn("operator of backups", Scene::Role::kWriter,
              [&scene, &stream, options](Scene::Actor& actor) {
                BackUpAndRestore(scene, actor, stream, options);
              });
}

}  // namespace trireme::sim
