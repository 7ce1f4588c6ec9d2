#include "server/base/api/work_pool.h"

#include <string>

#include "gtest/gtest.h"

namespace trireme {
namespace {

TEST(WorkPoolTest, BulkJobsAndOtherJobsTakeTurnsAndDoNotCrowdEachOtherOut) {
  WorkPool pool("pool", /*threads=*/0, /*queue_max=*/4);
  std::string order;
  for (int i = 0; i < 5; ++i) {
    WorkPool::Job bulk = [&order] { order += 'b'; };
    EXPECT_EQ(pool.TryScheduleBulk(bulk), i < 4);
  }
  pool.Schedule([&order] { order += '1'; });
  WorkPool::Job other = [&order] { order += '2'; };
  EXPECT_TRUE(pool.TrySchedule(other));
  while (pool.RunOne()) {
  }
  EXPECT_EQ(order, "1b2bbb");
}

}  // namespace
}  // namespace trireme
