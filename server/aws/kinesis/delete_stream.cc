#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/streams/admin/stream_operations.h"

namespace trireme {
namespace {

Task<absl::Status> RunDeleteStream(KinesisCall& call) {
  const DeleteStreamRequest request{
      call.Stream(), call.input().Boolean("EnforceConsumerDeletion")};
  co_return co_await call.broker().streams().DeleteStream(request,
                                                          call.context());
}

}  // namespace

KinesisOperation DeleteStreamOperation() {
  return {"DeleteStream", OfStream({{"EnforceConsumerDeletion", Boolean()}}),
          RunDeleteStream};
}

}  // namespace trireme
