#include "server/grpc/callback_waker.h"

#include <utility>

#include "absl/synchronization/notification.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "storage/base/named_thread.h"

namespace trireme {
namespace {

constexpr absl::Duration kWakePeriod = absl::Milliseconds(500);

}  // namespace

CallbackWaker::CallbackWaker(std::shared_ptr<grpc::Channel> server)
    : stub_(std::move(server)), thread_(NamedThread("grpc-waker", [this] {
        while (!stop_.WaitFor(kWakePeriod)) AskHealth();
      })) {}

CallbackWaker::~CallbackWaker() {
  stop_.Set();
  thread_.join();
}

// Whatever the answer is, a callback brings it.
void CallbackWaker::AskHealth() {
  grpc::ClientContext context;
  context.set_deadline(absl::ToChronoTime(absl::Now() + kWakePeriod));
  const grpc::Slice empty;
  const grpc::ByteBuffer request(&empty, 1);
  grpc::ByteBuffer response;
  absl::Notification answered;
  stub_.UnaryCall(&context, "/grpc.health.v1.Health/Check", {}, &request,
                  &response, [&](const grpc::Status&) { answered.Notify(); });
  answered.WaitForNotification();
}

}  // namespace trireme
