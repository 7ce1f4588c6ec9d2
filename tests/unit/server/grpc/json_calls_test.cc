#include "server/grpc/json_calls.h"

#include <gtest/gtest.h>

#include <atomic>
#include <memory>

#include "absl/synchronization/notification.h"
#include "tests/unit/server/grpc/grpc_server_fixture.h"

namespace trireme {
namespace {

using JsonCallsTest = GrpcServerTest;

// A call that outlived the server would destroy its channel on gRPC's thread.
TEST_F(JsonCallsTest, NoCallOutlivesTheServer) {
  struct Events {
    absl::Notification answered;
    absl::Notification destroyed;
    std::atomic<bool> has_returned = false;
  };
  const auto events = std::make_shared<Events>();
  Start(server_->json_calls()->Call("trireme.v1.Streams/ListStreams", "", {}),
        [events](const JsonCalls::Answer&) {
          events->answered.Notify();
          if (!events->destroyed.WaitForNotificationWithTimeout(
                  absl::Milliseconds(200)))
            events->has_returned = true;
        });
  events->answered.WaitForNotification();
  server_.reset();
  EXPECT_TRUE(events->has_returned);
  events->destroyed.Notify();
}

}  // namespace
}  // namespace trireme
