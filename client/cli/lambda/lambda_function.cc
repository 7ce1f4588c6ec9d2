#include "client/cli/lambda/lambda_function.h"

#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "client/cli/lambda/handler_response.h"

namespace trireme::cli {
namespace {

// A lane logs at most one failure in this time.
constexpr absl::Duration kFailureLogPeriod = absl::Seconds(10);
// The worker's own signal may come so much later than that of a handler.
constexpr absl::Duration kStopSignalsApart = absl::Seconds(1);
// A lane does not keep the memory of a larger event.
constexpr size_t kKeptEventBytesMax = 256U << 10;

bool IsCancelled(const client::Cancellation* cancellation) {
  return cancellation != nullptr && cancellation->cancelled();
}

InvocationError ErrorOf(Invocation::Outcome outcome) {
  switch (outcome) {
    case Invocation::Outcome::kTimedOut:
      return InvocationError::kTimeout;
    case Invocation::Outcome::kResponseTooLarge:
      return InvocationError::kResponseTooLarge;
    case Invocation::Outcome::kFunctionError:
      return InvocationError::kFunction;
    case Invocation::Outcome::kSucceeded:
      break;
  }
  return InvocationError::kInvalidResponse;
}

std::string RecordsText(absl::Span<const client::UserRecord> records) {
  if (records.empty()) return "the end of a window";
  const std::string& first = records.front().position.sequence_number;
  if (records.size() == 1) return absl::StrCat("1 record (", first, ")");
  return absl::StrCat(records.size(), " records (", first, " to ",
                      records.back().position.sequence_number, ")");
}

}  // namespace

client::BatchResult LambdaFunction::Handle(const client::Batch& batch) {
  context_.stats.OnBatch(
      this, batch.shard_id,
      batch.records.empty()
          ? absl::InfiniteFuture()
          : batch.records.front().approximate_arrival_timestamp);
  size_t finished = 0;
  client::BatchResult result = Invoke(batch, &finished);
  // After a partial failure, the state may include records that come after the
  // failed one, and their retry would add them again. So the state is computed
  // again from the finished records alone.
  client::Batch part = batch;
  while (batch.window.has_value() && finished > 0 &&
         finished < part.records.size()) {
    part.records = part.records.first(finished);
    result = Invoke(part, &finished);
  }
  if (event_.capacity() > kKeptEventBytesMax) std::string().swap(event_);
  if (result.deferred) return result;
  const bool succeeded = result.status.ok() && finished == batch.records.size();
  if (succeeded || finished > 0) context_.stats.OnFinished(this, finished);
  if (succeeded) return result;
  const auto failed = batch.records.subspan(finished);
  if (result.status.ok()) result.failed = {failed.front().position};
  last_failure_ = result.status.ok()
                      ? "the handler reported a batch item failure"
                      : std::string(result.status.message());
  NoteFailure(
      batch.shard_id,
      absl::StrCat("invocation failed for ", RecordsText(failed), ": ",
                   last_failure_, " (request ", result.request_id, ")"));
  return result;
}

client::BatchResult LambdaFunction::Invoke(const client::Batch& batch,
                                           size_t* finished) {
  *finished = 0;
  client::BatchResult result;
  absl::StatusOr<Invocation> invocation = Send(batch);
  if (!invocation.ok()) {
    result.deferred = true;
    return result;
  }
  result.request_id = std::move(invocation->request_id);
  absl::StatusOr<HandlerResponse> response =
      invocation->outcome == Invocation::Outcome::kSucceeded
          ? HandlerResponse::Parse(invocation->response, batch,
                                   context_.reports_failures)
          : absl::UnknownError(invocation->error);
  std::optional<InvocationError> error;
  if (response.ok()) {
    WarnOfIgnoredFailures(batch.shard_id, invocation->response);
    *finished = response->finished;
    result.state = std::move(response->state);
    if (*finished < batch.records.size()) {
      error = InvocationError::kBatchItemFailures;
    }
  } else {
    result.status = response.status();
    error = ErrorOf(invocation->outcome);
  }
  if (error.has_value() && IsStopping(*invocation)) {
    *finished = 0;
    return {.deferred = true};
  }
  context_.stats.CountInvocation(invocation->duration, error);
  return result;
}

absl::StatusOr<Invocation> LambdaFunction::Send(const client::Batch& batch) {
  context_.events.Write(batch, &event_);
  const client::Checkpointer* const lease = batch.lease;
  // Without the lease, another worker may be processing later records.
  const auto lost = [this, lease] {
    return (lease != nullptr && !lease->holds_lease()) ||
           IsCancelled(context_.abandon);
  };
  // The lease learns of a stop only at the next heartbeat.
  const auto ending = [this, lease] {
    return (lease != nullptr && lease->is_ending()) ||
           IsCancelled(context_.stop);
  };
  while (true) {
    absl::StatusOr<Invocation> invocation =
        context_.pool.Invoke(event_, context_.function_arn, lost, ending);
    if (!absl::IsUnavailable(invocation.status())) return invocation;
    NoteFailure(batch.shard_id, absl::StrCat(invocation.status().message(),
                                             "; the records are waiting"));
  }
}

// A service manager signals the handlers and their children too, in any order.
bool LambdaFunction::IsStopping(const Invocation& invocation) const {
  if (context_.stop == nullptr) return false;
  if (invocation.was_terminated) context_.stop->WaitFor(kStopSignalsApart);
  return context_.stop->cancelled();
}

void LambdaFunction::OnDiscard(const client::DiscardedBatch& batch,
                               const absl::Status& sent) {
  context_.stats.CountDiscard(batch, sent.ok());
  if (!sent.ok()) {
    NoteFailure(batch.shard_id,
                absl::StrCat("cannot write to the on-failure destination: ",
                             sent.message(), "; retrying"));
    return;
  }
  context_.stats.OnFinished(this, 0);
  const bool too_old =
      batch.reason == client::DiscardReason::kRecordAgeExceeded;
  context_.log(
      batch.shard_id,
      absl::StrCat(
          "discarded ", RecordsText(batch.records),
          context_.has_destination ? " to the on-failure destination"
                                   : " without an on-failure destination",
          too_old ? ": the maximum record age is exceeded"
                  : ": the retry attempts are exhausted: " + last_failure_));
}

void LambdaFunction::WarnOfIgnoredFailures(absl::string_view shard,
                                           absl::string_view response) const {
  if (context_.reports_failures ||
      !absl::StrContains(response, "\"itemIdentifier\"") ||
      context_.warned_of_ignored_failures->exchange(true)) {
    return;
  }
  context_.log(shard,
               "warning: the handler reports failed records, but they count as "
               "processed; pass --report-batch-item-failures to retry them");
}

void LambdaFunction::NoteFailure(absl::string_view shard,
                                 const std::string& message) {
  const absl::Time now = absl::Now();
  context_.stats.OnFailure(this, shard, message, now);
  if (now < log_again_at_) return;
  log_again_at_ = now + kFailureLogPeriod;
  context_.log(shard, message);
}

}  // namespace trireme::cli
