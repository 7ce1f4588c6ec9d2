#include "storage/base/machine.h"

#include <cstdlib>
#include <random>
#include <thread>
#include <utility>

#include "storage/base/clock.h"
#include "storage/base/file_system.h"
#include "storage/base/logging.h"
#include "storage/base/named_thread.h"

namespace trireme {
namespace {

thread_local Machine* simulated_machine = nullptr;

class SystemThread : public Thread {
 public:
  SystemThread(const std::string& name, absl::AnyInvocable<void()> body)
      : thread_(NamedThread(name, std::move(body))) {}
  ~SystemThread() override { thread_.join(); }

 private:
  std::thread thread_;
};

class SystemMachine : public Machine {
 public:
  Clock* clock() override { return SystemClock::Get(); }
  FileSystem* files() override { return PosixFileSystem::Get(); }

  uint64_t RandomBits() override {
    thread_local std::random_device random;
    return uint64_t{random()} << 32 | random();
  }

  std::unique_ptr<Thread> StartThread(
      const std::string& name, absl::AnyInvocable<void()> body) override {
    return std::make_unique<SystemThread>(name, std::move(body));
  }

  void Await(absl::Mutex& mu, const absl::Condition& ready) override
      ABSL_NO_THREAD_SAFETY_ANALYSIS {
    mu.Await(ready);
  }

  bool WaitFor(std::condition_variable& changed,
               std::unique_lock<std::mutex>& lock,
               absl::FunctionRef<bool()> ready,
               absl::Duration timeout) override {
    if (timeout != absl::InfiniteDuration()) {
      return changed.wait_for(lock, absl::ToChronoNanoseconds(timeout), ready);
    }
    changed.wait(lock, ready);
    return true;
  }

  void Halt() override {
    EndLogging();
    std::_Exit(EXIT_FAILURE);
  }
};

}  // namespace

Machine& Machine::Current() {
  static Machine* const system = new SystemMachine();
  return simulated_machine != nullptr ? *simulated_machine : *system;
}

Machine* Machine::Exchange(Machine* machine) {
  return std::exchange(simulated_machine, machine);
}

}  // namespace trireme
