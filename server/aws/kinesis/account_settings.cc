#include "server/aws/kinesis/descriptions.h"
#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/streams/admin/account_operations.h"

namespace trireme {
namespace {

void WriteAccountSettings(const AccountSettings& settings,
                          KinesisCall& /*call*/, MessageWriter* writer) {
  WriteCommitment(settings, writer);
}

void DescribeAccount(KinesisCallPtr call) {
  call->broker().account_settings().Describe(
      kKinesisCallTimeout, ReplyWith(call, WriteAccountSettings));
}

void Update(KinesisCallPtr call) {
  const auto commitment =
      call->input().Structure("MinimumThroughputBillingCommitment");
  call->broker().account_settings().Update(
      {commitment->String("Status") == "ENABLED"}, kKinesisCallTimeout,
      ReplyWith(call, WriteAccountSettings));
}

}  // namespace

KinesisOperation DescribeAccountSettingsOperation() {
  return {"DescribeAccountSettings", Structure({}), DescribeAccount};
}

KinesisOperation UpdateAccountSettingsOperation() {
  return {"UpdateAccountSettings",
          Structure({{"MinimumThroughputBillingCommitment",
                      Structure({{"Status", String().Required().OneOf(
                                                {"ENABLED", "DISABLED"})}})
                          .Required()}}),
          Update};
}

}  // namespace trireme
