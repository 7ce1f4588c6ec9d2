// CallbackWaker keeps one of the threads awake that run gRPC's callbacks. Each
// of them sleeps for 100 ms when it has had nothing to do for a second, and a
// call that comes while all do waits that out. No setting of gRPC changes that,
// so the server is asked for its health more often.
//
// Owned by a GrpcServer; a thread of its own.
#ifndef TRIREME_SERVER_GRPC_CALLBACK_WAKER_H_
#define TRIREME_SERVER_GRPC_CALLBACK_WAKER_H_

#include <grpcpp/channel.h>
#include <grpcpp/generic/generic_stub.h>

#include <memory>
#include <thread>

#include "storage/base/monotonic_event.h"

namespace trireme {

class CallbackWaker {
 public:
  // The server must run for as long as this lives.
  explicit CallbackWaker(std::shared_ptr<grpc::Channel> server);
  ~CallbackWaker();
  CallbackWaker(const CallbackWaker&) = delete;
  CallbackWaker& operator=(const CallbackWaker&) = delete;

 private:
  void AskHealth();

  grpc::GenericStub stub_;
  MonotonicEvent stop_;
  std::thread thread_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_GRPC_CALLBACK_WAKER_H_
