#include <utility>
#include <vector>

#include "server/aws/kinesis/descriptions.h"
#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/streams/consumers/consumer_operations.h"

namespace trireme {
namespace {

ConsumerAddress ConsumerOf(KinesisCall& call) {
  return {call.Stream(), call.target().consumer_name,
          call.target().consumer_arn};
}

void WriteRegistered(const FoundConsumer& consumer, KinesisCall& call,
                     MessageWriter* writer) {
  writer->Key("Consumer").BeginMap();
  // What clients wait for in a loop begins with CREATING
  // (docs/reference/grpc-api.md#consumer); the first they ask is
  // told ACTIVE.
  WriteConsumer(consumer, "CREATING", call.account(), writer);
  writer->EndMap();
}

Task<absl::Status> Register(KinesisCall& call) {
  const MessageView in = call.input();
  RegisterConsumerRequest request{call.Stream(), in.String("ConsumerName"),
                                  in.StringMap<Tags>("Tags")};
  co_return co_await call.ReplyWith(
      call.broker().consumers().Register(std::move(request), call.context()),
      WriteRegistered);
}

Task<absl::Status> Deregister(KinesisCall& call) {
  co_return co_await call.broker().consumers().Deregister(ConsumerOf(call),
                                                          call.context());
}

void WriteDescription(const FoundConsumer& consumer, KinesisCall& call,
                      MessageWriter* writer) {
  writer->Key("ConsumerDescription").BeginMap();
  WriteConsumer(consumer, "ACTIVE", call.account(), writer);
  writer->Key("StreamARN")
      .String(StreamArn(call.account(), consumer.stream_name));
  writer->EndMap();
}

Task<absl::Status> Describe(KinesisCall& call) {
  co_return co_await call.ReplyWith(
      call.broker().consumers().Describe(ConsumerOf(call), call.context()),
      WriteDescription);
}

void WriteList(const ListConsumersResponse& found, KinesisCall& call,
               MessageWriter* writer) {
  writer->Key("Consumers").BeginList();
  for (const FoundConsumer& consumer : found.consumers) {
    writer->BeginMap();
    WriteConsumer(consumer, "ACTIVE", call.account(), writer);
    writer->EndMap();
  }
  writer->EndList();
  WriteNextToken(found.next_token, writer);
}

Task<absl::Status> ListAll(KinesisCall& call) {
  const MessageView in = call.input();
  const ListConsumersRequest request{call.Stream(), in.String("NextToken"),
                                     in.Integer("MaxResults").value_or(0),
                                     in.Time("StreamCreationTimestamp")};
  co_return co_await call.ReplyWith(
      call.broker().consumers().List(request, call.context()), WriteList);
}

// The consumer by its ARN, or by its stream's ARN and its name.
Shape ConsumerShape() {
  return Structure({{"StreamARN", ArnShape()},
                    {"ConsumerName", ResourceNameShape()},
                    {"ConsumerARN", ArnShape()},
                    {"StreamId", StreamIdShape()}});
}

}  // namespace

std::vector<KinesisOperation> KinesisConsumerOperations() {
  return {{"RegisterStreamConsumer",
           OfStreamArn({{"ConsumerName", ResourceNameShape().Required()},
                        {"Tags", TagMapShape()}}),
           Register},
          {"DeregisterStreamConsumer", ConsumerShape(), Deregister},
          {"DescribeStreamConsumer", ConsumerShape(), Describe},
          {"ListStreamConsumers",
           OfStreamArn({{"NextToken", NextTokenShape()},
                        {"MaxResults", ListLimitShape()},
                        {"StreamCreationTimestamp", Time()}}),
           ListAll}};
}

}  // namespace trireme
