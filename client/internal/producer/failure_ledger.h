// The failed records of a Producer, and who has been told of them
// (docs/internals/client-libraries.md#who-is-told-of-a-failure). The producer
// shares it with its results and futures. When the last of them is gone, a
// failure that nobody has seen changes the exit code. Any thread.
#ifndef TRIREME_CLIENT_INTERNAL_PRODUCER_FAILURE_LEDGER_H_
#define TRIREME_CLIENT_INTERNAL_PRODUCER_FAILURE_LEDGER_H_

#include <sys/types.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "client/producer_results.h"

namespace trireme::client {

pid_t ThisThread();
// The same. This thread's next flush is then not on behalf of other threads.
pid_t PuttingThread();

class FailureLedger : public std::enable_shared_from_this<FailureLedger> {
 public:
  explicit FailureLedger(std::string stream) : stream_(std::move(stream)) {}
  ~FailureLedger() { ReportUnseen(); }
  FailureLedger(const FailureLedger&) = delete;
  FailureLedger& operator=(const FailureLedger&) = delete;

  // A record that `thread` has put has failed.
  void Add(pid_t thread, const absl::Status& why);
  // How often Add was called. It takes no lock.
  uint64_t count() const { return count_; }
  // The failures that a flush by this thread reports, with all that occur
  // during `wait`.
  FlushStatus Flush(absl::FunctionRef<void()> wait);
  // The failures that neither their own thread nor this one has been told of,
  // or else those that the program has not seen.
  FlushStatus Remaining();

  // A failed record has no callback, or its future was dropped unread.
  // `is_late`: it failed earlier, so a flush may have reported it already.
  void AddUnseen(const absl::Status& why, bool is_late = false);
  // The program has looked at a status that covers the first `unseen` of those.
  void OnSeen(uint64_t unseen);
  // Prints the others, and changes the exit code. False if there are none.
  bool ReportUnseen();

 private:
  static constexpr size_t kAccountsBeforeMerging = 1'024;

  struct Failures {
    uint64_t count = 0;
    absl::Status first;

    void Add(uint64_t more, const absl::Status& why) {
      if (more > 0) first.Update(why);
      count += more;
    }
  };
  // What is known of one thread. A tick is a value of `count_`.
  struct Account {
    Failures untold = {};  // Of its own records.
    uint64_t tick = 0;     // Of the newest of those, as is the time.
    absl::Time time = absl::InfinitePast();
    uint64_t told_until = 0;  // The tick of its last failed flush.
  };

  uint64_t ToldUntil() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void MergeEndedThreads() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  FlushStatus StatusOf(const Failures& failures)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  // Set at construction.
  const std::string stream_;

  std::atomic<uint64_t> count_ = 0;

  absl::Mutex mu_;
  // By thread. Account 0 has those of threads that have ended.
  absl::flat_hash_map<pid_t, Account> accounts_ ABSL_GUARDED_BY(mu_);
  size_t merge_at_ ABSL_GUARDED_BY(mu_) = kAccountsBeforeMerging;
  uint64_t reported_until_ ABSL_GUARDED_BY(mu_) = 0;  // To any thread.
  std::vector<Failures*> flushes_ ABSL_GUARDED_BY(mu_);
  uint64_t unseen_ ABSL_GUARDED_BY(mu_) = 0;
  uint64_t seen_ ABSL_GUARDED_BY(mu_) = 0;
  bool has_seen_any_ ABSL_GUARDED_BY(mu_) = false;
  absl::Status last_unseen_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_PRODUCER_FAILURE_LEDGER_H_
