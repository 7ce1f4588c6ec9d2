#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/delivery/channels/channel_operations.h"
#include "server/streams/admin/settings_operations.h"

namespace trireme {
namespace {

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

KinesisOperation DescribeLimitsOperation() {
  return {"DescribeLimits", Structure({}), RunDescribeLimits};
}

}  // namespace trireme
