// KinesisCall is one call of the Kinesis API: its checked input, and its
// response. An operation reads the input, calls the Broker, and returns its
// error. If there is none, KinesisApi sends the response, which is empty unless
// the operation has set it.
//
// Owned by KinesisApi::Run; the input lives as long as the call.
#ifndef TRIREME_SERVER_AWS_KINESIS_KINESIS_CALL_H_
#define TRIREME_SERVER_AWS_KINESIS_KINESIS_CALL_H_

#include <memory>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/cord.h"
#include "server/access/authorizer.h"
#include "server/aws/kinesis/access_target.h"
#include "server/aws/kinesis/call_timeout.h"
#include "server/aws/protocol/aws_call.h"
#include "server/aws/protocol/connection_thread.h"
#include "server/aws/protocol/message_view.h"
#include "server/aws/protocol/message_writer.h"
#include "server/aws/protocol/shape.h"
#include "server/base/api/request_context.h"
#include "server/base/api/resource_names.h"
#include "server/base/api/task.h"
#include "server/broker/broker.h"

namespace trireme {

class KinesisCall {
 public:
  // `aws`'s message has passed the operation's shape.
  KinesisCall(std::shared_ptr<AwsCall> aws, Broker* broker,
              const ApiOperation* operation)
      : aws_(std::move(aws)),
        broker_(broker),
        operation_(operation),
        target_(AccessTargetOf(aws_->message(), operation->acts_on)),
        context_(broker->clock(), kKinesisCallTimeout, &aws_->caller()) {}

  MessageView input() const { return MessageView(aws_->message()); }
  Broker& broker() { return *broker_; }
  const Account& account() const { return broker_->account(); }
  AwsCall& aws() { return *aws_; }
  const RequestContext& context() const { return context_; }

  // What the input names. Operations act on the values that were authorized.
  const AccessTarget& target() const { return target_; }
  const StreamAddress& Stream() const { return target_.stream; }

  // Whether who calls may do that: before it is done, and while it lasts.
  absl::Status CheckAccess() const {
    return broker_->authorizer().Check(aws_->caller(), *operation_, target_);
  }
  // See Authorizer::TryCheck.
  std::optional<absl::Status> TryCheckAccess() const {
    return broker_->authorizer().TryCheck(aws_->caller(), *operation_, target_);
  }

  // Awaits `task`, and sets the response to the members that
  // `write(found, call, writer)` writes.
  template <typename Found, typename Write>
  Task<absl::Status> ReplyWith(Task<absl::StatusOr<Found>> task, Write write) {
    const absl::StatusOr<Found> found = co_await task;
    if (!found.ok()) co_return found.status();
    // Encoding must not hold up the Broker's threads.
    co_await EnterConnectionThread(aws_->exchange());
    MessageWriter writer(aws_->format());
    writer.BeginMap();
    write(*found, *this, &writer);
    writer.EndMap();
    response_ = absl::Cord(writer.Take());
    co_return absl::OkStatus();
  }
  void set_response(absl::Cord response) { response_ = std::move(response); }
  // For a response that outlasts the operation. The owner of the returned copy
  // must respond, and Respond does nothing.
  KinesisCall Detach() {
    response_.reset();
    return *this;
  }

  void Respond() {
    if (response_.has_value()) aws_->Respond(*std::move(response_));
  }
  void Fail(const absl::Status& status) {
    aws_->Fail(ToAwsError(status, aws_->request_id()));
  }

 private:
  // Set at construction.
  const std::shared_ptr<AwsCall> aws_;
  Broker* const broker_;
  const ApiOperation* const operation_;
  const AccessTarget target_;
  const RequestContext context_;

  std::optional<absl::Cord> response_ = absl::Cord();  // Nothing: detached.
};

// One operation of the API: what it takes, and what it does.
struct KinesisOperation {
  absl::string_view name;
  Shape input;
  Task<absl::Status> (*run)(KinesisCall& call);
  // What the shape cannot say; told before the shape's violations. Null: that
  // is all.
  void (*check)(const nlohmann::json& input, Violations* violations) = nullptr;
  const ApiOperation* declared = nullptr;  // Set by the KinesisApi.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_KINESIS_KINESIS_CALL_H_
