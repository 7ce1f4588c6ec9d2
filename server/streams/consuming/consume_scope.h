// ConsumeScope is what all parts of one Consume call share: its request, its
// strand, and the messages that wait to be sent before any further batch.
//
// Its constant members are for any thread, and the rest is for the strand.
#ifndef TRIREME_SERVER_STREAMS_CONSUMING_CONSUME_SCOPE_H_
#define TRIREME_SERVER_STREAMS_CONSUMING_CONSUME_SCOPE_H_

#include <deque>
#include <memory>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "server/base/api/request_context.h"
#include "server/streams/consuming/consume_access.h"
#include "server/streams/consuming/consume_parts.h"
#include "server/streams/consuming/strand.h"
#include "trireme/v1/consume.pb.h"

namespace trireme {

// The time for one step that waits for the cluster.
inline constexpr absl::Duration kConsumeStepTimeout = absl::Seconds(5);

absl::Time TimeOfMessage(const google::protobuf::Timestamp& message);
void SetTime(absl::Time time, google::protobuf::Timestamp* message);
// Views into `open`.
StartingPosition StartOf(const v1::ConsumeOpen& open);

class ConsumeScope {
 public:
  ConsumeScope(const ConsumeParts& parts, v1::ConsumeOpen open, Caller caller,
               std::shared_ptr<Strand> strand);

  const ConsumeParts& parts() const { return parts_; }
  const v1::ConsumeOpen& open() const { return open_; }
  const ConsumeAccess& access() const { return access_; }
  Strand& strand() const { return *strand_; }
  const Account& account() const { return parts_.router->account(); }
  absl::Duration Now() const { return parts_.clock->MonotonicNow(); }
  RequestContext Context(absl::Duration timeout = kConsumeStepTimeout) const {
    return {parts_.clock, timeout, &access_.caller()};
  }

  // Awaits the task, and continues in the strand.
  template <typename T>
  Task<T> Wait(Task<T> task) {
    T result = co_await task;
    co_await strand_->Enter();
    co_return result;
  }
  Task<> Sleep(absl::Duration delay);
  // Runs a task that waits only through the two methods above. Its error ends
  // the call. `owner` must keep this scope alive.
  void Spawn(std::shared_ptr<void> owner, Task<absl::Status> task);

  // The time that `until` or `until_end` stands for.
  absl::Time until() const { return until_; }
  void set_until(absl::Time until) { until_ = until; }
  absl::Duration checkpoint_interval() const;
  absl::Duration progress_interval() const { return progress_interval_; }

  // These add a message.
  v1::ConsumeResponse& Tell() { return responses_.emplace_back(); }
  v1::ConsumeOpened& TellOpened(const ConsumerGroupSettings& settings);
  v1::ShardAssigned& TellAssigned(const Stream& stream, const Shard& shard,
                                  uint64_t counter, const LeasePosition& start);
  void TellLost(absl::string_view shard_id, absl::string_view reason);
  void TellStalled(ShardIndex shard, absl::string_view message);
  // It is sent after all other messages, so a client that does not read has
  // only one waiting.
  v1::ConsumeConfirmed& Confirm();
  std::optional<v1::ConsumeResponse> TakeResponse();
  size_t response_count() const { return responses_.size(); }

  // Only the first status counts. The call ends once its messages are sent.
  void End(absl::Status status);
  const std::optional<absl::Status>& ending() const { return ending_; }
  bool has_ended() const { return ending_.has_value(); }

 private:
  Task<> Run(std::shared_ptr<void> owner, Task<absl::Status> task);

  // Set at construction.
  const ConsumeParts parts_;
  const v1::ConsumeOpen open_;
  const ConsumeAccess access_;
  const std::shared_ptr<Strand> strand_;

  // Owned by the strand.
  absl::Time until_ = absl::InfiniteFuture();
  absl::Duration progress_interval_ = absl::Seconds(1);
  std::deque<v1::ConsumeResponse> responses_;
  v1::ConsumeConfirmed confirmed_;
  bool confirms_ = false;
  std::optional<absl::Status> ending_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_CONSUMING_CONSUME_SCOPE_H_
