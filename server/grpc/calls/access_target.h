// The fields of a gRPC request that can name a resource. They have the same
// names in all messages.
#ifndef TRIREME_SERVER_GRPC_CALLS_ACCESS_TARGET_H_
#define TRIREME_SERVER_GRPC_CALLS_ACCESS_TARGET_H_

#include "server/access/resource_finder.h"

namespace trireme {

template <typename Message>
RequestValues RequestValuesOf(const Message& message) {
  RequestValues values;
  if constexpr (requires { message.tags().begin()->first; })
    values.tags = {message.tags().begin(), message.tags().end()};
  if constexpr (requires { message.tag_keys(); })
    values.removed_tag_keys = {message.tag_keys().begin(),
                               message.tag_keys().end()};
  if constexpr (requires { message.disabled(); })
    values.disabled = message.disabled();
  return values;
}

// Views into `message`.
template <typename Message>
AccessTarget AccessTargetOf(const Message& message, ActsOn acts_on) {
  AccessTarget target;
  if constexpr (requires { message.resource_arn(); })
    target.stream = {"", message.resource_arn(), /*is_resource=*/true};
  if constexpr (requires { message.stream_name(); })
    target.stream.name = message.stream_name();
  if constexpr (requires { message.stream_arn(); })
    target.stream.arn = message.stream_arn();
  if constexpr (requires { message.stream_id(); })
    target.stream.id = message.stream_id();
  if constexpr (requires { message.consumer_name(); })
    target.consumer_name = message.consumer_name();
  if constexpr (requires { message.consumer_arn(); })
    target.consumer_arn = message.consumer_arn();
  if constexpr (requires { message.group_name(); })
    target.group_name = message.group_name();
  if constexpr (requires { ReaderKind_Name(message.kind()); }) {
    if (ReaderKind_Name(message.kind()) == "CONSUMER_GROUP")
      target.group_name = message.name();
  }
  if constexpr (requires { message.worker().stream_number(); }) {
    target.worker_group = {StreamId(message.worker().stream_number()),
                           message.worker().group_number()};
    target.worker = message.worker().worker_number();
  }
  if constexpr (requires { message.shard_iterator(); })
    target.shard_iterator = message.shard_iterator();
  if constexpr (requires { message.next_token(); })
    target.next_token = message.next_token();
  if constexpr (requires { message.queue_name(); })
    target.outlet = message.queue_name();
  if constexpr (requires { message.queue(); }) target.outlet = message.queue();
  if constexpr (requires { message.channel(); })
    target.outlet = message.channel();
  if constexpr (requires { message.user_name(); })
    target.user_name = message.user_name();
  if constexpr (requires { message.access_key_id(); })
    target.access_key_id = message.access_key_id();
  const bool is_filter = acts_on == ActsOn::kFilteredQueues ||
                         acts_on == ActsOn::kFilteredChannels;
  if (is_filter && !target.stream.name.empty())
    target.stream_filter = {target.stream};
  target.values = RequestValuesOf(message);
  return target;
}

}  // namespace trireme

#endif  // TRIREME_SERVER_GRPC_CALLS_ACCESS_TARGET_H_
