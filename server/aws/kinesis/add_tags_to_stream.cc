#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/streams/admin/resource_operations.h"

namespace trireme {
namespace {

void RunAddTagsToStream(KinesisCallPtr call) {
  const MessageView in = call->input();
  call->broker().resources().AddTags(
      {call->Stream(), in.StringMap<Tags>("Tags")}, kKinesisCallTimeout,
      Acknowledge(call));
}

}  // namespace

KinesisOperation AddTagsToStreamOperation() {
  return {"AddTagsToStream", OfStream({{"Tags", TagMapShape().Required()}}),
          RunAddTagsToStream};
}

}  // namespace trireme
