#include "client/internal/producer/failure_ledger.h"

#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <utility>

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "client/error.h"
#include "client/internal/producer/process_exit.h"

namespace trireme::client {
namespace {

// For this long, a failure may be that of a put which a thread has delegated.
constexpr absl::Duration kDelegationTime = absl::Minutes(10);

thread_local bool has_put_since_flush = false;

}  // namespace

pid_t ThisThread() {
  thread_local const pid_t id = ::gettid();
  return id;
}

pid_t PuttingThread() {
  has_put_since_flush = true;
  return ThisThread();
}

void FailureLedger::Add(pid_t thread, const absl::Status& why) {
  const absl::MutexLock lock(&mu_);
  if (accounts_.size() >= merge_at_) MergeEndedThreads();
  Account& account = accounts_[thread];
  account.untold.Add(1, why);
  account.tick = ++count_;
  account.time = absl::Now();
  for (Failures* const flush : flushes_) flush->Add(1, why);
}

void FailureLedger::MergeEndedThreads() {
  Account ended;
  const pid_t process = ::getpid();
  absl::erase_if(accounts_, [&](const auto& entry) {
    const auto& [thread, account] = entry;
    if (thread != 0 && ::tgkill(process, thread, 0) == 0) return false;
    ended.untold.Add(account.untold.count, account.untold.first);
    ended.tick = std::max(ended.tick, account.tick);
    ended.time = std::max(ended.time, account.time);
    return true;
  });
  accounts_[0] = std::move(ended);
  merge_at_ = 2 * accounts_.size() + kAccountsBeforeMerging;
}

uint64_t FailureLedger::ToldUntil() const {
  const auto own = accounts_.find(ThisThread());
  return own == accounts_.end() ? 0 : own->second.told_until;
}

FlushStatus FailureLedger::Flush(absl::FunctionRef<void()> wait) {
  const absl::Time delegated_since = std::exchange(has_put_since_flush, false)
                                         ? absl::InfiniteFuture()
                                         : absl::Now() - kDelegationTime;
  Failures failures;
  {
    const absl::MutexLock lock(&mu_);
    const uint64_t told_until = ToldUntil();
    for (const auto& [thread, account] : accounts_) {
      if (thread == ThisThread() || account.tick > reported_until_ ||
          (account.tick > told_until && account.time > delegated_since))
        failures.Add(account.untold.count, account.untold.first);
    }
    flushes_.push_back(&failures);
  }
  wait();
  const absl::MutexLock lock(&mu_);
  std::erase(flushes_, &failures);
  if (failures.count == 0) return {};
  if (accounts_.size() >= merge_at_) MergeEndedThreads();
  reported_until_ = count_;
  accounts_[ThisThread()] = {.told_until = reported_until_};
  return StatusOf(failures);
}

FlushStatus FailureLedger::Remaining() {
  const absl::MutexLock lock(&mu_);
  Failures failures;
  const uint64_t told_until = ToldUntil();
  for (const auto& [thread, account] : accounts_) {
    if (account.tick > told_until)
      failures.Add(account.untold.count, account.untold.first);
  }
  // A flush whose result the program has ignored has told it nothing.
  if (failures.count == 0) failures.Add(unseen_ - seen_, last_unseen_);
  return StatusOf(failures);
}

FlushStatus FailureLedger::StatusOf(const Failures& failures) {
  if (failures.count == 0) return {};
  FlushStatus result(absl::Status(
      failures.first.code(),
      absl::StrCat(failures.count, " of the records failed; the first: ",
                   failures.first.message())));
  failures.first.ForEachPayload(
      [&](absl::string_view url, const absl::Cord& payload) {
        result.status_.SetPayload(url, payload);
      });
  result.ledger_ = shared_from_this();
  result.unseen_ = unseen_;
  return result;
}

void FailureLedger::AddUnseen(const absl::Status& why, bool is_late) {
  const absl::MutexLock lock(&mu_);
  if (is_late && has_seen_any_) return;
  ++unseen_;
  last_unseen_ = why;
}

void FailureLedger::OnSeen(uint64_t unseen) {
  const absl::MutexLock lock(&mu_);
  seen_ = std::max(seen_, unseen);
  has_seen_any_ = true;
}

bool FailureLedger::ReportUnseen() {
  const absl::MutexLock lock(&mu_);
  if (seen_ == unseen_) return false;
  ReportLoss(absl::StrCat(
      unseen_ - seen_, " of the records for stream '", stream_,
      "' failed, and the program did not check the result of Flush or Close; "
      "the last: ",
      Reason(last_unseen_), ": ", last_unseen_.message()));
  seen_ = unseen_;
  return true;
}

}  // namespace trireme::client
