#include "server/queues/queue_journal.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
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

void QueueJournal::Append(v1::QueueChange change, StatusDone done) {
  absl::Status broken;
  {
    absl::MutexLock lock(&mu_);
    broken = broken_;
    if (broken.ok()) {
      waiting_.push_back(std::move(change));
      waiting_done_.push_back(std::move(done));
      done = nullptr;
    }
  }
  if (done != nullptr) return done(broken);
  WriteNext();
}

void QueueJournal::WriteNext() {
  v1::QueueJournalEntry entry;
  {
    absl::MutexLock lock(&mu_);
    if (is_writing_ || waiting_.empty()) return;
    is_writing_ = true;
    for (v1::QueueChange& change : waiting_)
      *entry.add_changes() = std::move(change);
    waiting_.clear();
    writing_done_.swap(waiting_done_);
    bytes_ += entry.ByteSizeLong();
  }
  replicas_->Propose({place_.group, BodyOf(place_, entry), kWriteTimeout,
                      [self = shared_from_this()](const ProposalOutcome& out) {
                        self->OnWritten(StatusOf(out));
                      }});
}

void QueueJournal::OnWritten(const absl::Status& status) {
  std::vector<StatusDone> answered;
  {
    absl::MutexLock lock(&mu_);
    is_writing_ = false;
    answered.swap(writing_done_);
    if (!status.ok()) {
      broken_ = status;
      waiting_.clear();
      for (StatusDone& done : waiting_done_)
        answered.push_back(std::move(done));
      waiting_done_.clear();
    }
  }
  // Before the answers, which may bring the next ones.
  WriteNext();
  for (StatusDone& done : answered) done(status);
}

uint64_t QueueJournal::bytes() const {
  absl::MutexLock lock(&mu_);
  return bytes_;
}

}  // namespace trireme
