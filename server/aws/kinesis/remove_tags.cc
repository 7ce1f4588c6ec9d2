#include <utility>

#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/streams/admin/resource_operations.h"

namespace trireme {
namespace {

Task<absl::Status> RemoveTags(KinesisCall& call) {
  RemoveTagsRequest request{call.Stream(),
                            call.target().values.removed_tag_keys};
  co_return co_await call.broker().resources().RemoveTags(std::move(request),
                                                          call.context());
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
