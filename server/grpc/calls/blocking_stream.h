// BlockingCall answers one call with a stream of messages, from a thread of its
// own: for work that blocks on the disk, or on others, as long as there is
// something to do. Deletes itself when gRPC is done with it, which is after
// End.
#ifndef TRIREME_SERVER_GRPC_CALLS_BLOCKING_STREAM_H_
#define TRIREME_SERVER_GRPC_CALLS_BLOCKING_STREAM_H_

#include <google/protobuf/message.h>
#include <grpcpp/support/byte_buffer.h>
#include <grpcpp/support/server_callback.h>

#include <optional>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "server/grpc/calls/call_id.h"
#include "server/grpc/messages/grpc_status.h"
#include "server/grpc/messages/record_messages.h"
#include "storage/base/named_thread.h"

namespace trireme {

template <typename Reactor>
class BlockingCall : public Reactor {
 public:
  explicit BlockingCall(grpc::ServerContextBase& context)
      : id_(AnswerWithId(context)) {}

  // What gRPC tells.
  void OnWriteDone(bool ok) override {
    absl::MutexLock lock(&mu_);
    written_ = ok;
  }
  void OnCancel() override {
    absl::MutexLock lock(&mu_);
    cancelled_ = true;
  }
  void OnDone() override { delete this; }

 protected:
  // Runs `work` on a thread; what it gives back ends the call. The server waits
  // for that, and so does all that the work uses.
  void Run(const char* thread, absl::AnyInvocable<absl::Status()> work) {
    NamedThread(thread, [this, work = std::move(work)]() mutable {
      End(work());
    }).detach();
  }
  void End(const absl::Status& status) {
    this->Finish(ToGrpcStatus(status, id_));
  }

  // From the thread. False: nobody listens any more.
  bool Tell(const google::protobuf::Message& message) {
    {
      absl::MutexLock lock(&mu_);
      if (cancelled_) return false;
      written_.reset();
    }
    told_ = SerializeMessage(message);
    this->StartWrite(&told_);
    return Await(&written_);
  }

  // For what gRPC says of a step, once it has said it.
  bool Await(const std::optional<bool>* outcome) {
    absl::MutexLock lock(&mu_);
    const auto is_known = [outcome] { return outcome->has_value(); };
    mu_.Await(absl::Condition(&is_known));
    return **outcome;
  }

  const RequestId& id() const { return id_; }

  absl::Mutex mu_;

 private:
  const RequestId id_;
  grpc::ByteBuffer told_;                             // Being written.
  std::optional<bool> written_ ABSL_GUARDED_BY(mu_);  // The message; whether.
  bool cancelled_ ABSL_GUARDED_BY(mu_) = false;
};

using BlockingStream = BlockingCall<grpc::ServerWriteReactor<grpc::ByteBuffer>>;

// The same for a call that also takes a stream of messages.
class BlockingExchange
    : public BlockingCall<
          grpc::ServerBidiReactor<grpc::ByteBuffer, grpc::ByteBuffer>> {
 public:
  using BlockingCall::BlockingCall;

  void OnReadDone(bool ok) override {
    absl::MutexLock lock(&mu_);
    read_ = ok;
  }

 protected:
  // From the thread. False: there is no more.
  bool Take(grpc::ByteBuffer* message) {
    {
      absl::MutexLock lock(&mu_);
      read_.reset();
    }
    StartRead(message);
    return Await(&read_);
  }

 private:
  std::optional<bool> read_ ABSL_GUARDED_BY(mu_);  // A message; whether.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_GRPC_CALLS_BLOCKING_STREAM_H_
