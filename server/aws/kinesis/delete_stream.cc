#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/streams/admin/stream_operations.h"

namespace trireme {
namespace {

void RunDeleteStream(KinesisCallPtr call) {
  call->broker().streams().DeleteStream(
      {call->Stream(), call->input().Boolean("EnforceConsumerDeletion")},
      kKinesisCallTimeout, Acknowledge(call));
}

}  // namespace

KinesisOperation DeleteStreamOperation() {
  return {"DeleteStream", OfStream({{"EnforceConsumerDeletion", Boolean()}}),
          RunDeleteStream};
}

}  // namespace trireme
