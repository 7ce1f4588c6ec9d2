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

Task<absl::Status> DescribeAccount(KinesisCall& call) {
  co_return co_await call.ReplyWith(
      call.broker().account_settings().Describe(call.context()),
      WriteAccountSettings);
}

Task<absl::Status> Update(KinesisCall& call) {
  const auto commitment =
      call.input().Structure("MinimumThroughputBillingCommitment");
  const UpdateAccountRequest request{commitment->String("Status") == "ENABLED"};
  co_return co_await call.ReplyWith(
      call.broker().account_settings().Update(request, call.context()),
      WriteAccountSettings);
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
