// Machine is the seam between a node and the computer that it runs on: clocks,
// files, threads, blocking waits and randomness. The product uses the operating
// system. The simulator runs many machines on one thread and on virtual time
// (docs/internals/testing.md#the-node-simulator).
//
// Code that the simulator runs must start threads and block only through this
// class or through MonotonicEvent. Thread-safe.
#ifndef TRIREME_STORAGE_BASE_MACHINE_H_
#define TRIREME_STORAGE_BASE_MACHINE_H_

#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"

namespace trireme {

class Clock;
class FileSystem;

// A running thread. The destructor waits until the thread has finished.
class Thread {
 public:
  virtual ~Thread() = default;
};

class Machine {
 public:
  // The machine that runs the calling code.
  static Machine& Current();

  virtual ~Machine() = default;

  virtual Clock* clock() = 0;
  virtual FileSystem* files() = 0;
  // For identifiers and jitter. The result is not suitable for secrets.
  virtual uint64_t RandomBits() = 0;

  // The first 15 characters of `name` show in top -H, perf and gdb.
  virtual std::unique_ptr<Thread> StartThread(
      const std::string& name, absl::AnyInvocable<void()> body) = 0;
  // Blocks until `ready` holds, like absl::Mutex::Await.
  virtual void Await(absl::Mutex& mu, const absl::Condition& ready) = 0;
  // Blocks until `ready` holds or `timeout` has passed on the monotonic clock,
  // like std::condition_variable::wait_for. Returns whether `ready` holds.
  virtual bool WaitFor(std::condition_variable& changed,
                       std::unique_lock<std::mutex>& lock,
                       absl::FunctionRef<bool()> ready,
                       absl::Duration timeout) = 0;

  // Ends the node's process with a failure and runs no destructors. It returns
  // only in the simulator, where nothing the node does afterwards has an
  // effect.
  virtual void Halt() = 0;

 protected:
  // Makes `machine` the current one for the calling thread and returns the
  // previous one. Null stands for the operating system.
  static Machine* Exchange(Machine* machine);
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_BASE_MACHINE_H_
