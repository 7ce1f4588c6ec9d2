#include "server/grpc/records/subscribe_call.h"

#include <utility>

#include "server/grpc/messages/grpc_status.h"
#include "server/grpc/messages/record_messages.h"
#include "server/streams/consumers/subscribe_operations.h"

namespace trireme {

// gRPC calls back only after the call's method has returned this object, so
// nothing else reads subscription_ while it is set here.
SubscribeCall::SubscribeCall(BegunCall begun,
                             grpc::CallbackServerContext* context,
                             v1::SubscribeToShardRequest request)
    : context_(context),
      request_(std::move(request)),
      access_(std::move(begun.access)) {
  const RequestContext search(begun.broker->clock(), TimeLeft(*context));
  absl::StatusOr<std::shared_ptr<Subscription>> subscription =
      begun.broker->subscriptions().Subscribe(FromMessage(request_), this,
                                              search);
  if (subscription.ok()) {
    subscription_ = *std::move(subscription);
  } else {
    Finish(subscription.status());
  }
}

void SubscribeCall::Write(SubscriptionEvent event) {
  event_ = ToBuffer(event);
  StartWrite(&event_);
}

void SubscribeCall::Finish(absl::Status status) {
  grpc::ServerWriteReactor<grpc::ByteBuffer>::Finish(
      ToGrpcStatus(status, access_.caller().request_id));
}

void SubscribeCall::Abandon() { context_->TryCancel(); }

void SubscribeCall::OnWriteDone(bool ok) {
  event_.Clear();
  // The subscription may finish this call, and with it this reference.
  const std::shared_ptr<Subscription> subscription = subscription_;
  subscription->OnWritten(ok);
}

void SubscribeCall::OnCancel() {
  const std::shared_ptr<Subscription> subscription = subscription_;
  if (subscription == nullptr) return;
  subscription->Stop(absl::CancelledError("the call was canceled"));
}

}  // namespace trireme
