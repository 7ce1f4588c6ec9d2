// How a Producer flushes and ends.
#include <cstdint>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "client/error.h"
#include "client/internal/producer/producer_core.h"

namespace trireme::client {
namespace {

constexpr absl::Duration kReleaseTimeout = absl::Seconds(2);
constexpr absl::Duration kExitPollInterval = absl::Milliseconds(5);

}  // namespace

absl::Status Producer::Core::CheckProcess() const {
  if (!on_exit_->is_inherited()) return absl::OkStatus();
  return MakeError(absl::StatusCode::kFailedPrecondition, kCancelled,
                   "PutRecords",
                   "cannot use a producer that was created before a fork; "
                   "fork before you create any client");
}

void Producer::Core::AwaitOutcomes() {
  const Waiting waiting(shared_);
  SealAll();
  shared_.budget.Flush();
}

FlushStatus Producer::Core::Flush() {
  if (const absl::Status own = CheckProcess(); !own.ok())
    return FlushStatus(own);
  return shared_.failures->Flush([this] { AwaitOutcomes(); });
}

FlushStatus Producer::Core::Close() {
  if (const absl::Status own = CheckProcess(); !own.ok())
    return FlushStatus(own);
  absl::call_once(closing_, [this] {
    shared_.budget.Close();
    AwaitOutcomes();
    for (ProducerLane* const lane : AllLanes()) lane->Close();
    Release();
  });
  return shared_.failures->Remaining();
}

void Producer::Core::Abandon() {
  if (!CheckProcess().ok()) return;
  is_abandoned_ = true;
  Abort();
  Close().IgnoreError();
}

// It polls, because exit may have been called by a signal handler that has
// interrupted a wait for one of the locks.
void Producer::Core::DeliverAtExit() {
  const ProducerOptions& options = shared_.options;
  const absl::Duration patience =
      is_producer_thread ? absl::ZeroDuration()
                         : options.delivery_timeout + options.answer_timeout;
  const uint64_t failed_before = shared_.failures->count();
  is_exiting_ = true;
  uint64_t left = shared_.budget.count();
  for (absl::Time until = absl::Now() + patience;
       left > 0 && absl::Now() < until;) {
    absl::SleepFor(kExitPollInterval);
    const uint64_t before = std::exchange(left, shared_.budget.count());
    if (left < before) until = absl::Now() + patience;
  }
  is_exiting_ = false;
  // It is too late for a callback or a future to change the exit code.
  const uint64_t failed = shared_.failures->count() - failed_before;
  if (!shared_.failures->ReportUnseen() && failed > 0) {
    ReportLoss(absl::StrCat(failed, " of the records for stream '",
                            options.stream_name,
                            "' failed while the program was exiting; close the "
                            "producer first"));
  }
  if (left == 0) return;
  ReportLoss(absl::StrCat("the program has exited while ", left,
                          " of the records for stream '", options.stream_name,
                          "' had no outcome; close the producer first"));
}

// A producer that is not released costs the cluster a few bytes for a day, so a
// failure is not reported. That day protects against a lost request, too.
void Producer::Core::Release() {
  if (!shared_.is_numbered() || shared_.is_named || shared_.has_lost_request ||
      is_abandoned_ || shared_.counters.Sum().container_records_put == 0)
    return;
  v1::ReleaseProducerRequest request;
  request.set_stream_name(shared_.options.stream_name);
  request.set_producer_id(shared_.options.identity->id);
  request.set_epoch(shared_.options.identity->epoch);
  // The given endpoint may have failed while the lanes used the leaders.
  const std::shared_ptr<const Endpoint> endpoint =
      AllLanes().back()->Destination().ForUploads();
  grpc::ClientContext context;
  endpoint->Identify(&context);
  context.set_deadline(absl::ToChronoTime(absl::Now() + kReleaseTimeout));
  const Cancellation::Hook on_cancel(client_.cancellation(),
                                     [&context] { context.TryCancel(); });
  v1::ReleaseProducerResponse response;
  endpoint->records->ReleaseProducer(&context, request, &response);
}

}  // namespace trireme::client
