#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/streams/admin/resource_operations.h"

namespace trireme {
namespace {

void RunTagResource(KinesisCallPtr call) {
  const MessageView in = call->input();
  call->broker().resources().AddTags(
      {call->Stream(), in.StringMap<Tags>("Tags")}, kKinesisCallTimeout,
      Acknowledge(call));
}

}  // namespace

KinesisOperation TagResourceOperation() {
  return {"TagResource", OfResource({{"Tags", TagMapShape().Required()}}),
          RunTagResource};
}

}  // namespace trireme
