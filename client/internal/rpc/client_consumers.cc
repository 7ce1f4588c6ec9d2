// Client: registered consumers.
#include <utility>

#include "absl/strings/match.h"
#include "client/internal/rpc/client_calls.h"
#include "client/status_macros.h"

namespace trireme::client {
namespace {

template <typename Request>
Request Naming(absl::string_view stream, absl::string_view consumer) {
  Request request;
  request.set_stream_name(std::string(stream));
  if (absl::StartsWith(consumer, "arn:")) {
    request.set_consumer_arn(std::string(consumer));
  } else {
    request.set_consumer_name(std::string(consumer));
  }
  return request;
}

}  // namespace

absl::StatusOr<v1::Consumer> Client::RegisterStreamConsumer(
    absl::string_view stream, absl::string_view name,
    const std::map<std::string, std::string>& tags) {
  v1::RegisterStreamConsumerRequest request;
  request.set_stream_name(std::string(stream));
  request.set_consumer_name(std::string(name));
  request.mutable_tags()->insert(tags.begin(), tags.end());
  CLIENT_ASSIGN_OR_RETURN(
      auto response, Call(Repeat::kWhenNotDone,
                          &v1::Streams::Stub::RegisterStreamConsumer, request));
  return std::move(*response.mutable_consumer());
}

absl::Status Client::DeregisterStreamConsumer(absl::string_view stream,
                                              absl::string_view consumer) {
  const auto request =
      Naming<v1::DeregisterStreamConsumerRequest>(stream, consumer);
  return Call(Repeat::kWhenNotDone,
              &v1::Streams::Stub::DeregisterStreamConsumer, request)
      .status();
}

absl::StatusOr<v1::ConsumerDescription> Client::DescribeStreamConsumer(
    absl::string_view stream, absl::string_view consumer) {
  const auto request =
      Naming<v1::DescribeStreamConsumerRequest>(stream, consumer);
  CLIENT_ASSIGN_OR_RETURN(
      auto response, Call(Repeat::kFreely,
                          &v1::Streams::Stub::DescribeStreamConsumer, request));
  return std::move(*response.mutable_consumer_description());
}

absl::StatusOr<std::vector<v1::Consumer>> Client::ListStreamConsumers(
    absl::string_view stream) {
  v1::ListStreamConsumersRequest request;
  request.set_stream_name(std::string(stream));
  std::vector<v1::Consumer> all;
  for (;;) {
    CLIENT_ASSIGN_OR_RETURN(
        auto response, Call(Repeat::kFreely,
                            &v1::Streams::Stub::ListStreamConsumers, request));
    all.insert(all.end(), response.consumers().begin(),
               response.consumers().end());
    if (response.next_token().empty()) return all;
    request.set_next_token(response.next_token());
  }
}

}  // namespace trireme::client
