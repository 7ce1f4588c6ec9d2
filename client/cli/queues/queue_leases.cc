#include "client/cli/queues/queue_leases.h"

#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "proto/queue_limits.h"

namespace trireme::cli {
namespace {

// An extension can then fail once, and the next one is still in time.
constexpr int kExtensionsPerTimeout = 3;

}  // namespace

QueueLeases::QueueLeases(client::Client& client, std::string queue,
                         uint32_t timeout_s, uint32_t retry_delay_s,
                         Report report)
    : client_(client),
      queue_(std::move(queue)),
      timeout_s_(timeout_s),
      retry_delay_s_(retry_delay_s),
      report_(std::move(report)),
      thread_([this] { Run(); }) {}

QueueLeases::~QueueLeases() {
  {
    absl::MutexLock lock(&mu_);
    stops_ = true;
  }
  thread_.join();
}

void QueueLeases::Hold(const v1::QueueRecord& record) {
  absl::MutexLock lock(&mu_);
  held_[record.receipt_handle()] = record.sequence_number();
}

void QueueLeases::Drop(const v1::QueueRecord& record) {
  absl::MutexLock lock(&mu_);
  held_.erase(record.receipt_handle());
}

void QueueLeases::Retry(const v1::QueueRecord& record) {
  absl::MutexLock lock(&mu_);
  to_retry_.insert(held_.extract(record.receipt_handle()));
}

// One thread sends both, so that no extension overtakes a retry delay.
void QueueLeases::Run() {
  using Clock = std::chrono::steady_clock;
  const auto period = absl::ToChronoMilliseconds(absl::Seconds(timeout_s_) /
                                                 kExtensionsPerTimeout);
  Clock::time_point extend_at = Clock::now() + period;
  for (bool stops = false; !stops;) {
    Records to_extend;
    Records to_retry;
    {
      absl::MutexLock lock(&mu_);
      mu_.AwaitWithTimeout(
          absl::Condition(this, &QueueLeases::HasRetriesOrStops),
          absl::FromChrono(extend_at - Clock::now()));
      stops = stops_;
      to_retry.swap(to_retry_);
      if (!stops && Clock::now() >= extend_at) {
        to_extend = held_;
        extend_at = Clock::now() + period;
      }
    }
    SetVisibility(to_extend, timeout_s_);
    SetVisibility(to_retry, retry_delay_s_);
  }
}

void QueueLeases::SetVisibility(const Records& records, uint32_t seconds) {
  for (auto next = records.begin(); next != records.end();) {
    v1::SettleQueueRecordsRequest request;
    request.set_queue(queue_);
    request.set_visibility_timeout_seconds(seconds);
    while (next != records.end() &&
           request.receipt_handles_size() < kQueueBatchMax)
      request.add_receipt_handles((next++)->first);
    const auto failed = client_.UpdateQueueRecordsVisibility(request);
    if (!failed.ok()) {
      return report_(absl::StrCat("cannot change visibility timeouts: ",
                                  failed.status().message()));
    }
    for (const v1::FailedReceipt& receipt : *failed) {
      Records::node_type lost;
      {
        absl::MutexLock lock(&mu_);
        lost = held_.extract(receipt.receipt_handle());
      }
      if (lost.empty()) continue;  // Its job has ended in the meantime.
      report_(absl::StrCat("cannot extend the visibility timeout of record ",
                           lost.mapped(), ": ", receipt.error_message()));
    }
  }
}

}  // namespace trireme::cli
