// A cluster of one to five cells: cells come, are drained and go, shards move
// between them, and whoever leads, moves or holds anything may die meanwhile.
// What must hold is in stream_sim.h and sim_workers.h; neither knows of cells.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdio>
#include <memory>
#include <vector>

#include "spdlog/spdlog.h"
#include "tests/sim/seeds.h"
#include "tests/sim/sim_faults.h"
#include "tests/sim/stream_commands.h"
#include "tests/sim/stream_sim.h"

namespace trireme::sim {
namespace {

constexpr char kCellStream[] = "orders";

// Somebody who changes the cluster by dice.
class Operator {
 public:
  explicit Operator(StreamSim* sim) : sim_(sim) {}

  int added() const { return added_; }
  int moves() const { return moves_; }
  int removed() const {
    const auto& cells = sim_->cluster().cells().all();
    return static_cast<int>(
        std::count_if(cells.begin(), cells.end(),
                      [](const auto& cell) { return cell.empty(); }));
  }

  void DoSomething() {
    switch (random().Below(9)) {
      case 0:
      case 1:
        added_ += sim_->AddCell().ok() ? 1 : 0;
        break;
      case 2:
        (void)SetState(random().Chance(0.7) ? CellState::kDrained
                                            : CellState::kServes);
        break;
      case 3:
        (void)SetState(CellState::kRemoved);
        break;
      case 4:
        LetRecordsExpire();
        break;
      case 5:
        (void)SetState(CellState::kLeaves);
        break;
      default:
        MoveShards();
    }
  }

 private:
  Random& random() { return sim_->cluster().random(); }

  absl::Status SetState(CellState state) {
    const size_t cells = sim_->cluster().cells().all().size();
    if (cells == 1) return absl::NotFoundError("there is one cell only");
    return sim_->Commit(
        CellCommand(static_cast<uint32_t>(random().Between(2, cells)), state));
  }
  // All of them from drained cells, else one anywhere.
  void MoveShards() {
    const std::shared_ptr<const Stream> stream = sim_->Find(kCellStream);
    if (stream == nullptr) return;
    const Cells& cells = sim_->cluster().cells();
    const uint32_t groups = cells.group_count();
    v1::Command moves;
    for (const uint32_t position : stream->open) {
      const Shard& shard = stream->shards[position];
      const GroupId to(static_cast<uint32_t>(random().Between(1, groups - 1)));
      const bool must = cells.IsDrained(shard.group);
      if (to == shard.group || cells.IsDrained(to)) continue;
      if (!must && !random().Chance(0.5)) continue;
      moves.MergeFrom(MoveCommand(*stream, shard.index.value(), to));
    }
    if (moves.has_move_shards() && sim_->Commit(moves).ok()) ++moves_;
  }
  void LetRecordsExpire() {
    // Whether a record of yesterday was put already, nobody knows.
    sim_->StopProducers();
    sim_->cluster().Run(5 * kSecond);
    for (int i = 0; i < sim_->cluster().node_count(); ++i)
      sim_->cluster().node(i).clock().Suspend(absl::Hours(27));
    sim_->cluster().Run(70 * kSecond);  // Their logs are looked for by then.
    sim_->StartProducers(kCellStream, 2);
  }

  StreamSim* const sim_;
  int added_ = 0;
  int moves_ = 0;
};

void RunCellSeed(uint64_t seed) {
  SCOPED_TRACE(seed);
  StreamSim sim(seed, 1 + static_cast<int>(seed % 5));
  ASSERT_TRUE(sim.Commit(CreateCommand(kCellStream, 3)).ok());
  ASSERT_NE(sim.Settle(kCellStream), nullptr);
  sim.StartProducers(kCellStream, 2);
  sim.workers().Start(kCellStream, 2);
  SimFaults faults(&sim.cluster());
  faults.Start();
  Operator changes(&sim);
  for (int round = 0; round < 15; ++round) {
    sim.cluster().Run(2 * kSecond);
    changes.DoSomething();
  }
  faults.Stop();
  sim.HealAndCheck();
  EXPECT_GT(sim.acked(), 20u);
  EXPECT_GT(sim.exactly_once().acked(), 20u);
  std::printf(
      "  seed %u: %d cells came and %d went, %d times shards moved, %u "
      "records\n",
      static_cast<unsigned>(seed), changes.added(), changes.removed(),
      changes.moves(), static_cast<unsigned>(sim.acked()));
  for (const std::string& failure : sim.cluster().history().failures())
    ADD_FAILURE() << failure;
}

TEST(CellSimTest, NothingIsLostWhereverCellsComeAndGo) {
  spdlog::set_level(spdlog::level::off);
  ForEachSeed(10, RunCellSeed);
}

}  // namespace
}  // namespace trireme::sim
