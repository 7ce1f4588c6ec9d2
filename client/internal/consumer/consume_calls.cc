#include "client/internal/consumer/consume_calls.h"

#include <chrono>
#include <cstdint>
#include <utility>

#include "absl/time/clock.h"
#include "client/error.h"
#include "trireme/v1/consume.grpc.pb.h"

namespace trireme::client {

struct ConsumeCalls::Call {
  grpc::ClientContext context;
  std::unique_ptr<
      grpc::ClientAsyncReaderWriter<v1::ConsumeRequest, v1::ConsumeResponse>>
      stream;
  v1::ConsumeResponse response;
  grpc::Status status;
  bool is_writing = false;
};

// The queue owns it until it completes.
struct ConsumeCalls::Operation {
  enum class Kind : uint8_t { kRead, kWrite, kFinish };

  std::shared_ptr<Call> call;
  Kind kind;
};

ConsumeCalls::~ConsumeCalls() {
  Abandon();
  queue_.Shutdown();
  void* tag = nullptr;
  for (bool ok = false; queue_.Next(&tag, &ok);)
    delete static_cast<Operation*>(tag);
}

void ConsumeCalls::Start(const Endpoint& endpoint,
                         const v1::ConsumeRequest& open) {
  call_ = std::make_shared<Call>();
  endpoint.Identify(&call_->context);
  // Then the start is not an operation of its own.
  call_->context.set_initial_metadata_corked(true);
  call_->stream = v1::Consumers::Stub(endpoint.NewConsumeConnection())
                      .AsyncConsume(&call_->context, &queue_, nullptr);
  Write(open);
  call_->stream->Read(&call_->response,
                      new Operation{call_, Operation::Kind::kRead});
}

void ConsumeCalls::Abandon() {
  if (call_ != nullptr) std::exchange(call_, nullptr)->context.TryCancel();
  ending_.reset();
}

bool ConsumeCalls::can_write() const { return !call_->is_writing; }

void ConsumeCalls::Write(const v1::ConsumeRequest& request) {
  call_->is_writing = true;
  call_->stream->Write(request, new Operation{call_, Operation::Kind::kWrite});
}

std::optional<v1::ConsumeResponse> ConsumeCalls::Poll(absl::Duration timeout) {
  void* tag = nullptr;
  bool ok = false;
  if (queue_.AsyncNext(&tag, &ok, absl::ToChronoTime(absl::Now() + timeout)) !=
      grpc::CompletionQueue::GOT_EVENT)
    return std::nullopt;
  const std::unique_ptr<Operation> operation(static_cast<Operation*>(tag));
  if (operation != nullptr) return OnCompleted(*operation, ok);
  const absl::MutexLock lock(&mu_);
  is_woken_ = false;
  return std::nullopt;
}

std::optional<v1::ConsumeResponse> ConsumeCalls::OnCompleted(
    const Operation& operation, bool ok) {
  if (operation.call != call_) return std::nullopt;
  if (operation.kind == Operation::Kind::kWrite) {
    // After a failed write, the read fails too.
    call_->is_writing &= !ok;
  } else if (operation.kind == Operation::Kind::kFinish) {
    ending_ = FromGrpc(call_->status, kConsumeCall);
  } else if (ok) {
    v1::ConsumeResponse response = std::move(call_->response);
    call_->stream->Read(&call_->response, new Operation(operation));
    return response;
  } else {
    call_->stream->Finish(&call_->status,
                          new Operation{call_, Operation::Kind::kFinish});
  }
  return std::nullopt;
}

void ConsumeCalls::Wake() {
  const absl::MutexLock lock(&mu_);
  if (!std::exchange(is_woken_, true))
    alarm_.Set(&queue_, std::chrono::system_clock::time_point(), nullptr);
}

}  // namespace trireme::client
