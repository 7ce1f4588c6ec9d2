#include "server/base/api/task.h"

#include <optional>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "server/base/api/await.h"
#include "server/base/api/when_all.h"
#include "server/base/api/work_pool.h"

namespace trireme {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class TaskTest : public ::testing::Test {
 protected:
  // Returns what the test passes to its entry in `waiting_`.
  Task<int> Park(std::string name) {
    const absl::Cleanup note_end = [&] { ended_.push_back(name); };
    const auto begin = [this](Resume<int> resume) {
      waiting_.push_back(std::move(resume));
    };
    co_return co_await Suspend<int>(begin);
  }
  Task<int> Double() {
    const absl::Cleanup note_end = [this] { ended_.emplace_back("outer"); };
    const int number = co_await Park("inner");
    co_return 2 * number;
  }
  Task<std::vector<int>> ParkThree() {
    const absl::Cleanup note_end = [this] { ended_.emplace_back("all"); };
    std::vector<Task<int>> tasks;
    for (const char* name : {"a", "b", "c"}) tasks.push_back(Park(name));
    co_return co_await WhenAll(std::move(tasks));
  }

  static Task<int> One() { co_return 1; }
  static Task<int> Count(int times) {
    int sum = 0;
    for (int i = 0; i < times; ++i) sum += co_await One();
    co_return sum;
  }
  Task<int> Throw() {
    co_await Park("thrower");
    throw std::runtime_error("as planned");
  }
  Task<std::string> Catch() {
    try {
      co_await Throw();
    } catch (const std::runtime_error& error) {
      co_return error.what();
    }
    co_return "nothing";
  }
  static Task<absl::StatusOr<std::thread::id>> ThreadAfter(WorkPool* pool) {
    co_await pool->Enter();
    co_return std::this_thread::get_id();
  }

  std::vector<std::string> ended_;
  std::vector<Resume<int>> waiting_;
};

TEST_F(TaskTest, ATaskRunsFromItsStartToItsFirstWait) {
  Task<int> task = Double();
  EXPECT_THAT(waiting_, IsEmpty());
  std::optional<int> result;
  Start(std::move(task), [&](int number) { result = number; });
  ASSERT_EQ(waiting_.size(), 1U);
  EXPECT_EQ(result, std::nullopt);
  waiting_[0](21);
  EXPECT_EQ(result, 42);
  EXPECT_THAT(ended_, ElementsAre("inner", "outer"));
}

TEST_F(TaskTest, ADroppedResumeDestroysTheCallersFromTheInside) {
  Start(Double(), [](int) { ADD_FAILURE(); });
  waiting_.clear();
  EXPECT_THAT(ended_, ElementsAre("inner", "outer"));
}

TEST_F(TaskTest, ALoopOverTasksThatDoNotWaitKeepsItsStack) {
  int result = 0;
  Start(Count(1'000'000), [&](int sum) { result = sum; });
  EXPECT_EQ(result, 1'000'000);
}

TEST_F(TaskTest, AnExceptionReachesTheAwaitingCoroutine) {
  std::string caught;
  Start(Catch(), [&](std::string what) { caught = std::move(what); });
  waiting_[0](0);
  EXPECT_EQ(caught, "as planned");
}

// The pool often runs the job before the caller has finished suspending.
TEST_F(TaskTest, ACoroutineAlwaysContinuesOnThePoolThatItEnters) {
  WorkPool pool("test", 2, 10);
  for (int i = 0; i < 5'000; ++i)
    ASSERT_NE(Await(ThreadAfter(&pool)).value(), std::this_thread::get_id());
}

TEST_F(TaskTest, AStoppedPoolEndsABlockingWait) {
  WorkPool pool("test", 1, 10);
  pool.Stop();
  EXPECT_TRUE(absl::IsUnavailable(Await(ThreadAfter(&pool)).status()));
}

TEST_F(TaskTest, AFullPoolLetsTheCoroutineContinueWhereItIs) {
  WorkPool pool("test", 0, 1);
  std::vector<bool> entered;
  for (int i = 0; i < 2; ++i)
    Start(pool.TryEnter(), [&](bool result) { entered.push_back(result); });
  EXPECT_THAT(entered, ElementsAre(false));
  pool.RunOne();
  EXPECT_THAT(entered, ElementsAre(false, true));
}

TEST_F(TaskTest, WhenAllRunsTasksConcurrentlyAndKeepsTheirOrder) {
  std::vector<int> results;
  Start(ParkThree(), [&](std::vector<int> all) { results = std::move(all); });
  ASSERT_EQ(waiting_.size(), 3U);
  for (const int index : {2, 0, 1}) waiting_[index](10 + index);
  EXPECT_THAT(results, ElementsAre(10, 11, 12));
}

TEST_F(TaskTest, WhenAllOutlivesItsOtherTasksIfOneIsDropped) {
  Start(ParkThree(), [](const std::vector<int>&) { ADD_FAILURE(); });
  waiting_[1] = {};
  waiting_[0](0);
  EXPECT_THAT(ended_, ElementsAre("b", "a"));
  waiting_[2](0);
  EXPECT_THAT(ended_, ElementsAre("b", "a", "c", "all"));
}

}  // namespace
}  // namespace trireme
