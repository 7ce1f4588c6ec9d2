#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/base/limits/limits.h"
#include "server/streams/admin/settings_operations.h"

namespace trireme {
namespace {

Task<absl::Status> RunUpdateMaxRecordSize(KinesisCall& call) {
  const UpdateMaxRecordSizeRequest request{
      call.Stream(), *call.input().Integer("MaxRecordSizeInKiB")};
  co_return co_await call.broker().settings().UpdateMaxRecordSize(
      request, call.context());
}

}  // namespace

KinesisOperation UpdateMaxRecordSizeOperation() {
  return {"UpdateMaxRecordSize",
          OfStream({{"MaxRecordSizeInKiB",
                     Integer().Required().Range(kStreamRecordKibMaxLow,
                                                kStreamRecordKibMaxHigh)}}),
          RunUpdateMaxRecordSize};
}

}  // namespace trireme
