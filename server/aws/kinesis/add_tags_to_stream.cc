#include <utility>

#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/streams/admin/resource_operations.h"

namespace trireme {
namespace {

Task<absl::Status> RunAddTagsToStream(KinesisCall& call) {
  const MessageView in = call.input();
  AddTagsRequest request{call.Stream(), in.StringMap<Tags>("Tags")};
  co_return co_await call.broker().resources().AddTags(std::move(request),
                                                       call.context());
}

}  // namespace

KinesisOperation AddTagsToStreamOperation() {
  return {"AddTagsToStream", OfStream({{"Tags", TagMapShape().Required()}}),
          RunAddTagsToStream};
}

}  // namespace trireme
