#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/streams/admin/resource_operations.h"

namespace trireme {
namespace {

void RemoveTags(KinesisCallPtr call) {
  call->broker().resources().RemoveTags(
      {call->Stream(), call->target().values.removed_tag_keys},
      kKinesisCallTimeout, Acknowledge(call));
}

}  // namespace

KinesisOperation RemoveTagsFromStreamOperation() {
  return {"RemoveTagsFromStream",
          OfStream({{"TagKeys", TagKeysShape().Required()}}), RemoveTags};
}

KinesisOperation UntagResourceOperation() {
  return {"UntagResource", OfResource({{"TagKeys", TagKeysShape().Required()}}),
          RemoveTags};
}

}  // namespace trireme
