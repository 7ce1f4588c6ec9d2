#include "server/broker/stream_operations.h"
#include "server/kinesis/operations.h"
#include "server/kinesis/shapes.h"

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
