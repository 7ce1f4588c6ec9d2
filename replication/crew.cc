#include "replication/crew.h"

#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <ctime>
#include <utility>

#include "proto/common/check.h"
#include "storage/base/clock.h"

namespace trireme {
namespace {

// What an event of epoll names; connections have the numbers above.
constexpr uint64_t kBell = 0;
constexpr uint64_t kTimer = 1;
constexpr uint64_t kFirstConnection = 2;

// Of this thread: the crew it belongs to, and when the turn began.
thread_local Crew* own_crew = nullptr;
thread_local absl::Duration turn_began;

absl::Duration Now() { return SystemClock::Get()->MonotonicNow(); }

// The CPU time of this thread since its previous call.
int64_t TakeCpuNanoseconds() {
  thread_local int64_t taken = 0;
  timespec used = {};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  const int64_t now =
      absl::ToInt64Nanoseconds(absl::DurationFromTimespec(used));
  return now - std::exchange(taken, now);
}

void Watch(int events, int operation, int descriptor, uint32_t what,
           uint64_t name) {
  epoll_event event = {};
  event.events = what;
  event.data.u64 = name;
  CHECK(::epoll_ctl(events, operation, descriptor, &event) == 0,
        std::strerror(errno));
}

}  // namespace

Crew::Crew(std::string name)
    : name_(std::move(name)),
      events_(::epoll_create1(EPOLL_CLOEXEC)),
      bell_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)),
      timer_(::timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK)),
      next_listening_(kFirstConnection) {
  CHECK(events_ >= 0 && bell_ >= 0 && timer_ >= 0, std::strerror(errno));
  // Edges: each ring wakes one thread, and nobody has to read them.
  Watch(events_, EPOLL_CTL_ADD, bell_, EPOLLIN | EPOLLET, kBell);
  Watch(events_, EPOLL_CTL_ADD, timer_, EPOLLIN | EPOLLET, kTimer);
}

Crew::~Crew() {
  Stop();
  ::close(timer_);
  ::close(bell_);
  ::close(events_);
}

Crew::Stage Crew::AddStage(absl::string_view name,
                           absl::AnyInvocable<void()> work) {
  absl::MutexLock lock(&mu_);
  stages_.push_back(std::make_unique<Turns>());
  stages_.back()->name = std::string(name);
  stages_.back()->work = std::move(work);
  return stages_.size() - 1;
}

void Crew::Start(size_t threads) {
  for (size_t i = 0; i < threads; ++i) {
    threads_.push_back(
        Machine::Current().StartThread(name_, [this] { Run(); }));
  }
}

void Crew::Stop() {
  {
    absl::MutexLock lock(&mu_);
    stopping_ = true;
  }
  Ring();
  threads_.clear();
}

void Crew::Call(Stage stage) {
  {
    absl::MutexLock lock(&mu_);
    Turns& turns = *stages_[stage];
    if (std::exchange(turns.called, true) || turns.running) return;
    // Who belongs to us looks for work when he is done.
    if (own_crew == this || !MustRing()) return;
  }
  Ring();
}

void Crew::CallAt(Stage stage, absl::Duration when) {
  {
    absl::MutexLock lock(&mu_);
    timed_ = stage;
  }
  itimerspec at = {};
  // Not a part of a nanosecond too early: the stage would find nothing to do.
  at.it_value = absl::ToTimespec(when + absl::Nanoseconds(1));
  CHECK(::timerfd_settime(timer_, TFD_TIMER_ABSTIME, &at, nullptr) == 0,
        std::strerror(errno));
}

void Crew::Share(absl::Duration after) {
  Crew* const crew = own_crew;
  if (crew == nullptr || Now() - turn_began < after) return;
  {
    absl::MutexLock lock(&crew->mu_);
    if (crew->FirstWaiting() == nullptr || !crew->MustRing()) return;
  }
  crew->Ring();
}

Crew::Turns* Crew::FirstWaiting() {
  for (const auto& turns : stages_) {
    if (turns->called && !turns->running) return turns.get();
  }
  return nullptr;
}

bool Crew::MustRing() { return sleeping_ > 0 && !std::exchange(rung_, true); }

void Crew::Ring() const {
  const uint64_t one = 1;
  CHECK(::write(bell_, &one, sizeof(one)) == sizeof(one));
}

void Crew::Run() {
  own_crew = this;
  Turns* turns = nullptr;
  for (;;) {
    turns = Next(turns);
    if (turns != nullptr) {
      turn_began = Now();
      turns->work();
      turns->cpu_ns += TakeCpuNanoseconds();
      continue;
    }
    {
      absl::MutexLock lock(&mu_);
      if (stopping_) break;
    }
    AwaitEvent();
  }
  Ring();  // The next one ends, too.
}

Crew::Turns* Crew::Next(Turns* done) {
  Turns* next = nullptr;
  {
    absl::MutexLock lock(&mu_);
    if (done != nullptr) done->running = false;
    if (stopping_) return nullptr;
    next = FirstWaiting();
    if (next == nullptr) {
      ++sleeping_;
      return nullptr;
    }
    next->called = false;
    next->running = true;
    if (FirstWaiting() == nullptr || !MustRing()) return next;
  }
  Ring();
  return next;
}

void Crew::AwaitEvent() {
  epoll_event event = {};
  const int events = ::epoll_wait(events_, &event, 1, /*timeout=*/-1);
  const uint64_t name = event.data.u64;
  {
    absl::MutexLock lock(&mu_);
    --sleeping_;
    if (events != 1) return;
    if (name == kBell) rung_ = false;
    if (name == kTimer) stages_[timed_]->called = true;
  }
  if (name < kFirstConnection) return;
  Hear(name);
  receive_cpu_ns_ += TakeCpuNanoseconds();
}

std::map<std::string, Crew::Usage> Crew::UsageByStage() const {
  absl::MutexLock lock(&mu_);
  std::map<std::string, Usage> usage = {
      {"receive",
       {absl::Nanoseconds(receive_cpu_ns_.load()), listening_.size()}}};
  for (const auto& turns : stages_) {
    usage[turns->name].cpu += absl::Nanoseconds(turns->cpu_ns.load());
    ++usage[turns->name].threads;
  }
  return usage;
}

uint64_t Crew::Listen(int connection, Reader read) {
  auto listening = std::make_shared<Listening>();
  listening->connection = connection;
  {
    absl::MutexLock lock(&listening->mu);
    listening->read = std::move(read);
  }
  absl::MutexLock lock(&mu_);
  const uint64_t name = next_listening_++;
  listening_[name] = std::move(listening);
  Watch(events_, EPOLL_CTL_ADD, connection, EPOLLIN | EPOLLONESHOT, name);
  return name;
}

void Crew::Hear(uint64_t name) {
  std::shared_ptr<Listening> listening;
  {
    absl::MutexLock lock(&mu_);
    const auto found = listening_.find(name);
    if (found == listening_.end()) return;
    listening = found->second;
  }
  turn_began = Now();
  absl::MutexLock lock(&listening->mu);
  if (listening->read == nullptr) return;
  if (!listening->read()) {
    listening->read = nullptr;
    return;
  }
  Watch(events_, EPOLL_CTL_MOD, listening->connection, EPOLLIN | EPOLLONESHOT,
        name);
}

void Crew::Forget(uint64_t name) {
  std::shared_ptr<Listening> listening;
  {
    absl::MutexLock lock(&mu_);
    const auto found = listening_.find(name);
    if (found == listening_.end()) return;
    listening = std::move(found->second);
    listening_.erase(found);
  }
  absl::MutexLock lock(&listening->mu);
  listening->read = nullptr;
  Watch(events_, EPOLL_CTL_DEL, listening->connection, 0, 0);
}

}  // namespace trireme
