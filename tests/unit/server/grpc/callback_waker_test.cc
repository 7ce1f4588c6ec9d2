#include "server/grpc/callback_waker.h"

#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/grpcpp.h>

#include <atomic>
#include <memory>

#include "absl/synchronization/notification.h"
#include "gtest/gtest.h"

namespace trireme {
namespace {

// Refuses every call, as its base does.
class RefusingService : public grpc::CallbackGenericService {
 public:
  grpc::ServerGenericBidiReactor* CreateReactor(
      grpc::GenericCallbackServerContext* context) override {
    if (++calls_ == 2) called_again_.Notify();
    return CallbackGenericService::CreateReactor(context);
  }
  bool AwaitSecondCall() {
    return called_again_.WaitForNotificationWithTimeout(absl::Minutes(1));
  }

 private:
  std::atomic<int> calls_ = 0;
  absl::Notification called_again_;
};

TEST(CallbackWakerTest, CallsAgainWhateverTheAnswerWas) {
  RefusingService service;
  const std::unique_ptr<grpc::Server> server =
      grpc::ServerBuilder()
          .RegisterCallbackGenericService(&service)
          .BuildAndStart();
  const CallbackWaker waker(server->InProcessChannel({}));
  EXPECT_TRUE(service.AwaitSecondCall());
}

}  // namespace
}  // namespace trireme
