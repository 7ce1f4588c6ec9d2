// KinesisCall is one call of the Kinesis API: its checked input, and how it
// ends. An operation reads its members, calls the Broker, and ends the call
// with Acknowledge or ReplyWith.
//
// Shared by the operation's callback; the input lives as long as the call.
#ifndef TRIREME_SERVER_AWS_KINESIS_KINESIS_CALL_H_
#define TRIREME_SERVER_AWS_KINESIS_KINESIS_CALL_H_

#include <memory>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/access/authorizer.h"
#include "server/aws/kinesis/access_target.h"
#include "server/aws/kinesis/call_timeout.h"
#include "server/aws/protocol/aws_call.h"
#include "server/aws/protocol/message_view.h"
#include "server/aws/protocol/message_writer.h"
#include "server/aws/protocol/shape.h"
#include "server/base/api/resource_names.h"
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
        target_(AccessTargetOf(aws_->message(), operation->acts_on)) {}

  MessageView input() const { return MessageView(aws_->message()); }
  Broker& broker() { return *broker_; }
  const Account& account() const { return broker_->account(); }
  AwsCall& aws() { return *aws_; }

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

  void Fail(const absl::Status& status) {
    aws_->Fail(ToAwsError(status, aws_->request_id()));
  }

 private:
  const std::shared_ptr<AwsCall> aws_;
  Broker* const broker_;
  const ApiOperation* const operation_;
  const AccessTarget target_;
};
using KinesisCallPtr = std::shared_ptr<KinesisCall>;

// Ends a call of an operation without output.
inline auto Acknowledge(KinesisCallPtr call) {
  return [call = std::move(call)](const absl::Status& status) {
    if (!status.ok()) return call->Fail(status);
    call->aws().Respond(absl::Cord());
  };
}

// Ends a call with the members that `write(found, call, writer)` writes, on its
// connection's thread: what encodes must not hold the Broker's threads up.
template <typename Write>
auto ReplyWith(KinesisCallPtr call, Write write) {
  return [call = std::move(call), write](auto found) {
    if (!found.ok()) return call->Fail(found.status());
    HttpExchange& exchange = call->aws().exchange();
    exchange.Post([call, write, found = *std::move(found)]() mutable {
      MessageWriter writer(call->aws().format());
      writer.BeginMap();
      write(found, *call, &writer);
      writer.EndMap();
      call->aws().Respond(absl::Cord(writer.Take()));
    });
  };
}

// One operation of the API: what it takes, and what it does.
struct KinesisOperation {
  absl::string_view name;
  Shape input;
  void (*run)(KinesisCallPtr call);
  // What the shape cannot say; told before the shape's violations. Null: that
  // is all.
  void (*check)(const nlohmann::json& input, Violations* violations) = nullptr;
  const ApiOperation* declared = nullptr;  // Set by the KinesisApi.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_KINESIS_KINESIS_CALL_H_
