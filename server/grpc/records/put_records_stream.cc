#include "server/grpc/records/put_records_stream.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "proto/call_metadata.h"
#include "server/base/api/feature_gate.h"
#include "server/base/api/router.h"
#include "server/base/limits/limits.h"
#include "server/grpc/messages/grpc_status.h"
#include "server/grpc/messages/record_messages.h"
#include "server/streams/writing/encoded_batches.h"
#include "server/streams/writing/put_operations.h"

namespace trireme {
namespace {

// Read no further while this much is unanswered.
constexpr uint64_t kUnansweredBytesMax = 16u << 20;
constexpr size_t kUnansweredPutsMax = 1024;

// Tells a producer that it may send batches, and how much in one request
// (records.proto, PutRecordsRequest).
constexpr char kBatchedRecordsHeader[] = "trireme-batched-records";

}  // namespace

PutRecordsStream::PutRecordsStream(Broker* broker, CallAccess access,
                                   grpc::CallbackServerContext* context)
    : broker_(broker), access_(std::move(access)), context_(context) {
  context->AddInitialMetadata(kBatchedRecordsHeader,
                              absl::StrCat(kBatchedRecordsMax));
  context->AddInitialMetadata(kEncodedRecordsKey, "zstd");
  if (broker->gate().CheckStoresHeaders().ok())
    context->AddInitialMetadata(kStoresHeadersKey, "1");
  // Ahead of the first answer: with a buffer hint gRPC would keep both back
  // until something else is written, and end the write only then.
  StartSendInitialMetadata();
  {
    absl::MutexLock lock(&mu_);
    TakeTurn();
  }
  Turn();
}

void PutRecordsStream::OnReadDone(bool ok) {
  Put* put = nullptr;
  {
    absl::MutexLock lock(&mu_);
    reading_ = false;
    if (!ok || refused_ || ending_.has_value()) {
      puts_.pop_back();
      read_all_ = true;
      if (!TakeTurn()) return;
    } else {
      put = puts_.back().get();
      put->bytes = put->buffer.Length();
      unanswered_bytes_ += put->bytes;
      ++in_progress_;
      starting_ = put;
      starting_done_ = false;
    }
  }
  if (put == nullptr) return Turn();
  // Start returns when the put first waits. Unless it is proposed or has ended
  // by then, the next one could overtake it.
  const uint64_t number = sequence_->next_put();
  Start(Run(put));
  const bool proposed = sequence_->IsProposed(number);
  {
    absl::MutexLock lock(&mu_);
    if (!proposed && !starting_done_) holding_ = put;
    starting_ = nullptr;
    if (!TakeTurn()) return;
  }
  Turn();
}

Task<> PutRecordsStream::Run(Put* put) {
  const absl::Status parsed = ParseMessage(put->buffer, &put->request);
  if (!parsed.ok()) co_return OnPut(put, parsed);
  const RequestContext context(broker_->clock(), TimeLeft(*context_),
                               &access_.caller());
  const auto local = [&] { return access_.TryCheckAgain(put->request); };
  const auto fresh = [&] { return access_.CheckAgain(put->request); };
  const absl::Status allowed =
      co_await broker_->router().LocalOrFresh(local, fresh, context);
  if (!allowed.ok()) co_return OnPut(put, allowed);
  absl::StatusOr<PutRecordsRequest> request = FromMessage(put->request);
  if (!request.ok()) co_return OnPut(put, request.status());
  request->sequence = sequence_;
  CountExpanded(put, EncodedBytesOf(*request));
  absl::StatusOr<PutRecordsResponse> response =
      co_await broker_->puts().PutRecords(*std::move(request), context);
  OnPut(put, std::move(response));
}

void PutRecordsStream::CountExpanded(Put* put, uint64_t bytes) {
  absl::MutexLock lock(&mu_);
  if (bytes <= put->bytes) return;
  unanswered_bytes_ += bytes - std::exchange(put->bytes, bytes);
}

void PutRecordsStream::OnPut(Put* put,
                             absl::StatusOr<PutRecordsResponse> response) {
  // Nobody else looks at a put before it is done.
  if (response.ok()) {
    put->buffer = SerializeMessage(ToMessage(*response, put->request));
  }
  {
    absl::MutexLock lock(&mu_);
    put->status = response.status();
    put->done = true;
    // What follows a refused request is not written: its producer is told so
    // by the end of the call, and sends it again.
    refused_ |= !response.ok();
    put->request.Clear();
    --in_progress_;
    if (starting_ == put) starting_done_ = true;
    if (holding_ == put) holding_ = nullptr;
    if (!TakeTurn()) return;
  }
  Turn();
}

void PutRecordsStream::OnWriteDone(bool ok) {
  {
    absl::MutexLock lock(&mu_);
    writing_ = false;
    if (ok) {
      unanswered_bytes_ -= puts_.front()->bytes;
      puts_.pop_front();
    } else if (!ending_.has_value()) {
      ending_ = absl::CancelledError("the producer disconnected");
    }
    if (!TakeTurn()) return;
  }
  Turn();
}

void PutRecordsStream::OnCancel() {
  {
    absl::MutexLock lock(&mu_);
    if (!ending_.has_value()) {
      ending_ = absl::CancelledError("the call was canceled");
    }
    if (!TakeTurn()) return;
  }
  Turn();
}

bool PutRecordsStream::TakeTurn() {
  turn_again_ = in_turn_;
  if (in_turn_) return false;
  in_turn_ = true;
  return true;
}

void PutRecordsStream::Turn() {
  for (;;) {
    Next next;
    {
      absl::MutexLock lock(&mu_);
      turn_again_ = false;
      next = Decide();
    }
    if (next.finish.has_value()) {
      // The turn is never given back: nothing may be started any more.
      Finish(ToGrpcStatus(*next.finish, access_.caller().request_id));
      return;
    }
    if (next.read != nullptr) StartRead(next.read);
    if (next.write != nullptr) {
      // Answers that are due together leave in one packet.
      grpc::WriteOptions options;
      if (next.write_goes_on) options.set_buffer_hint();
      StartWrite(next.write, options);
    }
    absl::MutexLock lock(&mu_);
    if (!turn_again_) {
      in_turn_ = false;
      return;
    }
  }
}

PutRecordsStream::Next PutRecordsStream::Decide() {
  Next next;
  const bool answer_due = !puts_.empty() && puts_.front()->done;
  if (answer_due && !writing_ && !ending_.has_value()) {
    if (puts_.front()->status.ok()) {
      writing_ = true;
      next.write = &puts_.front()->buffer;
      next.write_goes_on =
          puts_.size() > 1 && puts_[1]->done && puts_[1]->status.ok();
    } else {
      ending_ = puts_.front()->status;
    }
  }
  if (MayFinish()) {
    next.finish = ending_.value_or(absl::OkStatus());
  } else if (MayRead()) {
    puts_.push_back(std::make_unique<Put>());
    reading_ = true;
    next.read = &puts_.back()->buffer;
  }
  return next;
}

bool PutRecordsStream::MayRead() const {
  return !reading_ && !read_all_ && !refused_ && !ending_.has_value() &&
         starting_ == nullptr && holding_ == nullptr &&
         unanswered_bytes_ <= kUnansweredBytesMax &&
         puts_.size() < kUnansweredPutsMax;
}

// Puts in progress refer to this object: it outlives them.
bool PutRecordsStream::MayFinish() const {
  if (in_progress_ > 0 || writing_ || starting_ != nullptr) return false;
  return ending_.has_value() || (read_all_ && puts_.empty());
}

}  // namespace trireme
