#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/base/limits/limits.h"
#include "server/streams/admin/settings_operations.h"

namespace trireme {
namespace {

void RunUpdateMaxRecordSize(KinesisCallPtr call) {
  call->broker().settings().UpdateMaxRecordSize(
      {call->Stream(), *call->input().Integer("MaxRecordSizeInKiB")},
      kKinesisCallTimeout, Acknowledge(call));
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
