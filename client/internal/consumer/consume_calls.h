// The gRPC side of a ConsumeLink: one Consume call at a time, which never
// blocks its thread for longer than it asks. One thread, except for Wake.
#ifndef TRIREME_CLIENT_INTERNAL_CONSUMER_CONSUME_CALLS_H_
#define TRIREME_CLIENT_INTERNAL_CONSUMER_CONSUME_CALLS_H_

#include <grpcpp/alarm.h>
#include <grpcpp/completion_queue.h>

#include <memory>
#include <optional>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "client/internal/rpc/endpoints.h"
#include "trireme/v1/consume.pb.h"

namespace trireme::client {

inline constexpr char kConsumeCall[] = "Consume";

class ConsumeCalls {
 public:
  ConsumeCalls() = default;
  ConsumeCalls(const ConsumeCalls&) = delete;
  ConsumeCalls& operator=(const ConsumeCalls&) = delete;
  ~ConsumeCalls();

  void Start(const Endpoint& endpoint, const v1::ConsumeRequest& open);
  // It does not wait, because gRPC cannot cancel a write to a frozen node.
  void Abandon();

  bool can_write() const;
  void Write(const v1::ConsumeRequest& request);
  // Returns after the next event, with the message if that has been read.
  std::optional<v1::ConsumeResponse> Poll(absl::Duration timeout);
  // The status with which the node has ended the call.
  const std::optional<absl::Status>& ending() const { return ending_; }

  // Makes the current or the next Poll return.
  void Wake();

 private:
  struct Call;
  struct Operation;

  std::optional<v1::ConsumeResponse> OnCompleted(const Operation& operation,
                                                 bool ok);

  grpc::CompletionQueue queue_;
  std::shared_ptr<Call> call_;
  std::optional<absl::Status> ending_;

  absl::Mutex mu_;
  grpc::Alarm alarm_ ABSL_GUARDED_BY(mu_);
  bool is_woken_ ABSL_GUARDED_BY(mu_) = false;
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_CONSUMER_CONSUME_CALLS_H_
