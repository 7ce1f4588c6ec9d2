#include "client/internal/producer/failure_ledger.h"

#include <unistd.h>

#include <algorithm>
#include <csignal>

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "client/error.h"
#include "client/internal/producer/process_exit.h"

namespace trireme::client {

pid_t ThisThread() {
  thread_local const pid_t id = ::gettid();
  return id;
}

void FailureLedger::Add(pid_t thread, const absl::Status& why) {
  const absl::MutexLock lock(&mu_);
  ++count_;
  if (accounts_.size() >= merge_at_) MergeEndedThreads();
  accounts_[thread].unreported.Add(1, why);
  unreported_.Add(1, why);
  for (Failures* const flush : flushes_) flush->Add(1, why);
}

void FailureLedger::MergeEndedThreads() {
  Account ended;
  const pid_t process = ::getpid();
  absl::erase_if(accounts_, [&](const auto& entry) {
    const auto& [thread, account] = entry;
    if (thread != 0 && ::tgkill(process, thread, 0) == 0) return false;
    if (account.reported.count > 0) ended.AddReporter(account.reported_to);
    ended.reported.Add(account.reported.count, account.reported.first);
    ended.unreported.Add(account.unreported.count, account.unreported.first);
    return true;
  });
  accounts_[0] = std::move(ended);
  merge_at_ = 2 * accounts_.size() + kAccountsBeforeMerging;
}

FlushStatus FailureLedger::Flush(absl::FunctionRef<void()> wait) {
  Failures failures;
  {
    const absl::MutexLock lock(&mu_);
    const auto own = accounts_.find(ThisThread());
    if (own != accounts_.end()) failures = own->second.reported;
    failures.Add(unreported_.count, unreported_.first);
    flushes_.push_back(&failures);
  }
  wait();
  const absl::MutexLock lock(&mu_);
  std::erase(flushes_, &failures);
  accounts_.erase(ThisThread());
  if (unreported_.count > 0) MarkReported();
  return StatusOf(failures);
}

void FailureLedger::MarkReported() {
  unreported_ = {};
  for (auto& [thread, account] : accounts_) {
    if (account.unreported.count == 0) continue;
    account.AddReporter(ThisThread());
    account.reported.Add(account.unreported.count, account.unreported.first);
    account.unreported = {};
  }
}

FlushStatus FailureLedger::Remaining() {
  const absl::MutexLock lock(&mu_);
  Failures failures;
  for (const auto& [thread, account] : accounts_) {
    if (account.reported_to != ThisThread())
      failures.Add(account.reported.count, account.reported.first);
  }
  failures.Add(unreported_.count, unreported_.first);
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
