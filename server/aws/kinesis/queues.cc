// CreateQueue, UpdateQueue, DeleteQueue, DescribeQueue, ListQueues
#include <optional>
#include <utility>
#include <vector>

#include "server/aws/kinesis/descriptions.h"
#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/outlet_shapes.h"
#include "server/aws/kinesis/shapes.h"
#include "server/base/limits/limits.h"
#include "server/queues/queue_operations.h"
#include "storage/base/errors.h"

namespace trireme {
namespace {

absl::string_view StartName(QueueStartKind kind) {
  switch (kind) {
    case QueueStartKind::kLatest:
      return "LATEST";
    case QueueStartKind::kTrimHorizon:
      return "TRIM_HORIZON";
    case QueueStartKind::kAtTimestamp:
      return "AT_TIMESTAMP";
  }
  return "";
}

QueueStartKind StartNamed(absl::string_view name) {
  if (name == "TRIM_HORIZON") return QueueStartKind::kTrimHorizon;
  if (name == "AT_TIMESTAMP") return QueueStartKind::kAtTimestamp;
  return QueueStartKind::kLatest;
}

// What both descriptions have.
void WriteHead(const Queue& queue, const Account& account,
               MessageWriter* writer) {
  writer->Key("QueueName").String(queue.row.name());
  writer->Key("QueueARN").String(OutletArn(kQueueKind, account, queue.id));
  writer->Key("QueueStatus").String(OutletStatusName(queue.status()));
  writer->Key("QueueCreationTimestamp")
      .Time(absl::FromUnixMillis(queue.row.created_ms()));
}

void WriteAttributes(const v1::QueueSettings& settings, MessageWriter* writer) {
  writer->Key("QueueAttributes").BeginMap();
  writer->Key("VisibilityTimeoutSeconds")
      .Integer(settings.visibility_timeout_s());
  writer->Key("DeadLetterConfiguration").BeginMap();
  const uint32_t receives_max = settings.receives_max();
  writer->Key("TargetType").String(receives_max == 0 ? "NONE" : "BUILT_IN");
  if (receives_max != 0) writer->Key("MaxReceiveCount").Integer(receives_max);
  writer->EndMap();
  writer->EndMap();
}

void WriteQueue(const FoundQueue& found, KinesisCall& call,
                MessageWriter* writer) {
  const v1::QueueRow& row = found.outlet.row;
  const auto start = static_cast<QueueStartKind>(row.start().kind());
  writer->Key("QueueDescription").BeginMap();
  WriteHead(found.outlet, call.account(), writer);
  writer->Key("StreamConfigurationList").BeginList();
  writer->BeginMap();
  writer->Key("StreamARN").String(StreamArn(call.account(), found.stream_name));
  writer->Key("StartingPosition").BeginMap();
  writer->Key("Type").String(StartName(start));
  if (row.start().timestamp_ms() != 0) {
    writer->Key("Timestamp")
        .Time(absl::FromUnixMillis(row.start().timestamp_ms()));
  }
  writer->EndMap();
  writer->EndMap();
  writer->EndList();
  WriteAttributes(row.settings(), writer);
  writer->EndMap();
}

// Nothing: it does not say; 0: there are to be no dead letters.
std::optional<uint32_t> ReceivesMaxOf(const MessageView& attributes) {
  const auto dead = attributes.Structure("DeadLetterConfiguration");
  if (!dead) return std::nullopt;
  if (dead->String("TargetType") == "NONE") return 0;
  return static_cast<uint32_t>(dead->Integer("MaxReceiveCount").value_or(0));
}

// BUILT_IN says how often, NONE says nothing.
void CheckDeadLetters(const nlohmann::json& input, Violations* violations) {
  const auto attributes = MessageView(input).Structure("QueueAttributes");
  if (!attributes) return;
  const auto dead = attributes->Structure("DeadLetterConfiguration");
  if (!dead || dead->String("TargetType") != "BUILT_IN") return;
  if (!dead->Has("MaxReceiveCount")) {
    violations->AddNull(
        "queueAttributes.deadLetterConfiguration.maxReceiveCount");
  }
}

Task<absl::Status> CreateQueue(KinesisCall& call) {
  const MessageView in = call.input();
  const std::vector<MessageView> streams =
      in.Structures("StreamConfigurationList");
  if (streams.size() != 1) {
    co_return MakeError(ErrorReason::kInvalidArgument,
                        "a queue must have exactly one stream; create "
                        "one queue for each stream");
  }
  CreateQueueRequest request;
  request.name = in.String("QueueName");
  request.stream.arn = call.Stream().arn;
  if (const auto start = streams[0].Structure("StartingPosition")) {
    request.start = StartNamed(start->String("Type"));
    request.timestamp = start->Time("Timestamp");
  }
  request.settings.set_visibility_timeout_s(kQueueVisibilitySecondsDefault);
  request.settings.set_receives_max(kQueueReceivesDefault);
  if (const auto attributes = in.Structure("QueueAttributes")) {
    if (const auto seconds = attributes->Integer("VisibilityTimeoutSeconds"))
      request.settings.set_visibility_timeout_s(
          static_cast<uint32_t>(*seconds));
    if (const auto receives_max = ReceivesMaxOf(*attributes))
      request.settings.set_receives_max(*receives_max);
  }
  request.tags = in.StringMap<Tags>("Tags");
  QueueOperations& queues = call.broker().queues();
  co_return co_await call.ReplyWith(
      queues.Create(std::move(request), call.context()), WriteQueue);
}

Task<absl::Status> UpdateQueue(KinesisCall& call) {
  const MessageView in = call.input();
  const MessageView attributes = *in.Structure("QueueAttributes");
  UpdateQueueRequest request;
  request.arn = call.target().outlet;
  if (const auto seconds = attributes.Integer("VisibilityTimeoutSeconds"))
    request.visibility_timeout_s = static_cast<uint32_t>(*seconds);
  request.receives_max = ReceivesMaxOf(attributes);
  QueueOperations& queues = call.broker().queues();
  co_return co_await call.ReplyWith(queues.Update(request, call.context()),
                                    WriteQueue);
}

Task<absl::Status> DeleteQueue(KinesisCall& call) {
  QueueOperations& queues = call.broker().queues();
  co_return co_await queues.Delete(call.target().outlet, call.context());
}

Task<absl::Status> DescribeQueue(KinesisCall& call) {
  QueueOperations& queues = call.broker().queues();
  co_return co_await call.ReplyWith(
      queues.Describe(call.target().outlet, call.context()), WriteQueue);
}

void WriteQueues(const ListOutletsResponse<Queue>& found, KinesisCall& call,
                 MessageWriter* writer) {
  writer->Key("QueueSummaries").BeginList();
  for (const FoundQueue& queue : found.outlets) {
    writer->BeginMap();
    WriteHead(queue.outlet, call.account(), writer);
    writer->Key("Streams").BeginList();
    writer->BeginMap();
    writer->Key("StreamARN")
        .String(StreamArn(call.account(), queue.stream_name));
    writer->Key("StreamCreationTimestamp").Time(queue.stream_created);
    writer->EndMap();
    writer->EndList();
    writer->EndMap();
  }
  writer->EndList();
  WriteNextToken(found.next_token, writer);
}

Task<absl::Status> ListQueues(KinesisCall& call) {
  const ListOutletsRequest request = ListRequestOf(call.input());
  QueueOperations& queues = call.broker().queues();
  co_return co_await call.ReplyWith(queues.List(request, call.context()),
                                    WriteQueues);
}

Shape AttributesShape() {
  return Structure(
      {{"VisibilityTimeoutSeconds", VisibilityTimeoutShape()},
       {"DeadLetterConfiguration",
        Structure(
            {{"TargetType", String().Required().OneOf({"BUILT_IN", "NONE"})},
             {"MaxReceiveCount", Integer().Range(1, kQueueReceivesMax)}})}});
}

Shape StartShape() {
  return Structure({{"Type", String().Required().OneOf(
                                 {"TRIM_HORIZON", "LATEST", "AT_TIMESTAMP"})},
                    {"Timestamp", Time()}});
}

}  // namespace

std::vector<KinesisOperation> KinesisQueueOperations() {
  return {{"CreateQueue",
           Structure({{"QueueName", ResourceNameShape().Required()},
                      {"StreamConfigurationList",
                       List(Structure({{"StreamARN", ArnShape().Required()},
                                       {"StartingPosition", StartShape()}}))
                           .Required()
                           .Length(1, kListLimitMax)},
                      {"QueueAttributes", AttributesShape()},
                      {"Tags", TagMapShape()}}),
           CreateQueue, CheckDeadLetters},
          {"UpdateQueue",
           Structure({{"QueueARN", ArnShape().Required()},
                      {"QueueAttributes", AttributesShape().Required()}}),
           UpdateQueue, CheckDeadLetters},
          {"DeleteQueue", Structure({{"QueueARN", ArnShape().Required()}}),
           DeleteQueue},
          {"DescribeQueue", Structure({{"QueueARN", ArnShape().Required()}}),
           DescribeQueue},
          {"ListQueues", ListOutletsShape(), ListQueues}};
}

}  // namespace trireme
