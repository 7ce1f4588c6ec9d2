// What a message of the API is about: its members that name a resource, which
// have the same names in all messages.
#ifndef TRIREME_SERVER_GRPC_ACCESS_TARGET_H_
#define TRIREME_SERVER_GRPC_ACCESS_TARGET_H_

#include <type_traits>

#include "server/access/resource_finder.h"

namespace trireme {

namespace v1 {
class ListChannelsRequest;
class ListQueuesRequest;
}  // namespace v1

// Views into `message`.
template <typename Message>
AccessTarget AccessTargetOf(const Message& message) {
  AccessTarget target;
  // These lists are about all resources unless they name a stream, and their
  // tokens name none.
  if constexpr (std::is_same_v<Message, v1::ListQueuesRequest> ||
                std::is_same_v<Message, v1::ListChannelsRequest>) {
    if (message.stream_name().empty()) return target;
  }
  if constexpr (requires { message.resource_arn(); }) {
    target.stream = {"", message.resource_arn(), /*is_resource=*/true};
  }
  if constexpr (requires { absl::string_view(message.queue()); }) {
    target.outlet = message.queue();
  }
  if constexpr (requires { absl::string_view(message.channel()); }) {
    target.outlet = message.channel();
    target.outlet_kind = &kChannelKind;
  }
  if constexpr (requires { message.user_name(); }) {
    target.user_name = message.user_name();
  }
  if constexpr (requires { message.access_key_id(); }) {
    target.access_key_id = message.access_key_id();
  }
  if constexpr (requires { message.stream_name(); }) {
    target.stream.emplace().name = message.stream_name();
  }
  if constexpr (requires { message.stream_arn(); }) {
    if (!target.stream.has_value()) target.stream.emplace();
    target.stream->arn = message.stream_arn();
  }
  if constexpr (requires { message.stream_id(); }) {
    target.stream->id = message.stream_id();
  }
  if constexpr (requires { message.consumer_name(); }) {
    target.consumer_name = message.consumer_name();
  }
  if constexpr (requires { message.consumer_arn(); }) {
    target.consumer_arn = message.consumer_arn();
  }
  if constexpr (requires { message.worker().stream_number(); }) {
    target.stream_number = StreamId(message.worker().stream_number());
  }
  if constexpr (requires { message.shard_iterator(); }) {
    target.shard_iterator = message.shard_iterator();
  }
  if constexpr (requires { message.next_token(); }) {
    target.next_token = message.next_token();
  }
  if constexpr (requires { message.tags().begin()->first; }) {
    target.tags.emplace(message.tags().begin(), message.tags().end());
  }
  return target;
}

}  // namespace trireme

#endif  // TRIREME_SERVER_GRPC_ACCESS_TARGET_H_
