#include "server/aws/kinesis/access_target.h"

#include "server/aws/protocol/message_view.h"

namespace trireme {

AccessTarget AccessTargetOf(const nlohmann::json& input, ActsOn acts_on) {
  const MessageView in(input);
  AccessTarget target;
  const bool is_resource = acts_on == ActsOn::kResourceArn;
  target.stream = {in.String("StreamName"),
                   in.String(is_resource ? "ResourceARN" : "StreamARN"),
                   is_resource, in.String("StreamId")};
  // A new queue or channel is rejected unless it has exactly one stream.
  for (const MessageView& stream : in.Structures("StreamConfigurationList"))
    target.stream = {"", stream.String("StreamARN")};
  for (const MessageView& stream : in.Structures("StreamFilter"))
    target.stream_filter.push_back({"", stream.String("StreamARN")});
  if (acts_on == ActsOn::kNewQueue) target.outlet = in.String("QueueName");
  if (acts_on == ActsOn::kQueue) target.outlet = in.String("QueueARN");
  if (acts_on == ActsOn::kChannel) target.outlet = in.String("ChannelARN");
  target.consumer_name = in.String("ConsumerName");
  target.consumer_arn = in.String("ConsumerARN");
  target.shard_iterator = in.String("ShardIterator");
  target.next_token = in.String("NextToken");
  target.values.tags = in.StringMap<Tags>("Tags");
  for (const absl::string_view key : in.Strings("TagKeys"))
    target.values.removed_tag_keys.emplace_back(key);
  return target;
}

}  // namespace trireme
