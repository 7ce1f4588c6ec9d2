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

void Register(KinesisCallPtr call) {
  const MessageView in = call->input();
  call->broker().consumers().Register(
      {call->Stream(), in.String("ConsumerName"), in.StringMap<Tags>("Tags")},
      kKinesisCallTimeout, ReplyWith(call, WriteRegistered));
}

void Deregister(KinesisCallPtr call) {
  call->broker().consumers().Deregister(ConsumerOf(*call), kKinesisCallTimeout,
                                        Acknowledge(call));
}

void WriteDescription(const FoundConsumer& consumer, KinesisCall& call,
                      MessageWriter* writer) {
  writer->Key("ConsumerDescription").BeginMap();
  WriteConsumer(consumer, "ACTIVE", call.account(), writer);
  writer->Key("StreamARN")
      .String(StreamArn(call.account(), consumer.stream_name));
  writer->EndMap();
}

void Describe(KinesisCallPtr call) {
  call->broker().consumers().Describe(ConsumerOf(*call), kKinesisCallTimeout,
                                      ReplyWith(call, WriteDescription));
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

void ListAll(KinesisCallPtr call) {
  const MessageView in = call->input();
  call->broker().consumers().List({call->Stream(), in.String("NextToken"),
                                   in.Integer("MaxResults").value_or(0),
                                   in.Time("StreamCreationTimestamp")},
                                  kKinesisCallTimeout,
                                  ReplyWith(call, WriteList));
}

// The consumer by its ARN, or by its stream's ARN and its name.
Shape ConsumerShape() {
  return Structure({{"StreamARN", ArnShape()},
                    {"ConsumerName", ResourceNameShape()},
                    {"ConsumerARN", ArnShape()},
                    {"StreamId", StreamIdShape()}});
}

}  // namespace

KinesisOperation RegisterStreamConsumerOperation() {
  return {"RegisterStreamConsumer",
          OfStreamArn({{"ConsumerName", ResourceNameShape().Required()},
                       {"Tags", TagMapShape()}}),
          Register};
}

KinesisOperation DeregisterStreamConsumerOperation() {
  return {"DeregisterStreamConsumer", ConsumerShape(), Deregister};
}

KinesisOperation DescribeStreamConsumerOperation() {
  return {"DescribeStreamConsumer", ConsumerShape(), Describe};
}

KinesisOperation ListStreamConsumersOperation() {
  return {"ListStreamConsumers",
          OfStreamArn({{"NextToken", NextTokenShape()},
                       {"MaxResults", ListLimitShape()},
                       {"StreamCreationTimestamp", Time()}}),
          ListAll};
}

}  // namespace trireme
