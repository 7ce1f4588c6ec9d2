// FirehoseCall is one call of the Firehose API: its checked input, and how it
// ends.
//
// Shared by the call's callbacks; the input lives as long as it.
#ifndef TRIREME_SERVER_AWS_FIREHOSE_FIREHOSE_CALL_H_
#define TRIREME_SERVER_AWS_FIREHOSE_FIREHOSE_CALL_H_

#include <memory>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "server/access/authorizer.h"
#include "server/aws/protocol/aws_call.h"
#include "server/aws/protocol/message_view.h"
#include "server/aws/protocol/message_writer.h"
#include "server/aws/protocol/shape.h"
#include "server/base/api/channel_api.h"
#include "server/broker/broker.h"

namespace trireme {

// It is shorter than the timeouts of AWS's clients.
inline constexpr absl::Duration kFirehoseTimeout = absl::Seconds(10);

class FirehoseCall {
 public:
  // `aws`'s message has passed the operation's shape.
  FirehoseCall(std::shared_ptr<AwsCall> aws, Broker* broker)
      : aws_(std::move(aws)), broker_(broker) {}

  MessageView input() const { return MessageView(aws_->message()); }
  absl::string_view name() const {
    return input().String("DeliveryStreamName");
  }
  AwsCall& aws() { return *aws_; }
  Broker& broker() { return *broker_; }
  // The resources and the tags that the request names.
  AccessTarget Target() const;

  // `write` writes the fields of the response.
  void Respond(absl::FunctionRef<void(MessageWriter*)> write);
  void Fail(const absl::Status& status);

 private:
  const std::shared_ptr<AwsCall> aws_;
  Broker* const broker_;
};
using FirehoseCallPtr = std::shared_ptr<FirehoseCall>;

// Ends a call of an operation without output.
inline auto AcknowledgeFirehose(FirehoseCallPtr call) {
  return [call = std::move(call)](const absl::Status& status) {
    if (!status.ok()) return call->Fail(status);
    call->Respond([](MessageWriter*) {});
  };
}

// An operation runs once it is authorized, and has one of the two functions.
struct FirehoseOperation {
  absl::string_view name;
  Shape input;
  // It gets the delivery stream that the request names.
  void (*run_on)(const FirehoseCallPtr& call, const Channel& channel) = nullptr;
  void (*run)(const FirehoseCallPtr& call) = nullptr;
  // It needs no read barrier while this node knows the delivery stream as
  // active.
  bool is_put = false;
  const ApiOperation* declared = nullptr;  // Set by the FirehoseApi.
};
std::vector<FirehoseOperation> DeliveryStreamCalls();
std::vector<FirehoseOperation> DirectPutCalls();
std::vector<FirehoseOperation> DeliveryStreamTagCalls();

AwsError FirehoseErrorOf(const absl::Status& status,
                         absl::string_view request_id);

Shape DeliveryStreamNameShape();
// A structure with DeliveryStreamName and these.
Shape OfDeliveryStream(std::vector<ShapeMember> members);
Shape TagListShape();

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_FIREHOSE_FIREHOSE_CALL_H_
