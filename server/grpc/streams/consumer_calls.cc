#include "server/grpc/streams/consumer_calls.h"

#include <utility>

#include "server/grpc/messages/stream_messages.h"
#include "server/streams/consumers/consumer_operations.h"

namespace trireme {
namespace {

// The fields that all descriptions of a consumer have.
template <typename Message>
void SetCommon(const FoundConsumer& consumer, const Account& account,
               v1::Consumer::Status status, Message* message) {
  message->set_consumer_name(consumer.name);
  message->set_consumer_arn(ConsumerArn(account, consumer.stream_name,
                                        consumer.name, consumer.created_s));
  message->set_consumer_status(status);
  message->mutable_consumer_creation_timestamp()->set_seconds(
      static_cast<int64_t>(consumer.created_s));
}

// Views into `message`.
template <typename Message>
ConsumerAddress ConsumerOf(const Message& message) {
  return {AddressOf(message), message.consumer_name(), message.consumer_arn()};
}

}  // namespace

Task<absl::StatusOr<v1::RegisterStreamConsumerResponse>>
OnRegisterStreamConsumer(Broker& broker,
                         const v1::RegisterStreamConsumerRequest& message,
                         RequestContext context) {
  RegisterConsumerRequest request{AddressOf(message), message.consumer_name(),
                                  TagsOf(message)};
  CO_ASSIGN_OR_RETURN(
      const FoundConsumer made,
      co_await broker.consumers().Register(std::move(request), context));
  // What clients wait for in a loop begins with CREATING
  // (docs/reference/grpc-api.md#consumer); the first they ask is told ACTIVE.
  v1::RegisterStreamConsumerResponse response;
  SetCommon(made, broker.account(), v1::Consumer::CREATING,
            response.mutable_consumer());
  co_return response;
}

Task<absl::Status> OnDeregisterStreamConsumer(
    Broker& broker, const v1::DeregisterStreamConsumerRequest& message,
    RequestContext context) {
  co_return co_await broker.consumers().Deregister(ConsumerOf(message),
                                                   context);
}

Task<absl::StatusOr<v1::DescribeStreamConsumerResponse>>
OnDescribeStreamConsumer(Broker& broker,
                         const v1::DescribeStreamConsumerRequest& message,
                         RequestContext context) {
  CO_ASSIGN_OR_RETURN(
      const FoundConsumer found,
      co_await broker.consumers().Describe(ConsumerOf(message), context));
  const Account& account = broker.account();
  v1::DescribeStreamConsumerResponse response;
  v1::ConsumerDescription& description =
      *response.mutable_consumer_description();
  SetCommon(found, account, v1::Consumer::ACTIVE, &description);
  description.set_stream_arn(StreamArn(account, found.stream_name));
  co_return response;
}

Task<absl::StatusOr<v1::ListStreamConsumersResponse>> OnListStreamConsumers(
    Broker& broker, const v1::ListStreamConsumersRequest& message,
    RequestContext context) {
  const ListConsumersRequest request{AddressOf(message), message.next_token(),
                                     message.max_results(),
                                     CreationOf(message)};
  CO_ASSIGN_OR_RETURN(const ListConsumersResponse found,
                      co_await broker.consumers().List(request, context));
  v1::ListStreamConsumersResponse response;
  for (const FoundConsumer& consumer : found.consumers) {
    SetCommon(consumer, broker.account(), v1::Consumer::ACTIVE,
              response.add_consumers());
  }
  response.set_next_token(found.next_token);
  co_return response;
}

}  // namespace trireme
