// Crew is the threads of a node's replication, all equal. What the node does is
// divided into stages, each of which one thread at a time works at: the loop,
// the log, applying, a peer's messages. Who brings a stage work goes on with it
// himself, and another thread is woken only when there is more to do than he
// can: waking one costs several times what a small record's stage does.
//
// Owned by a Node. Thread-safe. A stage may call stages, also itself, and must
// not wait for one.
#ifndef TRIREME_REPLICATION_CREW_H_
#define TRIREME_REPLICATION_CREW_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "replication/stages.h"
#include "storage/base/machine.h"

namespace trireme {

class Crew final : public Stages {
 public:
  // False: the connection is no longer listened to.
  using Reader = absl::AnyInvocable<bool()>;

  explicit Crew(std::string name);
  ~Crew() override;
  Crew(const Crew&) = delete;
  Crew& operator=(const Crew&) = delete;

  // Stages
  Stage AddStage(absl::string_view name,
                 absl::AnyInvocable<void()> work) override;
  void Start(size_t threads) override;
  void Stop() override;
  void Call(Stage stage) override;
  void CallAt(Stage stage, absl::Duration when) override;

  // For a stage that goes on for longer: another thread begins with what it has
  // called, once its turn has taken so long. Does nothing on other threads.
  static void Share(absl::Duration after = absl::ZeroDuration());

  // Calls `read` whenever the connection has something to be read, or has
  // ended; until Forget.
  uint64_t Listen(int connection, Reader read);
  // `read` is not called any more when it returns. Not for `read` itself.
  // Before the connection is closed.
  void Forget(uint64_t listening);

  struct Usage {
    absl::Duration cpu;
    size_t threads = 0;  // That can work at it at the same time.
  };
  // By the stages' names. The connections count as "receive".
  std::map<std::string, Usage> UsageByStage() const;

 private:
  struct Turns {
    std::string name;
    absl::AnyInvocable<void()> work;
    std::atomic<int64_t> cpu_ns = 0;
    bool called = false;
    bool running = false;
  };
  struct Listening {
    int connection;
    absl::Mutex mu;
    Reader read ABSL_GUARDED_BY(mu);  // Null: forgotten, or at its end.
  };

  void Run();
  // The next stage to be worked at; null: none.
  Turns* Next(Turns* done);
  void AwaitEvent();
  void Hear(uint64_t listening);
  // Called, and nobody works at it; null: none.
  Turns* FirstWaiting() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool MustRing() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Ring() const;

  const std::string name_;
  const int events_;  // An epoll, which all threads sleep in.
  const int bell_;    // Wakes one of them.
  const int timer_;
  std::vector<std::unique_ptr<Thread>> threads_;
  std::atomic<int64_t> receive_cpu_ns_ = 0;

  mutable absl::Mutex mu_;
  std::vector<std::unique_ptr<Turns>> stages_ ABSL_GUARDED_BY(mu_);
  Stage timed_ ABSL_GUARDED_BY(mu_) = 0;
  size_t sleeping_ ABSL_GUARDED_BY(mu_) = 0;
  bool rung_ ABSL_GUARDED_BY(mu_) = false;  // Nobody has heard it yet.
  bool stopping_ ABSL_GUARDED_BY(mu_) = false;
  std::map<uint64_t, std::shared_ptr<Listening>> listening_
      ABSL_GUARDED_BY(mu_);
  uint64_t next_listening_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_REPLICATION_CREW_H_
