#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/streams/admin/retention_operations.h"

namespace trireme {
namespace {

RetentionPeriodRequest RetentionRequestOf(KinesisCall& call) {
  return {call.Stream(), *call.input().Integer("RetentionPeriodHours")};
}

Task<absl::Status> Increase(KinesisCall& call) {
  co_return co_await call.broker().retention().Increase(
      RetentionRequestOf(call), call.context());
}

Task<absl::Status> Decrease(KinesisCall& call) {
  co_return co_await call.broker().retention().Decrease(
      RetentionRequestOf(call), call.context());
}

Shape RetentionInput() {
  // Which periods there may be is for the Broker to say, in its own words.
  return OfStream({{"RetentionPeriodHours", Integer().Required()}});
}

}  // namespace

KinesisOperation IncreaseStreamRetentionPeriodOperation() {
  return {"IncreaseStreamRetentionPeriod", RetentionInput(), Increase};
}

KinesisOperation DecreaseStreamRetentionPeriodOperation() {
  return {"DecreaseStreamRetentionPeriod", RetentionInput(), Decrease};
}

}  // namespace trireme
