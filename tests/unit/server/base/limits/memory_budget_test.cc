#include "server/base/limits/memory_budget.h"

#include <optional>

#include "gtest/gtest.h"
#include "server/delivery/channels/batch_memory.h"
#include "tests/unit/server/broker/broker_fixture.h"

namespace trireme {
namespace {

class MemoryBudgetTest : public ::testing::Test {
 protected:
  using Share = MemoryBudget::Share;

  void PassSeconds(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      clock_.Advance(absl::Seconds(1));
      budget_.EvictStalled();
    }
  }

  ManualClock clock_;
  MemoryBudget budget_{100, &clock_};
};

TEST_F(MemoryBudgetTest, WorkWaitsInOrderForItsShare) {
  std::optional<Share> first(std::in_place, &budget_,
                             MemoryBudget::Request{60});
  int grants = 0;
  const Share large(&budget_, {.bytes = 70, .on_granted = [&] { ++grants; }});
  const Share small(&budget_, {10});
  EXPECT_TRUE(first->is_granted());
  EXPECT_FALSE(small.is_granted());
  EXPECT_EQ(budget_.usage().waiting, 2U);
  first.reset();
  EXPECT_TRUE(large.is_granted() && small.is_granted());
  EXPECT_EQ(grants, 1);
  EXPECT_EQ(budget_.usage().bytes, 80U);
}

TEST_F(MemoryBudgetTest, ASearchOvertakesAllButTheFirstRequest) {
  std::optional<Share> holder(std::in_place, &budget_,
                              MemoryBudget::Request{60});
  const Share first(&budget_, {60});
  const Share second(&budget_, {40});
  const Share search(&budget_, {.bytes = 40, .is_urgent = true});
  EXPECT_FALSE(search.is_granted());
  holder.reset();
  EXPECT_TRUE(first.is_granted() && search.is_granted());
  EXPECT_FALSE(second.is_granted());
}

TEST_F(MemoryBudgetTest, OneSlowHolderIsProtectedForItsTime) {
  const Share slow(&budget_, {.bytes = 50, .protection = absl::Seconds(12)});
  const Share also_slow(&budget_,
                        {.bytes = 50, .protection = absl::Seconds(12)});
  const Share waiting(&budget_, {100});
  PassSeconds(11);
  EXPECT_FALSE(slow.must_yield());
  EXPECT_TRUE(also_slow.must_yield());
  PassSeconds(1);
  EXPECT_TRUE(slow.must_yield());
}

TEST_F(MemoryBudgetTest, ARequestBeyondTheCapacityRunsAlone) {
  const Share huge(&budget_, {1'000});
  EXPECT_TRUE(huge.is_granted());
  EXPECT_FALSE(Share(&budget_, {1}).is_granted());
}

TEST_F(MemoryBudgetTest, AnOverdraftStopsGrantsUntilItIsGivenBack) {
  Share holder(&budget_, {60});
  EXPECT_TRUE(holder.TryGrowTo(100));
  EXPECT_FALSE(holder.TryGrowTo(101));
  holder.Resize(120);
  Share next(&budget_, {1});
  EXPECT_FALSE(next.Await([] { return true; }));
  holder.Resize(99);
  EXPECT_TRUE(next.is_granted());
}

TEST_F(MemoryBudgetTest, OnlyTheStalledHoldersThatKeepOthersOutMustYield) {
  const Share oldest(&budget_, {40});
  PassSeconds(1);
  const Share stalled(&budget_, {40});
  Share working(&budget_, {20});
  PassSeconds(60);
  EXPECT_FALSE(oldest.must_yield());

  const Share waiting(&budget_, {30});
  working.NoteProgress();
  PassSeconds(2);
  EXPECT_TRUE(oldest.must_yield());
  EXPECT_FALSE(stalled.must_yield() || working.must_yield());
}

TEST_F(MemoryBudgetTest, ASparedHolderStaysUnlessItIsKnownToHang) {
  Share slow(&budget_, {.bytes = 50, .protection = absl::Seconds(3)});
  Share hanging(&budget_, {50});
  slow.Spare(true);
  hanging.Spare(true);
  const Share waiting(&budget_, {100});
  PassSeconds(30);
  EXPECT_FALSE(slow.must_yield());
  EXPECT_TRUE(hanging.must_yield());
  slow.Spare(false);
  PassSeconds(1);
  EXPECT_TRUE(slow.must_yield());
}

TEST_F(MemoryBudgetTest, ACommittingBatchYieldsOnlyBetweenItsRequests) {
  Share share(&budget_, {.bytes = 100, .protection = absl::Seconds(3)});
  BatchMemory batch(&share, {}, /*may_restart=*/true);
  const Share waiting(&budget_, {100});
  batch.SetCommitting(true);
  for (int failures = 0; failures < 2; ++failures) {
    PassSeconds(30);
    EXPECT_FALSE(batch.must_yield());
    batch.NoteFailure();
  }
  EXPECT_TRUE(batch.must_yield());
}

TEST_F(MemoryBudgetTest, APatientRequestEvictsLateAndLetsOthersGoFirst) {
  std::optional<Share> holder(std::in_place, &budget_,
                              MemoryBudget::Request{100});
  const Share patient(&budget_, {100, absl::Minutes(1)});
  PassSeconds(30);
  EXPECT_FALSE(holder->must_yield());
  const Share usual(&budget_, {100});
  PassSeconds(1);
  EXPECT_TRUE(holder->must_yield());
  holder.reset();
  EXPECT_TRUE(usual.is_granted());
  EXPECT_FALSE(patient.is_granted());
}

}  // namespace
}  // namespace trireme
