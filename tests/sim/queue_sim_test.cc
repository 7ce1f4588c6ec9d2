// A queue in the simulator: whoever leads its journal's group takes it over by
// the product's own steps and keeps it, while nodes crash, networks part and
// clocks jump. A record whose acknowledgement was answered is never given
// again, and one that nobody acknowledged is not lost.
#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "server/queues/queue_takeover.h"
#include "spdlog/spdlog.h"
#include "storage/base/errors.h"
#include "tests/sim/seeds.h"
#include "tests/sim/sim_faults.h"
#include "tests/sim/stream_sim.h"
#include "tests/unit/storage/tables/table_commands_fixture.h"
#include "trireme/v1/table_commands.pb.h"

namespace trireme::sim {
namespace {

constexpr char kTable[] = "queues";
constexpr char kKey[] = "q";
constexpr GroupId kHome(1);
constexpr int kReceivers = 4;
constexpr absl::Duration kStepTimeout = absl::Seconds(5);

// A node in one of its lives: nothing that it was asked is answered after that.
class LivingNode : public Replicas {
 public:
  LivingNode(SimCluster* cluster, int number)
      : cluster_(*cluster),
        number_(number),
        life_(cluster->node(number).life()) {}

  SimNode& node() const { return cluster_.node(number_); }
  bool lives() const { return node().up() && node().life() == life_; }
  bool Leads() const {
    return lives() && node().loop()->LeaderOf(kHome) == node().id();
  }

  NodeId self() const override { return node().id(); }
  NodeId LeaderOf(GroupId group) const override {
    return node().loop()->LeaderOf(group);
  }
  std::vector<KnownNode> KnownNodes() const override { return {}; }
  void Propose(Proposal proposal) override {
    if (!lives()) return;
    node().loop()->Propose(std::move(proposal));
    node().Wake();
  }
  void ReadBarrier(Barrier barrier) override {
    if (!lives()) return;
    node().loop()->ReadBarrier(std::move(barrier));
    node().Wake();
  }

 private:
  SimCluster& cluster_;
  const int number_;
  const uint64_t life_;
};

// Blocks by running the cluster meanwhile: others act between any two steps.
class SimSteps : public TakeoverSteps {
 public:
  SimSteps(SimCluster* cluster, LivingNode* node)
      : cluster_(*cluster), node_(*node) {}

  absl::Status UpdateRow(RowChange change) override {
    while (node_.lives()) {
      const ItemTables& items = node_.node().state().TablesOf(kMetaGroup).items;
      const auto* const table = items.Find(kTable);
      const StoredItem* const item = FindItem(table->second, kKey);
      v1::QueueRow row;
      EXPECT_TRUE(row.ParseFromString(*item->bytes));
      absl::Status changed = change(&row);
      if (!changed.ok()) return changed;
      auto body = std::make_shared<ProposalBody>();
      body->command =
          PutItem(table->first, kKey, row.SerializeAsString(), item->version)
              .SerializeAsString();
      const ProposalOutcome outcome = Propose(kMetaGroup, std::move(body));
      if (!outcome.status.ok()) return outcome.status;
      v1::WriteItemsReply reply;
      EXPECT_TRUE(reply.ParseFromString(outcome.reply));
      if (reply.conflicts().empty()) return absl::OkStatus();
      cluster_.Run(50 * kMillisecond);
    }
    return absl::UnavailableError("the node crashed");
  }

  ProposalOutcome Propose(GroupId group,
                          std::shared_ptr<const ProposalBody> body) override {
    const auto answer = std::make_shared<std::optional<ProposalOutcome>>();
    node_.Propose(
        {group, std::move(body), kStepTimeout,
         [answer](ProposalOutcome outcome) { *answer = std::move(outcome); }});
    while (node_.lives() && !answer->has_value())
      cluster_.Run(10 * kMillisecond);
    if (answer->has_value()) return **answer;
    ProposalOutcome lost;
    lost.status = absl::UnavailableError("the node crashed");
    return lost;
  }

  absl::Status Read(const LogPlace& place, TakeBatch take) override {
    const auto fresh = std::make_shared<std::optional<absl::Status>>();
    node_.ReadBarrier({place.group, kStepTimeout, [fresh](absl::Status status) {
                         *fresh = std::move(status);
                       }});
    while (node_.lives() && !fresh->has_value())
      cluster_.Run(10 * kMillisecond);
    if (!fresh->has_value()) return absl::UnavailableError("it crashed");
    if (!(*fresh)->ok()) return **fresh;
    for (const std::string& batch :
         node_.node().state().BatchesOf(place.group, place.log)) {
      absl::Status taken = take(batch);
      if (!taken.ok()) return taken;
    }
    return absl::OkStatus();
  }

 private:
  SimCluster& cluster_;
  LivingNode& node_;
};

// Keepers on all nodes, and those who receive from them.
class QueueWorld {
 public:
  explicit QueueWorld(StreamSim* sim) : cluster_(sim->cluster()) {
    EXPECT_TRUE(sim->Commit(CreateItemTable(kTable)).ok());
    v1::QueueRow row;
    row.set_name(kKey);
    const ItemTables& items = cluster_.node(cluster_.LeaderOf(kMetaGroup))
                                  .state()
                                  .TablesOf(kMetaGroup)
                                  .items;
    EXPECT_TRUE(sim->Commit(PutItem(items.Find(kTable)->first, kKey,
                                    row.SerializeAsString()))
                    .ok());
  }

  void Start() {
    for (int i = 0; i < SimCluster::kNodes; ++i) LookLater(i);
    for (int i = 0; i < kReceivers; ++i) ReceiveLater();
  }
  void EndRecords() { is_draining_ = true; }
  // After that: what is open is received until it is acknowledged.
  void Drain() {
    const auto is_done = [this] {
      const Keeper* const keeper = AnyKeeper().get();
      return keeper != nullptr && keeper->state.open() == 0 &&
             keeper->node->Leads();
    };
    EXPECT_TRUE(cluster_.RunUntil(is_done, 300 * kSecond))
        << "records stay open";
  }
  // After Drain.
  void CheckAll() {
    const auto keeper = AnyKeeper();
    ASSERT_NE(keeper, nullptr);
    const Counter end = keeper->state.NextOf(ShardIndex(0)).value_or(0);
    for (Counter counter = 0; counter < end; ++counter)
      EXPECT_TRUE(tried_.contains(counter)) << counter << " was lost";
    for (const auto& [counter, at] : acknowledged_)
      EXPECT_LT(counter, end) << "what was acknowledged is forgotten";
  }
  size_t acknowledged() const { return acknowledged_.size(); }
  int given_again() const { return given_again_; }
  int takeovers() const { return takeovers_; }

 private:
  struct Keeper {
    std::shared_ptr<LivingNode> node;
    QueueState state;
    std::shared_ptr<QueueJournal> journal;
    Micros began = 0;
    int64_t began_ms = 0;  // By the queue's clock.
    bool has_ended = false;
  };
  int64_t NowMs(const Keeper& keeper) const {
    return keeper.began_ms +
           (cluster_.events().now() - keeper.began) / kMillisecond;
  }
  using KeeperPtr = std::shared_ptr<Keeper>;

  void LookLater(int node) {
    cluster_.events().After(cluster_.random().Between(50, 400) * kMillisecond,
                            [this, node] {
                              LookLater(node);
                              Look(node);
                            });
  }
  void Look(int number) {
    const auto node = std::make_shared<LivingNode>(&cluster_, number);
    if (!node->lives() || !node->Leads() || is_busy_[number]) return;
    const KeeperPtr& keeper = keepers_[number];
    // Now and then it begins its journal anew.
    if (keeper != nullptr && keeper->node->lives() && !keeper->has_ended &&
        cluster_.random().Below(20) != 0)
      return;
    is_busy_[number] = true;
    TakeOver(number, node);
    is_busy_[number] = false;
  }
  void TakeOver(int number, const std::shared_ptr<LivingNode>& node) {
    const ItemTables& items = node->node().state().TablesOf(kMetaGroup).items;
    const auto* const table = items.Find(kTable);
    const StoredItem* const item =
        table == nullptr ? nullptr : FindItem(table->second, kKey);
    v1::QueueRow row;
    if (item == nullptr || !row.ParseFromString(*item->bytes)) return;
    SimSteps steps(&cluster_, node.get());
    nodes_.push_back(node);  // As long as the journal may be written.
    auto kept = TakeQueueOver(
        &steps, node.get(), row, {kHome, 24, node->node().clock().WallNow()},
        [] { return absl::StatusOr<QueueState>(QueueState()); });
    if (!kept.ok() || !node->lives()) return;
    ++takeovers_;
    const int64_t began_ms = kept->state.now_ms();
    keepers_[number] = std::make_shared<Keeper>(
        Keeper{node, std::move(kept->state), std::move(kept->journal),
               cluster_.events().now(), began_ms});
  }

  // Null: there is none, or it does not know yet that it is none any more.
  KeeperPtr AnyKeeper() {
    const int first = static_cast<int>(cluster_.random().Between(0, 2));
    for (int i = 0; i < SimCluster::kNodes; ++i) {
      const KeeperPtr& keeper = keepers_[(first + i) % SimCluster::kNodes];
      if (keeper != nullptr && keeper->node->lives() && !keeper->has_ended)
        return keeper;
    }
    return nullptr;
  }
  // `done` is not called for a node that crashes.
  void Change(const KeeperPtr& keeper, v1::QueueChange::Kind kind,
              Counter counter, std::function<void()> done) {
    v1::QueueChange change;
    change.set_kind(kind);
    change.set_at_ms(NowMs(*keeper));
    change.set_visible_ms(change.at_ms() +
                          cluster_.random().Between(200, 3'000));
    change.add_shards(0);
    change.add_counters(counter);
    keeper->state.Apply(change);
    keeper->journal->Append(
        std::move(change),
        [keeper, done = std::move(done)](const absl::Status& written) {
          if (!written.ok()) keeper->has_ended = true;
          if (written.ok()) done();
        });
  }

  void ReceiveLater() {
    cluster_.events().After(cluster_.random().Between(1, 60) * kMillisecond,
                            [this] {
                              ReceiveLater();
                              Receive();
                            });
  }
  void Receive() {
    const KeeperPtr keeper = AnyKeeper();
    if (keeper == nullptr) return;
    keeper->state.Advance(NowMs(*keeper));
    const auto visible = keeper->state.Visible(/*dead=*/false, 1);
    if (visible.empty() && is_draining_) return;
    const Counter counter =
        visible.empty() ? keeper->state.NextOf(ShardIndex(0)).value_or(0)
                        : visible[0].counter;
    given_again_ += !visible.empty();
    Change(
        keeper, v1::QueueChange::KIND_RECEIVED, counter,
        [this, counter, asked_at = cluster_.events().now()] {
          const auto done = acknowledged_.find(counter);
          EXPECT_TRUE(done == acknowledged_.end() || done->second >= asked_at)
              << counter << " was given when it was acknowledged";
          if (cluster_.random().Below(4) != 0) AcknowledgeLater(counter);
        });
  }
  void AcknowledgeLater(Counter counter) {
    cluster_.events().After(
        cluster_.random().Between(0, 500) * kMillisecond, [this, counter] {
          const KeeperPtr keeper = AnyKeeper();
          if (keeper == nullptr) return;
          tried_.insert(counter);
          Change(keeper, v1::QueueChange::KIND_SETTLED, counter,
                 [this, counter] {
                   acknowledged_.try_emplace(counter, cluster_.events().now());
                 });
        });
  }

  SimCluster& cluster_;
  bool is_draining_ = false;
  std::map<int, KeeperPtr> keepers_;
  std::map<int, bool> is_busy_;
  std::vector<std::shared_ptr<LivingNode>> nodes_;
  std::set<Counter> tried_;  // To be acknowledged.
  std::map<Counter, Micros> acknowledged_;
  int given_again_ = 0;
  int takeovers_ = 0;
};

void RunSeed(uint64_t seed) {
  SCOPED_TRACE(seed);
  StreamSim sim(seed);
  QueueWorld queue(&sim);
  queue.Start();
  SimFaults faults(&sim.cluster());
  faults.Start();
  sim.cluster().Run(60 * kSecond);
  faults.Stop();
  queue.EndRecords();  // Replicas are equal only at rest.
  sim.HealAndCheck();
  queue.Drain();
  queue.CheckAll();
  EXPECT_GT(queue.acknowledged(), 50u);
  EXPECT_GT(queue.given_again(), 10);
  EXPECT_GT(queue.takeovers(), 2);
  for (const std::string& failure : sim.cluster().history().failures())
    ADD_FAILURE() << failure;
}

TEST(QueueSimTest, RecordsAreGivenUntilTheyAreAcknowledgedWhateverFails) {
  spdlog::set_level(spdlog::level::off);
  ForEachSeed(20, RunSeed);
}

}  // namespace
}  // namespace trireme::sim
