// SimMachine is one simulated process. Its threads are coroutines that run from
// the simulator's event queue, one at a time, each until it blocks. The seed
// decides how long a thread takes to wake up, and so the order of threads.
//
// A machine that is killed stops where it is and runs no destructor, like a
// real process. It is never destroyed, because events still refer to it.
#ifndef TRIREME_TESTS_SIM_NODE_SIM_MACHINE_H_
#define TRIREME_TESTS_SIM_NODE_SIM_MACHINE_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "storage/base/machine.h"
#include "tests/sim/random.h"
#include "tests/sim/sim_events.h"

namespace trireme::sim {

class SimMachine final : public Machine {
 public:
  using Job = absl::AnyInvocable<void()>;

  struct Parts {
    Events* events = nullptr;
    Random* random = nullptr;
    Clock* clock = nullptr;
    FileSystem* files = nullptr;
    // The time before which nothing runs. Null: it never pauses.
    const Micros* paused_until = nullptr;
    // How long a thread that has become ready waits for a processor.
    absl::AnyInvocable<Micros()> wake_delay;
    // Called after Halt, once the code that called Halt has blocked or
    // returned.
    Job on_halt;
  };

  explicit SimMachine(Parts parts);
  ~SimMachine() override;

  bool is_alive() const { return is_alive_; }
  void Kill() { is_alive_ = false; }

  // Runs `job` on this machine now. It must not block.
  void Run(absl::FunctionRef<void()> job);
  // The same after `delay`, unless the machine is dead by then.
  void After(Micros delay, Job job);
  // Starts a thread that nobody waits for.
  void Spawn(Job body);

  // These are for the machine's own threads. Block returns whether `ready`
  // holds; it is evaluated whenever something has run on this machine.
  static constexpr Micros kForever = -1;
  bool Block(absl::FunctionRef<bool()> ready, Micros timeout = kForever);
  void Sleep(Micros duration);

  // Machine
  Clock* clock() override { return parts_.clock; }
  FileSystem* files() override { return parts_.files; }
  uint64_t RandomBits() override { return parts_.random->Next(); }
  std::unique_ptr<Thread> StartThread(const std::string& name,
                                      Job body) override;
  void Await(absl::Mutex& mu, const absl::Condition& ready) override;
  bool WaitFor(std::condition_variable& changed,
               std::unique_lock<std::mutex>& lock,
               absl::FunctionRef<bool()> ready,
               absl::Duration timeout) override;
  void Halt() override;

 private:
  struct Fiber;
  class Joiner;

  std::shared_ptr<Fiber> NewFiber(Job body);
  void WakeSoon(const std::shared_ptr<Fiber>& fiber);
  void Resume(Fiber& fiber);

  Parts parts_;
  bool is_alive_ = true;
  bool has_halted_ = false;
  std::vector<std::shared_ptr<Fiber>> fibers_;  // That have not finished.
  Fiber* running_ = nullptr;
  // Jobs that came too late. Their destructors must not run either.
  std::vector<Job> never_run_;
};

}  // namespace trireme::sim

#endif  // TRIREME_TESTS_SIM_NODE_SIM_MACHINE_H_
