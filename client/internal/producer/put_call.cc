#include "client/internal/producer/put_call.h"

#include "client/internal/rpc/encoded_puts.h"

namespace trireme::client {
namespace {

// A write that outlasts its call for so long is left behind.
constexpr absl::Duration kLastWriteWait = absl::Milliseconds(200);

}  // namespace

void PutCall::Start(const Endpoint& connection) {
  stream_ = connection.records->PutRecordsStream(&context_);
}

void PutCall::ReadMetadata() {
  stream_->WaitForInitialMetadata();
  const absl::MutexLock lock(&mu_);
  takes_encoded_ = TakesEncodedRecords(context_);
}

std::optional<bool> PutCall::TakesEncoded(absl::Duration wait) {
  const auto is_known = [this]() ABSL_SHARED_LOCKS_REQUIRED(mu_) {
    return takes_encoded_.has_value();
  };
  const absl::MutexLock lock(&mu_);
  if (wait > absl::ZeroDuration())
    mu_.AwaitWithTimeout(absl::Condition(&is_known), wait);
  return takes_encoded_;
}

bool PutCall::Write(bool is_large) {
  if (!is_large) return stream_->Write(request_);
  if (!writer_.joinable())
    writer_ = std::thread([self = shared_from_this()] { self->RunWriter(); });
  const absl::MutexLock lock(&mu_);
  if (are_reads_done_) return false;
  is_writing_ = true;
  const auto is_over = [this]() ABSL_SHARED_LOCKS_REQUIRED(mu_) {
    return !is_writing_ || are_reads_done_;
  };
  mu_.Await(absl::Condition(&is_over));
  return !is_writing_ && !has_write_failed_;
}

void PutCall::RunWriter() {
  const auto has_work = [this]() ABSL_SHARED_LOCKS_REQUIRED(mu_) {
    return is_writing_ || are_reads_done_;
  };
  for (;;) {
    {
      const absl::MutexLock lock(&mu_, absl::Condition(&has_work));
      if (!is_writing_) return;
    }
    const bool is_written = stream_->Write(request_);
    const absl::MutexLock lock(&mu_);
    is_writing_ = false;
    has_write_failed_ = !is_written;
  }
}

void PutCall::WritesDone() {
  {
    const absl::MutexLock lock(&mu_);
    if (is_writing_) return;  // Then the call has ended.
  }
  stream_->WritesDone();
}

void PutCall::OnReadsDone() {
  const absl::MutexLock lock(&mu_);
  are_reads_done_ = true;
}

grpc::Status PutCall::Finish() {
  const auto is_idle = [this]() ABSL_SHARED_LOCKS_REQUIRED(mu_) {
    return !is_writing_;
  };
  const bool has_written =
      mu_.LockWhenWithTimeout(absl::Condition(&is_idle), kLastWriteWait);
  mu_.Unlock();
  if (writer_.joinable()) has_written ? writer_.join() : writer_.detach();
  return stream_->Finish();
}

}  // namespace trireme::client
