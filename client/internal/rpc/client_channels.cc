// Client: channels from streams into buckets.
#include <string>
#include <utility>

#include "client/internal/rpc/client_calls.h"
#include "client/status_macros.h"

namespace trireme::client {

absl::StatusOr<v1::Channel> Client::CreateChannel(
    const v1::CreateChannelRequest& request) {
  CLIENT_ASSIGN_OR_RETURN(
      auto response,
      Call(Repeat::kWhenNotDone, &v1::Channels::Stub::CreateChannel, request));
  return std::move(*response.mutable_channel());
}

absl::StatusOr<v1::Channel> Client::UpdateChannel(absl::string_view channel,
                                                  uint32_t freshness_seconds) {
  v1::UpdateChannelRequest request;
  request.set_channel(std::string(channel));
  request.set_freshness_seconds(freshness_seconds);
  return UpdateChannel(request);
}

absl::StatusOr<v1::Channel> Client::UpdateChannel(
    const v1::UpdateChannelRequest& request) {
  CLIENT_ASSIGN_OR_RETURN(
      auto response,
      Call(Repeat::kFreely, &v1::Channels::Stub::UpdateChannel, request));
  return std::move(*response.mutable_channel());
}

absl::StatusOr<v1::Channel> Client::RedeliverChannel(
    absl::string_view channel) {
  v1::RedeliverChannelRequest request;
  request.set_channel(std::string(channel));
  CLIENT_ASSIGN_OR_RETURN(
      auto response,
      Call(Repeat::kFreely, &v1::Channels::Stub::RedeliverChannel, request));
  return std::move(*response.mutable_channel());
}

absl::Status Client::DeleteChannel(absl::string_view channel) {
  v1::DeleteChannelRequest request;
  request.set_channel(std::string(channel));
  return Call(Repeat::kFreely, &v1::Channels::Stub::DeleteChannel, request)
      .status();
}

absl::StatusOr<v1::Channel> Client::DescribeChannel(absl::string_view channel) {
  v1::DescribeChannelRequest request;
  request.set_channel(std::string(channel));
  CLIENT_ASSIGN_OR_RETURN(
      auto response,
      Call(Repeat::kFreely, &v1::Channels::Stub::DescribeChannel, request));
  return std::move(*response.mutable_channel());
}

absl::StatusOr<std::vector<v1::Channel>> Client::ListChannels(
    absl::string_view stream_name) {
  v1::ListChannelsRequest request;
  request.set_stream_name(std::string(stream_name));
  std::vector<v1::Channel> channels;
  do {
    CLIENT_ASSIGN_OR_RETURN(
        auto page,
        Call(Repeat::kFreely, &v1::Channels::Stub::ListChannels, request));
    channels.insert(channels.end(), page.channels().begin(),
                    page.channels().end());
    request.set_next_token(page.next_token());
  } while (!request.next_token().empty());
  return channels;
}

}  // namespace trireme::client
