// FirehoseCall is one call of the Firehose API: its checked input, and the
// fields of its response.
//
// Owned by FirehoseApi::Run.
#ifndef TRIREME_SERVER_AWS_FIREHOSE_FIREHOSE_CALL_H_
#define TRIREME_SERVER_AWS_FIREHOSE_FIREHOSE_CALL_H_

#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "server/access/authorizer.h"
#include "server/aws/protocol/aws_call.h"
#include "server/aws/protocol/message_view.h"
#include "server/aws/protocol/message_writer.h"
#include "server/aws/protocol/shape.h"
#include "server/base/api/channel_api.h"
#include "server/base/api/request_context.h"
#include "server/base/api/task.h"
#include "server/broker/broker.h"

namespace trireme {

// It is shorter than the timeouts of AWS's clients.
inline constexpr absl::Duration kFirehoseTimeout = absl::Seconds(10);

class FirehoseCall {
 public:
  // `aws`'s message has passed the operation's shape, and `aws` must outlive
  // the call.
  FirehoseCall(AwsCall* aws, Broker* broker)
      : aws_(aws),
        broker_(broker),
        context_(broker->clock(), kFirehoseTimeout, &aws->caller()),
        writer_(aws->format()) {
    writer_.BeginMap();
  }

  MessageView input() const { return MessageView(aws_->message()); }
  absl::string_view name() const {
    return input().String("DeliveryStreamName");
  }
  AwsCall& aws() { return *aws_; }
  Broker& broker() { return *broker_; }
  const RequestContext& context() const { return context_; }
  // The resources and the tags that the request names.
  AccessTarget Target() const;

  // The operation writes the fields of the response to it.
  MessageWriter* writer() { return &writer_; }
  // Sends the response, or the error instead.
  void Respond(const absl::Status& status);

 private:
  // Set at construction.
  AwsCall* const aws_;
  Broker* const broker_;
  const RequestContext context_;

  MessageWriter writer_;
};

// An operation runs once it is authorized, and has one of the two functions.
struct FirehoseOperation {
  absl::string_view name;
  Shape input;
  // It gets the delivery stream that the request names.
  Task<absl::Status> (*run_on)(FirehoseCall& call,
                               const Channel& channel) = nullptr;
  Task<absl::Status> (*run)(FirehoseCall& call) = nullptr;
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
