#include "replication/repair_turn.h"

#include <array>
#include <deque>
#include <optional>
#include <random>

#include "gmock/gmock.h"

namespace trireme {
namespace {

// Three nodes whose reports arrive in order, but after any delay.
class RepairingCell {
 public:
  struct Member {
    std::optional<RepairTurn> turn;
    std::vector<KnownNode> known{3};
    std::array<std::deque<NodeReport>, 3> inbox;
    bool is_corrupt = false;
    bool is_recovering = false;
  };

  explicit RepairingCell(uint64_t seed) : random_(seed) {
    for (uint32_t i = 0; i < 3; ++i) Restart(i);
  }

  void Run(int events) {
    while (events-- > 0) {
      const uint32_t i = random_() % 3;
      const uint32_t choice = random_() % 100;
      if (choice == 0) {
        Restart(i);
      } else if (choice < 3) {
        members[i].is_recovering = false;
      } else if (choice < 25) {
        Step(i);
      } else if (const uint32_t from = random_() % 3;
                 !members[i].inbox[from].empty()) {
        members[i].known[from].report = members[i].inbox[from].front();
        members[i].inbox[from].pop_front();
      }
    }
  }

  std::array<Member, 3> members;
  int repairs = 0;

 private:
  void Restart(uint32_t i) {
    members[i].turn.emplace(
        NodeId(i + 1), std::vector{NodeId(1), NodeId(2), NodeId(3)}, random_());
    members[i].known.assign(3, {});
  }

  void Step(uint32_t i) {
    Member& member = members[i];
    NodeReport& own = member.known[i].report;
    own.node = NodeId(i + 1);
    own.groups = {{.recovering = member.is_recovering,
                   .staleness = absl::ZeroDuration()}};
    if (!member.is_corrupt) {
      member.turn->StepIntact(member.known);
    } else if (member.turn->StepCorrupt(member.known, absl::OkStatus())) {
      for (const Member& any : members) EXPECT_FALSE(any.is_recovering);
      ++repairs;
      member.is_corrupt = false;
      member.is_recovering = true;
      return Restart(i);
    }
    own.repair = member.turn->report();
    for (Member& peer : members) {
      if (&peer != &member) peer.inbox[i].push_back(own);
    }
  }

  std::mt19937_64 random_;
};

TEST(RepairTurnTest, TwoCorruptStoresAreReplacedOneAfterTheOther) {
  for (uint64_t seed = 0; seed < 300; ++seed) {
    SCOPED_TRACE(seed);
    RepairingCell cell(seed);
    cell.Run(100);
    cell.members[seed % 3].is_corrupt = true;
    cell.Run(static_cast<int>(seed % 50));
    cell.members[(seed + 1) % 3].is_corrupt = true;
    cell.Run(5000);
    ASSERT_EQ(cell.repairs, 2);
  }
}

TEST(RepairTurnTest, NoStoreIsDiscardedIfAllAreCorrupt) {
  for (uint64_t seed = 0; seed < 50; ++seed) {
    RepairingCell cell(seed);
    cell.Run(100);
    for (auto& member : cell.members) member.is_corrupt = true;
    cell.Run(2000);
    ASSERT_EQ(cell.repairs, 0) << seed;
  }
}

}  // namespace
}  // namespace trireme
