// Producer's public methods and their results. producer.cc has the work.
#include <atomic>
#include <future>
#include <memory>
#include <utility>

#include "client/internal/producer/failure_ledger.h"
#include "client/internal/producer/producer_core.h"
#include "client/producer.h"
#include "client/producer_results.h"

namespace trireme::client {

// A record's callback and its PutFuture share it.
class PutPromise {
 public:
  explicit PutPromise(std::shared_ptr<FailureLedger> ledger)
      : ledger_(std::move(ledger)) {}

  std::future<absl::StatusOr<PutOutcome>> TakeFuture() {
    return promise_.get_future();
  }
  void Set(absl::StatusOr<PutOutcome> outcome) {
    if (!outcome.ok()) {
      failure_ = outcome.status();
      if (is_failed_or_dropped_.exchange(true)) ledger_->AddUnseen(failure_);
    }
    promise_.set_value(std::move(outcome));
  }
  void OnDroppedUnread() {
    if (is_failed_or_dropped_.exchange(true))
      ledger_->AddUnseen(failure_, /*is_late=*/true);
  }

 private:
  const std::shared_ptr<FailureLedger> ledger_;
  std::promise<absl::StatusOr<PutOutcome>> promise_;
  absl::Status failure_;  // It is set before the flag.
  std::atomic<bool> is_failed_or_dropped_ = false;
};

PutFuture::PutFuture(std::shared_ptr<PutPromise> promise)
    : future(promise->TakeFuture()), promise_(std::move(promise)) {}

PutFuture& PutFuture::operator=(PutFuture&& other) noexcept {
  const PutFuture dropped(std::move(*this));
  promise_ = std::move(other.promise_);
  future::operator=(std::move(other));
  return *this;
}

PutFuture::~PutFuture() {
  if (valid() && promise_ != nullptr) promise_->OnDroppedUnread();
}

const absl::Status& FlushStatus::status() const {
  if (ledger_ != nullptr) ledger_->OnSeen(unseen_);
  return status_;
}

Producer::Producer(Client& client, ProducerOptions options)
    : core_(new Core(client, std::move(options))) {}

Producer::~Producer() {
  // The child of a fork has neither the threads nor the duty to deliver.
  if (!core_->CheckProcess().ok()) return;
  core_->Close();
  delete core_;
}

absl::Status Producer::Put(ProducerRecord record, PutCallback done) {
  return core_->Put(std::move(record), std::move(done));
}

PutFuture Producer::Put(ProducerRecord record) {
  // The parent's ledger may have been locked at the fork.
  const std::shared_ptr<FailureLedger> ledger =
      core_->CheckProcess().ok() ? core_->failures() : core_->NewLedger();
  auto promise = std::make_shared<PutPromise>(ledger);
  PutFuture future(promise);
  const absl::Status status = Put(
      std::move(record), [promise](const absl::StatusOr<PutOutcome>& outcome) {
        promise->Set(outcome);
      });
  if (!status.ok()) {
    ledger->Add(ThisThread(), status);
    promise->Set(status);
  }
  return future;
}

absl::Status Producer::TryPut(ProducerRecord&& record, PutCallback&& done) {
  return core_->TryPut(std::move(record), std::move(done));
}

absl::Status Producer::WaitForRoom(absl::Time deadline) {
  return core_->WaitForRoom(deadline);
}

ProducerMetrics Producer::metrics() const { return core_->metrics(); }
FlushStatus Producer::Flush() { return core_->Flush(); }
FlushStatus Producer::Close() { return core_->Close(); }
void Producer::Abandon() { core_->Abandon(); }

}  // namespace trireme::client
