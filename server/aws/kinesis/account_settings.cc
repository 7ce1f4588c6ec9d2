#include <vector>

#include "server/aws/kinesis/descriptions.h"
#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/delivery/channels/channel_operations.h"
#include "server/streams/admin/account_operations.h"
#include "server/streams/admin/settings_operations.h"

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

void WriteDescribeLimits(const DescribeLimitsResponse& limits,
                         KinesisCall& call, MessageWriter* writer) {
  const auto write = [&](absl::string_view name, uint64_t value) {
    writer->Key(name).Integer(static_cast<int64_t>(value));
  };
  write("ShardLimit", limits.shard_limit);
  write("OpenShardCount", limits.open_shard_count);
  write("OnDemandStreamCount", limits.on_demand_stream_count);
  write("OnDemandStreamCountLimit", limits.on_demand_stream_count_limit);
  write("ChannelCount", call.broker().channels().Count());
  write("ChannelCountLimit", kChannelsMax);
}

Task<absl::Status> RunDescribeLimits(KinesisCall& call) {
  co_return co_await call.ReplyWith(
      call.broker().settings().DescribeLimits(call.context()),
      WriteDescribeLimits);
}

}  // namespace

std::vector<KinesisOperation> KinesisAccountOperations() {
  return {{"DescribeAccountSettings", Structure({}), DescribeAccount},
          {"UpdateAccountSettings",
           Structure({{"MinimumThroughputBillingCommitment",
                       Structure({{"Status", String().Required().OneOf(
                                                 {"ENABLED", "DISABLED"})}})
                           .Required()}}),
           Update},
          {"DescribeLimits", Structure({}), RunDescribeLimits}};
}

}  // namespace trireme
