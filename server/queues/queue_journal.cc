#include "server/queues/queue_journal.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "server/base/api/replica_tasks.h"
#include "storage/base/errors.h"
#include "storage/base/record.h"

namespace trireme {
namespace {

// Longer than an election takes.
constexpr absl::Duration kWriteTimeout = absl::Seconds(5);

absl::Status StatusOf(const ProposalOutcome& outcome) {
  if (!outcome.status.ok()) return outcome.status;
  if (outcome.places.empty())
    return absl::InternalError(
        "a write to the queue's journal returned no position");
  if (outcome.places[0].status.ok()) return absl::OkStatus();
  // The journal was sealed or dropped, but the queue itself is still there.
  return MakeError(ErrorReason::kNoLeader,
                   "another node has taken over the queue");
}

}  // namespace

std::shared_ptr<const ProposalBody> BodyOf(const LogPlace& place,
                                           const v1::QueueJournalEntry& entry) {
  auto body = std::make_shared<ProposalBody>();
  PutBatch& put = body->puts.emplace_back();
  put.shard = place.log;
  put.record_count = 1;
  AppendRecord({"", entry.SerializeAsString()}, &put.batch);
  return body;
}

Task<absl::Status> QueueJournal::Append(v1::QueueChange change) {
  const auto begin = [&](Resume<absl::Status> resume) {
    absl::ReleasableMutexLock lock(&mu_);
    const absl::Status broken = broken_;
    if (!broken.ok()) {
      lock.Release();
      return resume(broken);
    }
    waiting_.push_back(std::move(change));
    appenders_.push_back(std::move(resume));
    lock.Release();
    Start(WriteNext());
  };
  co_return co_await Suspend<absl::Status>(begin);
}

Task<> QueueJournal::WriteNext() {
  const auto self = shared_from_this();
  v1::QueueJournalEntry entry;
  std::vector<Resume<absl::Status>> answered;
  {
    absl::MutexLock lock(&mu_);
    if (is_writing_ || waiting_.empty()) co_return;
    is_writing_ = true;
    for (v1::QueueChange& change : waiting_)
      *entry.add_changes() = std::move(change);
    waiting_.clear();
    answered.swap(appenders_);
    bytes_ += entry.ByteSizeLong();
  }
  Proposal proposal{place_.group, BodyOf(place_, entry), kWriteTimeout};
  const absl::Status status =
      StatusOf(co_await Propose(replicas_, std::move(proposal)));
  {
    absl::MutexLock lock(&mu_);
    is_writing_ = false;
    if (!status.ok()) {
      broken_ = status;
      waiting_.clear();
      for (Resume<absl::Status>& resume : appenders_)
        answered.push_back(std::move(resume));
      appenders_.clear();
    }
  }
  // Before the answers, which may bring the next ones.
  Start(WriteNext());
  for (Resume<absl::Status>& resume : answered) resume(status);
}

uint64_t QueueJournal::bytes() const {
  absl::MutexLock lock(&mu_);
  return bytes_;
}

}  // namespace trireme
