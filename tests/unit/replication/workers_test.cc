#include "replication/workers.h"

#include <atomic>
#include <vector>

#include "absl/synchronization/barrier.h"
#include "absl/synchronization/blocking_counter.h"
#include "gtest/gtest.h"
#include "replication/crew.h"
#include "tests/unit/replication/manual_stages.h"

namespace trireme {
namespace {

TEST(WorkersTest, ASecondWorkerStartsOnlyForABacklog) {
  ManualStages stages;
  Workers workers(4, /*backlog_min=*/3);
  workers.AddTo(&stages, "work");
  for (const int jobs : {3, 4}) {
    std::vector<size_t> called;
    for (int i = 0; i < jobs; ++i)
      workers.Submit([&](size_t) { called.push_back(stages.called_count()); });
    EXPECT_EQ(stages.called_count(), 1U);
    stages.RunAll();
    EXPECT_EQ(called, std::vector<size_t>(jobs, jobs == 3 ? 0 : 1));
  }
}

TEST(WorkersTest, AllWorkersRunAtTheSameTime) {
  constexpr int kWorkers = 4;
  Workers workers(kWorkers, /*backlog_min=*/1);
  absl::Barrier all_run(kWorkers);
  absl::BlockingCounter done(kWorkers);
  std::atomic<unsigned> numbers = 0;
  Crew crew("crew");
  workers.AddTo(&crew, "work");
  crew.Start(kWorkers);
  for (int i = 0; i < kWorkers; ++i) {
    workers.Submit([&](size_t worker) {
      numbers |= 1U << worker;
      all_run.Block();
      done.DecrementCount();
    });
  }
  done.Wait();
  crew.Stop();
  EXPECT_EQ(numbers, 0b1111U);
  EXPECT_EQ(crew.UsageByStage()["work"].threads, 4U);
  EXPECT_GT(crew.UsageByStage()["work"].cpu, absl::ZeroDuration());
}

TEST(WorkersTest, SharedWorkEndsAfterAllHelpersThatHaveBegun) {
  Workers workers(2, /*backlog_min=*/1);
  Crew crew("crew");
  workers.AddTo(&crew, "work");
  crew.Start(2);
  for (int round = 0; round < 100; ++round) {
    absl::Barrier all_run(3);
    std::atomic<int> ended = 0;
    workers.RunShared(5, [&] {
      all_run.Block();
      ++ended;
    });
    ASSERT_EQ(ended, 3);
  }
  crew.Stop();
}

TEST(WorkersTest, SharedWorkDoesNotWaitForBusyWorkers) {
  ManualStages stages;
  Workers workers(2, /*backlog_min=*/1);
  workers.AddTo(&stages, "work");
  int runs = 0;
  workers.RunShared(2, [&] { ++runs; });
  EXPECT_EQ(runs, 1);
  stages.RunAll();
  EXPECT_EQ(runs, 1);
}

}  // namespace
}  // namespace trireme
