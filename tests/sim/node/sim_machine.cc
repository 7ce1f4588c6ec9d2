#include "tests/sim/node/sim_machine.h"

#include <algorithm>
#include <boost/context/fiber.hpp>
#include <boost/context/protected_fixedsize_stack.hpp>
#include <utility>

#include "proto/common/check.h"

namespace trireme::sim {
namespace {

constexpr size_t kStackBytes = 512u << 10;
// A pause may end early, so paused jobs look again this often.
constexpr Micros kPauseCheckPeriod = 100 * kMillisecond;

}  // namespace

struct SimMachine::Fiber : std::enable_shared_from_this<Fiber> {
  boost::context::fiber context;    // Where it continues.
  boost::context::fiber scheduler;  // Where it returns to when it blocks.
  // While it is blocked.
  const absl::FunctionRef<bool()>* ready = nullptr;
  uint64_t blocks = 0;  // Numbers its calls of Block, for their timeouts.
  bool is_waking = false;
  bool is_done = false;
};

class SimMachine::Joiner : public Thread {
 public:
  Joiner(SimMachine* machine, std::shared_ptr<Fiber> fiber)
      : machine_(machine), fiber_(std::move(fiber)) {}
  ~Joiner() override {
    machine_->Block([this] { return fiber_->is_done; });
  }

 private:
  SimMachine* const machine_;
  const std::shared_ptr<Fiber> fiber_;
};

SimMachine::SimMachine(Parts parts) : parts_(std::move(parts)) {}

SimMachine::~SimMachine() = default;

void SimMachine::Run(absl::FunctionRef<void()> job) {
  Machine* const outer = Exchange(this);
  job();
  Exchange(outer);
  if (std::exchange(has_halted_, false) && is_alive_) parts_.on_halt();
  if (!is_alive_) return;
  std::erase_if(fibers_, [](const auto& fiber) { return fiber->is_done; });
  for (const std::shared_ptr<Fiber>& fiber : fibers_) {
    if (fiber->ready != nullptr && !fiber->is_waking && (*fiber->ready)())
      WakeSoon(fiber);
  }
}

void SimMachine::After(Micros delay, Job job) {
  parts_.events->After(delay, [this, job = std::move(job)]() mutable {
    if (!is_alive_) return never_run_.push_back(std::move(job));
    const Micros pause = parts_.paused_until == nullptr
                             ? 0
                             : *parts_.paused_until - parts_.events->now();
    if (pause > 0)
      return After(std::min(pause, kPauseCheckPeriod), std::move(job));
    // What the job holds is released on this machine, too.
    Run([&job] { std::exchange(job, nullptr)(); });
  });
}

std::shared_ptr<SimMachine::Fiber> SimMachine::NewFiber(Job body) {
  auto fiber = std::make_shared<Fiber>();
  fiber->context = boost::context::fiber(
      std::allocator_arg,
      boost::context::protected_fixedsize_stack(kStackBytes),
      [self = fiber.get(),
       body = std::move(body)](boost::context::fiber&& scheduler) mutable {
        self->scheduler = std::move(scheduler);
        std::exchange(body, nullptr)();
        self->is_done = true;
        return std::move(self->scheduler);
      });
  fibers_.push_back(fiber);
  WakeSoon(fiber);
  return fiber;
}

void SimMachine::WakeSoon(const std::shared_ptr<Fiber>& fiber) {
  fiber->is_waking = true;
  After(parts_.wake_delay(), [this, fiber] {
    fiber->is_waking = false;
    Resume(*fiber);
  });
}

void SimMachine::Resume(Fiber& fiber) {
  running_ = &fiber;
  fiber.context = std::move(fiber.context).resume();
  running_ = nullptr;
}

void SimMachine::Spawn(Job body) { NewFiber(std::move(body)); }

std::unique_ptr<Thread> SimMachine::StartThread(const std::string& /*name*/,
                                                Job body) {
  return std::make_unique<Joiner>(this, NewFiber(std::move(body)));
}

bool SimMachine::Block(absl::FunctionRef<bool()> ready, Micros timeout) {
  if (ready()) return true;
  if (timeout == 0) return false;
  CHECK(running_ != nullptr, "a callback that must not block has blocked");
  Fiber& fiber = *running_;
  const Micros deadline = parts_.events->now() + timeout;
  if (timeout != kForever) {
    After(timeout,
          [this, self = fiber.shared_from_this(), block = fiber.blocks] {
            if (self->blocks == block && !self->is_waking) Resume(*self);
          });
  }
  fiber.ready = &ready;
  do {
    fiber.scheduler = std::move(fiber.scheduler).resume();
  } while (!ready() &&
           (timeout == kForever || parts_.events->now() < deadline));
  fiber.ready = nullptr;
  ++fiber.blocks;
  return ready();
}

void SimMachine::Sleep(Micros duration) {
  Block([] { return false; }, duration);
}

// No thread holds a lock while another one runs, so `ready` needs none.
void SimMachine::Await(absl::Mutex& mu, const absl::Condition& ready)
    ABSL_NO_THREAD_SAFETY_ANALYSIS {
  mu.Unlock();
  Block([&ready] { return ready.Eval(); });
  mu.Lock();
}

bool SimMachine::WaitFor(std::condition_variable& /*changed*/,
                         std::unique_lock<std::mutex>& lock,
                         absl::FunctionRef<bool()> ready,
                         absl::Duration timeout) {
  const Micros micros =
      timeout == absl::InfiniteDuration()
          ? kForever
          : std::max<Micros>(0, absl::ToInt64Microseconds(absl::Ceil(
                                    timeout, absl::Microseconds(1))));
  lock.unlock();
  const bool is_ready = Block(ready, micros);
  lock.lock();
  return is_ready;
}

void SimMachine::Halt() { has_halted_ = true; }

}  // namespace trireme::sim
