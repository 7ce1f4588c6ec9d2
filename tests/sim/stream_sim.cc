#include "tests/sim/stream_sim.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "replication/cell_handover.h"
#include "server/base/api/router.h"
#include "server/streams/leader/lease_assigner.h"
#include "storage/base/errors.h"
#include "storage/base/record.h"
#include "tests/sim/stream_commands.h"

namespace trireme::sim {
namespace {

constexpr uint32_t kGroups = 4;
constexpr uint32_t kGroupsOfCell = 2;  // That come with it.
constexpr Micros kWatchPeriod = 10 * kMillisecond;
constexpr Micros kDownTime = 1500 * kMillisecond;
constexpr Micros kSettleLimit = 90 * kSecond;
constexpr absl::Duration kTimeout = absl::Seconds(3);

SimClusterOptions OptionsFor(uint64_t seed, int cells) {
  SimClusterOptions options;
  options.cells = cells;
  options.seed = seed;
  options.node = SmallNodes(kGroups);
  options.node.product_commands = true;
  options.node.groups_to_add = kGroupsOfCell * static_cast<uint32_t>(cells - 1);
  return options;
}

bool IsSettled(const Stream& stream) {
  return stream.status == StreamStatus::kActive && stream.reshards.empty();
}

std::string NameOf(const Stream& stream, ShardIndex shard) {
  return absl::StrCat("shard ", shard.value(), " of ", stream.name);
}

}  // namespace

// A node's life cycle, for one life of the node.
class StreamSim::Driver : public Replicas {
 public:
  Driver(StreamSim* sim, int node)
      : sim_(sim),
        node_(&sim->cluster_.node(node)),
        life_(node_->life()),
        timers_(&node_->clock()),
        lifecycle_(
            &node_->state().catalog(),
            [this, node](GroupId group, ShardKey shard) {
              return sim_->ProducersOf(node, group, shard);
            },
            this, &timers_, &node_->clock()),
        assigner_(&node_->state().leases(), this, &timers_, &node_->clock()) {
    lifecycle_.Start();
    assigner_.Start();
  }

  bool alive() const { return node_->up() && node_->life() == life_; }
  const SimNode* node() const { return node_; }

  void RunOnce() {
    if (!alive()) return;
    const LogIndex applied = node_->state().Applied(kMetaGroup).index;
    if (applied != seen_) lifecycle_.OnStateReplaced(kMetaGroup);
    seen_ = applied;
    timers_.RunDue();
  }

  // Replicas
  NodeId self() const override { return node_->id(); }
  NodeId LeaderOf(GroupId group) const override {
    return alive() ? node_->loop()->LeaderOf(group) : NodeId(0);
  }
  std::vector<KnownNode> KnownNodes() const override { return {}; }
  void ReadBarrier(Barrier barrier) override {
    if (!alive()) return;
    node_->loop()->ReadBarrier(std::move(barrier));
    node_->Wake();
  }
  void Propose(Proposal proposal) override {
    if (!alive()) return;
    const bool last = sim_->proposals_++ == sim_->kill_.proposal;
    if (last && sim_->kill_.when == KillAt::kBefore) return Kill();
    if (last && sim_->kill_.when == KillAt::kAtReply) {
      proposal.done = [this](const ProposalOutcome&) { Kill(); };
    }
    node_->loop()->Propose(std::move(proposal));
    node_->Wake();
    if (last && sim_->kill_.when == KillAt::kAfter) Kill();
  }

 private:
  // Not from inside the node's own code.
  void Kill() {
    sim_->cluster_.events().After(0, [this] {
      if (!alive()) return;
      sim_->killed_ = true;
      node_->Crash(SimNode::Stop::kPowerFailure);
      sim_->RestartLater(static_cast<int>(node_->id().value()) - 1);
    });
  }

  StreamSim* const sim_;
  SimNode* const node_;
  const uint64_t life_;
  Timers timers_;
  StreamLifecycle lifecycle_;
  LeaseAssigner assigner_;
  LogIndex seen_ = 0;
};

StreamSim::StreamSim(uint64_t seed, int cells)
    : cluster_(OptionsFor(seed, cells)),
      exactly_once_(
          &cluster_,
          [this](int at, const std::string& key) { return Route(at, key); }),
      workers_(&cluster_) {
  SkipDeadlockDetection();
  cluster_.StartAll();
  cluster_.RunUntil([this] { return cluster_.AllServe(); }, 10 * kSecond);
  Watch();
}

StreamSim::~StreamSim() = default;

// Each node that is up has a driver for its life, which runs now and then.
void StreamSim::Watch() {
  for (int i = 0; i < SimCluster::kNodes; ++i) {
    SimNode* const node = &cluster_.node(i);
    if (!node->up()) continue;
    const auto has = [node](const auto& driver) {
      return driver->node() == node && driver->alive();
    };
    if (std::none_of(drivers_.begin(), drivers_.end(), has))
      drivers_.push_back(std::make_unique<Driver>(this, i));
  }
  for (size_t i = 0; i < drivers_.size(); ++i) drivers_[i]->RunOnce();
  ShowCells();
  EndCells();
  cluster_.events().After(kWatchPeriod, [this] { Watch(); });
}

void StreamSim::ShowCells() {
  int newest = 0;
  const auto applied = [this](int node) {
    return cluster_.node(node).state().Applied(kMetaGroup).index;
  };
  for (int i = 1; i < SimCluster::kNodes; ++i) {
    if (applied(i) > applied(newest)) newest = i;
  }
  std::vector<AddedGroups> added =
      cluster_.node(newest).state().catalog().account().added_groups;
  // A node that has crashed knows less for a while.
  LogIndex& known = cells_known_at_;
  if (applied(newest) <= known || added == cluster_.added_groups()) return;
  known = applied(newest);
  cluster_.SetAddedGroups(std::move(added));
}

void StreamSim::EndCells() {
  const Cells& cells = cluster_.cells();
  for (uint32_t i = 1; i < cells.all().size(); ++i) {
    const std::optional<GroupId> group = cells.AnyGroupOf(i);
    if (!group || !cells.IsLeaving(*group)) continue;
    const int leader = cluster_.LeaderOf(kMetaGroup);
    if (leader < 0) return;
    GroupLoop& loop = *cluster_.node(leader).loop();
    if (GroupsToHandOver(cells, i, loop.KnownNodes()) > 0) continue;
    loop.Propose(ProposalOfCommand(
        kMetaGroup, CellCommand(i + 1, CellState::kGone).SerializeAsString(),
        kTimeout, [](const ProposalOutcome&) {}));
    cluster_.node(leader).Wake();
  }
}

// Of another cell's group as its leader has it, once that has applied all.
absl::StatusOr<std::vector<ProducerRow>> StreamSim::ProducersOf(
    int node, GroupId group, ShardKey shard) {
  if (cluster_.node(node).loop()->HasGroup(group))
    return cluster_.node(node).state().ProducersOf(group, shard);
  const int leader = cluster_.LeaderOf(group);
  if (leader < 0) return absl::UnavailableError("no leader");
  const SimState& state = cluster_.node(leader).state();
  if (state.Applied(group).index <
      cluster_.node(leader).ReportOf(group).commit_index)
    return absl::UnavailableError("not applied yet");
  return state.ProducersOf(group, shard);
}

void StreamSim::RestartLater(int node) {
  cluster_.events().After(kDownTime, [this, node] {
    if (!cluster_.node(node).up()) cluster_.node(node).Start();
  });
}

void StreamSim::Arm(const KillAt& kill) {
  kill_ = kill;
  proposals_ = 0;
  killed_ = false;
}

int StreamSim::AnyNodeUp() {
  const int count = cluster_.node_count();
  const int first =
      static_cast<int>(cluster_.random().Below(static_cast<uint64_t>(count)));
  for (int i = 0; i < count; ++i) {
    const int node = (first + i) % count;
    if (cluster_.node(node).up() && cluster_.HasGroup(node, kMetaGroup))
      return node;
  }
  return -1;
}

absl::Status StreamSim::Commit(const v1::Command& command) {
  absl::Status status = absl::UnavailableError("not answered");
  for (int attempt = 0; attempt < 20; ++attempt) {
    const int node = AnyNodeUp();
    auto answer = std::make_shared<std::optional<absl::Status>>();
    if (node >= 0) {
      cluster_.node(node).loop()->Propose(
          ProposalOfCommand(kMetaGroup, command.SerializeAsString(), kTimeout,
                            [answer](const ProposalOutcome& outcome) {
                              *answer = outcome.status;
                            }));
      cluster_.node(node).Wake();
    }
    cluster_.RunUntil([&] { return answer->has_value(); }, 5 * kSecond);
    if (!answer->has_value()) continue;
    status = **answer;
    if (ReasonOf(status) != ErrorReason::kNoLeader) return status;
  }
  return status;
}

absl::Status StreamSim::AddCell() {
  const auto first =
      static_cast<int>(cluster_.cells().all().size()) * SimCluster::kNodes;
  if (first == cluster_.node_count())
    return absl::NotFoundError("nobody waits to be taken in");
  v1::Command command;
  v1::AddGroupsCommand& add = *command.mutable_add_groups();
  add.set_before(cluster_.group_count());
  add.set_after(add.before() + kGroupsOfCell);
  for (int i = first; i < first + SimCluster::kNodes; ++i) {
    const SimNode& node = cluster_.node(i);
    if (!node.up()) return absl::UnavailableError("one of them is down");
    v1::GroupFounder& founder = *add.add_founders();
    founder.set_node(node.id().value());
    founder.set_incarnation(node.incarnation());
    founder.set_peer_address("simulated");
  }
  return Commit(command);
}

std::shared_ptr<const Stream> StreamSim::Find(const std::string& name) {
  int node = cluster_.LeaderOf(kMetaGroup);
  if (node < 0 || !cluster_.node(node).up()) node = AnyNodeUp();
  if (node < 0) return nullptr;
  return cluster_.node(node).state().catalog().Find(name);
}

std::shared_ptr<const Stream> StreamSim::Settle(const std::string& name) {
  cluster_.RunUntil(
      [&] {
        if (!cluster_.MajoritiesServe()) return false;
        const auto stream = Find(name);
        return stream == nullptr || IsSettled(*stream);
      },
      kSettleLimit);
  return Find(name);
}

// --- producers ---

void StreamSim::StartProducers(const std::string& stream, int keys) {
  stream_ = stream;
  for (int i = 0; i < keys; ++i) {
    producers_.push_back({absl::StrCat("key", producers_.size()), {}});
    PutAgain(producers_.size() - 1);
  }
  exactly_once_.Start(keys);
}

void StreamSim::StopProducers() {
  stream_.clear();
  exactly_once_.Stop();
}

std::optional<PutTarget> StreamSim::Route(int at, const std::string& key) {
  const auto stream = cluster_.node(at).state().catalog().Find(stream_);
  if (stream == nullptr) return std::nullopt;
  const absl::StatusOr<const Shard*> shard = ShardOf(*stream, key, "");
  if (!shard.ok()) {
    cluster_.history().Fail("routing", "no shard");
    return std::nullopt;
  }
  return PutTarget{(*shard)->group,
                   {stream->id, (*shard)->NewestExtent().log},
                   (*shard)->index,
                   stream};
}

void StreamSim::PutAgain(size_t producer) {
  const auto pause =
      static_cast<Micros>(cluster_.random().Between(1, 30 * kMillisecond));
  cluster_.events().After(pause, [this, producer] { PutNext(producer); });
}

void StreamSim::PutNext(size_t number) {
  if (stream_.empty()) return;
  const int at = AnyNodeUp();
  if (at < 0) return PutAgain(number);
  SimNode& node = cluster_.node(at);
  const std::optional<PutTarget> target = Route(at, producers_[number].key);
  if (!target.has_value()) return PutAgain(number);
  const GroupId group = target->group;
  const ShardKey key = target->log;
  const RecordId record =
      cluster_.history().NewRecord(Lane{node.id(), node.life(), group, key});
  auto body = std::make_shared<ProposalBody>();
  PutBatch& put = body->puts.emplace_back();
  put.shard = key;
  put.record_count = 1;
  AppendRecord({absl::StrCat(record), producers_[number].key}, &put.batch);

  const uint64_t life = node.life();
  auto answered = std::make_shared<bool>(false);
  node.loop()->Propose(
      {group, std::move(body), kTimeout,
       [this, number, record, target = *target,
        answered](const ProposalOutcome& outcome) {
         *answered = true;
         PutAgain(number);
         const absl::Status status =
             outcome.status.ok() ? outcome.places[0].status : outcome.status;
         if (ReasonOf(status) == ErrorReason::kOutcomeUnknown) return;
         if (!status.ok())
           return cluster_.history().OnRefused(record, status.ToString());
         const FoundRecord found =
             FindRecord(target, target.log.shard, outcome.places[0].first);
         cluster_.history().OnAcked(record, found.group, found.in_log);
         producers_[number].acked.push_back(
             {record, found.shard, found.counter});
         ++acked_;
       }});
  node.Wake();
  // Nobody answers for a node that was killed.
  cluster_.events().After(
      absl::ToInt64Microseconds(kTimeout) + kSecond,
      [this, at, life, number, answered] {
        const SimNode& asked = cluster_.node(at);
        if (!*answered && (!asked.up() || asked.life() != life))
          PutAgain(number);
      });
}

// --- checks ---

bool StreamSim::IsQuiet() {
  if (!cluster_.AllEqual()) return false;
  const auto streams = cluster_.node(0).state().catalog().List("", 1000);
  return std::all_of(streams.begin(), streams.end(),
                     [](const auto& stream) { return IsSettled(*stream); });
}

void StreamSim::HealAndCheck() {
  StopProducers();
  cluster_.HealAndCheck(kSettleLimit);
  if (!cluster_.RunUntil([this] { return IsQuiet(); }, kSettleLimit))
    cluster_.history().Fail("heals", "a stream is not ACTIVE in the end");
  if (!cluster_.RunUntil([this] { return workers_.AllDone(); }, kSettleLimit))
    cluster_.history().Fail("heals", "a shard is not read in the end");
  CheckOrder();
  CheckShards();
  workers_.CheckAllDone();
}

std::vector<const StreamSim::Producer*> StreamSim::AllProducers() const {
  std::vector<const Producer*> all;
  for (const Producer& producer : producers_) all.push_back(&producer);
  for (const Producer& producer : exactly_once_.producers())
    all.push_back(&producer);
  return all;
}

void StreamSim::CheckOrder() {
  for (const Producer* producer : AllProducers()) {
    const SimProducers::Place* before = nullptr;
    for (const SimProducers::Place& place : producer->acked) {
      const bool in_order =
          before == nullptr || before->shard < place.shard ||
          (before->shard == place.shard && before->counter < place.counter);
      if (!in_order) {
        cluster_.history().Fail(
            "key_order",
            absl::StrCat(producer->key, ": record ", place.record,
                         " stands in shard ", place.shard.value(), " before ",
                         before->record, " in shard ", before->shard.value()));
      }
      before = &place;
    }
  }
}

// Its group knows it as the catalogue does.
void StreamSim::CheckExtent(const Stream& stream, const Shard& shard,
                            const Extent& extent) {
  const std::string name = NameOf(stream, shard.index);
  History& history = cluster_.history();
  const int holder = cluster_.HolderOf(extent.group, 0);
  if (holder < 0)
    return history.Fail("catalogue", name + " is in a group that is gone");
  const auto& logs =
      cluster_.node(holder).state().TablesOf(extent.group).shards;
  const auto log = logs.find({stream.id, extent.log});
  if (log == logs.end() || !log->second.exists())
    return history.Fail("catalogue", name + " is not open in its group");
  std::optional<Counter> end = log->second.end;
  if (end) end = extent.InShard(*end);
  if (end != (extent.end > 0 ? extent.end : shard.end))
    history.Fail("catalogue", name + " has two ends");
  if (log->second.retention != stream.retention)
    history.Fail("catalogue", name + " has another retention");
}

void StreamSim::CheckShards() {
  const SimState& state = cluster_.node(0).state();
  std::set<std::pair<GroupId, ShardKey>> known;
  for (const auto& stream : state.catalog().List("", 1000)) {
    for (const Shard& shard : stream->shards) {
      for (const Extent& extent : shard.Extents()) {
        const ShardKey log{stream->id, extent.log};
        known.insert({extent.group, log});
        CheckExtent(*stream, shard, extent);
      }
    }
  }
  for (uint32_t group = 1; group < cluster_.group_count(); ++group) {
    const int holder = cluster_.HolderOf(GroupId(group), 0);
    if (holder < 0) continue;
    const SimState& held = cluster_.node(holder).state();
    for (const auto& [shard, record] : held.TablesOf(GroupId(group)).shards) {
      if (!record.exists() || known.contains({GroupId(group), shard}) ||
          shard.stream >= kFirstJournalStream)
        continue;
      cluster_.history().Fail(
          "catalogue",
          absl::StrCat("shard ", shard.shard.value(), " of stream ",
                       shard.stream.value(), " is open and nobody's"));
    }
  }
  for (const Producer* producer : AllProducers()) {
    for (const SimProducers::Place& place : producer->acked) {
      const auto streams = state.catalog().List("", 1000);
      if (streams.empty()) break;
      const Shard* const shard = streams.front()->FindShard(place.shard);
      if (shard != nullptr && shard->end && place.counter >= *shard->end) {
        cluster_.history().Fail("shard_end",
                                absl::StrCat("record ", place.record,
                                             " stands behind its shard's end"));
      }
    }
  }
}

}  // namespace trireme::sim
