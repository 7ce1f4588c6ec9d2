#include "replication/crew.h"

#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <string>
#include <thread>
#include <vector>

#include "absl/synchronization/mutex.h"
#include "absl/synchronization/notification.h"
#include "gtest/gtest.h"
#include "proto/common/check.h"
#include "storage/base/clock.h"

namespace trireme {
namespace {

absl::Duration Now() { return SystemClock::Get()->MonotonicNow(); }

// Two ends of a connection.
class Pair {
 public:
  Pair() {
    CHECK(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends_.data()) ==
          0);
  }
  ~Pair() {
    for (const int end : ends_) ::close(end);
  }
  void Say(char what) const { CHECK(::send(ends_[0], &what, 1, 0) == 1); }
  int ear() const { return ends_[1]; }
  char Hear() const {
    char what = 0;
    return ::recv(ends_[1], &what, 1, 0) == 1 ? what : '\0';
  }

 private:
  std::array<int, 2> ends_;
};

TEST(CrewTest, WhatIsCalledBeforeTheStartIsDoneAfterIt) {
  Crew crew("crew");
  absl::Notification done;
  const Crew::Stage stage = crew.AddStage("stage", [&] { done.Notify(); });
  crew.Call(stage);
  EXPECT_FALSE(done.HasBeenNotified());
  crew.Start(1);
  done.WaitForNotification();
}

// Many call, and each finds his call done by a turn that began after it.
TEST(CrewTest, EveryCallIsFollowedByATurnOfOneThread) {
  constexpr int kCallers = 4;
  constexpr int kCalls = 2'000;
  Crew crew("crew");
  std::atomic<int> inside = 0;
  absl::Mutex mu;
  uint64_t asked = 0;
  uint64_t served = 0;
  const Crew::Stage stage = crew.AddStage("stage", [&] {
    EXPECT_EQ(++inside, 1);
    {
      absl::MutexLock lock(&mu);
      served = asked;
    }
    --inside;
  });
  crew.Start(3);
  std::vector<std::thread> callers;
  callers.reserve(kCallers);
  for (int i = 0; i < kCallers; ++i) {
    callers.emplace_back([&] {
      for (int call = 0; call < kCalls; ++call) {
        uint64_t mine = 0;
        {
          absl::MutexLock lock(&mu);
          mine = ++asked;
        }
        crew.Call(stage);
        const auto is_served = [&] { return served >= mine; };
        absl::MutexLock lock(&mu);
        mu.Await(absl::Condition(&is_served));
      }
    });
  }
  for (std::thread& caller : callers) caller.join();
}

// Another thread that happens to look for work may come first, but seldom does.
TEST(CrewTest, WhoCallsAStageFromAnotherOneDoesItHimself) {
  Crew crew("crew");
  std::thread::id first;
  int by_the_same = 0;
  absl::Notification done;
  Crew::Stage begins = 0;
  const Crew::Stage follows = crew.AddStage("stage", [&] {
    if (std::this_thread::get_id() == first) ++by_the_same;
    if (by_the_same == 100) return done.Notify();
    crew.Call(begins);
  });
  begins = crew.AddStage("stage", [&] {
    first = std::this_thread::get_id();
    crew.Call(follows);
  });
  crew.Start(4);
  crew.Call(begins);
  done.WaitForNotification();
}

TEST(CrewTest, TwoStagesThatAreCalledAreDoneAtOnce) {
  Crew crew("crew");
  absl::Notification one_is_there;
  absl::Notification other_is_there;
  const Crew::Stage one = crew.AddStage("stage", [&] {
    one_is_there.Notify();
    other_is_there.WaitForNotification();
  });
  const Crew::Stage other = crew.AddStage("stage", [&] {
    other_is_there.Notify();
    one_is_there.WaitForNotification();
  });
  const Crew::Stage begins = crew.AddStage("stage", [&] {
    crew.Call(one);
    crew.Call(other);
  });
  crew.Start(2);
  crew.Call(begins);
  one_is_there.WaitForNotification();
  other_is_there.WaitForNotification();
  crew.Stop();  // The stages may still be waiting on the notifications.
}

TEST(CrewTest, AStageThatGoesOnForLongSharesWhatItHasCalled) {
  Crew crew("crew");
  absl::Notification helped;
  const Crew::Stage help = crew.AddStage("stage", [&] { helped.Notify(); });
  absl::Notification done;
  const Crew::Stage takes_long = crew.AddStage("stage", [&] {
    crew.Call(help);
    Crew::Share();
    helped.WaitForNotification();
    done.Notify();
  });
  crew.Start(2);
  crew.Call(takes_long);
  done.WaitForNotification();
}

TEST(CrewTest, AStageIsCalledWhenItsTimeHasCome) {
  Crew crew("crew");
  absl::Duration came;
  absl::Notification done;
  const Crew::Stage stage = crew.AddStage("stage", [&] {
    came = Now();
    done.Notify();
  });
  crew.Start(2);
  const absl::Duration due = Now() + absl::Milliseconds(20);
  crew.CallAt(stage, due);
  done.WaitForNotification();
  EXPECT_GE(came, due);
}

TEST(CrewTest, AConnectionIsReadByOneThreadAtATimeInItsOrder) {
  const std::string said = "what a peer says is read in its order";
  const Pair pair;
  Crew crew("crew");
  crew.Start(4);
  std::string heard;
  absl::Notification done;
  const uint64_t listening = crew.Listen(pair.ear(), [&] {
    heard += pair.Hear();
    if (heard.size() == said.size()) done.Notify();
    return true;
  });
  for (const char what : said) pair.Say(what);
  done.WaitForNotification();
  EXPECT_EQ(heard, said);
  crew.Forget(listening);
  pair.Say('!');
  crew.Stop();
  EXPECT_EQ(heard, said);
}

TEST(CrewTest, AReaderThatHasEndedIsNotCalledAgain) {
  const Pair ends;
  const Pair goes_on;
  Crew crew("crew");
  crew.Start(1);
  int calls = 0;
  const uint64_t ended = crew.Listen(ends.ear(), [&] {
    ++calls;
    return false;  // Though there is more to be read.
  });
  ends.Say('a');
  absl::Notification heard;
  const uint64_t other = crew.Listen(goes_on.ear(), [&] {
    goes_on.Hear();
    heard.Notify();
    return true;
  });
  ends.Say('b');
  goes_on.Say('c');
  heard.WaitForNotification();
  crew.Forget(ended);
  crew.Forget(other);
  EXPECT_EQ(calls, 1);
}

}  // namespace
}  // namespace trireme
