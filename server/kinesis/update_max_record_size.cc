#include "server/broker/settings_operations.h"
#include "server/kinesis/operations.h"
#include "server/kinesis/shapes.h"
#include "server/limits/limits.h"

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
