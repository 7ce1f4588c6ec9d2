// ReceiveQueueRecords, AcknowledgeQueueRecords, UpdateQueueRecordsVisibility,
// the same of dead letters, and RestoreDeadLetterQueueRecords
#include <utility>
#include <vector>

#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/base/limits/limits.h"
#include "server/queues/queue_operations.h"
#include "storage/base/errors.h"

namespace trireme {
namespace {

using Kind = v1::DeliveriesCall;

constexpr size_t kReceiptHandleCharactersMax = 1'024;

template <bool kDead>
void WriteRecords(const std::vector<QueueRecord>& records, KinesisCall& call,
                  MessageWriter* writer) {
  if (call.aws().exchange()->IsClosed()) {
    call.broker().queues().GiveBack(call.input().String("QueueARN"), kDead,
                                    records);
  }
  writer->Key("QueueRecords").BeginList();
  for (const QueueRecord& received : records) {
    const v1::ReceivedRecord& record = received.record;
    writer->Reserve(2 * record.data().size());
    writer->BeginMap();
    writer->Key("ReceiptHandle").String(received.receipt_handle);
    writer->Key("RecordId").String(record.sequence_number());
    if (!record.partition_key().empty())
      writer->Key("PartitionKey").String(record.partition_key());
    writer->Key("Data").Bytes(record.data());
    writer->Key("ApproximateArrivalTimestamp")
        .Time(absl::FromUnixMillis(record.arrival_ms()));
    writer->Key("FirstReceiveTimestamp")
        .Time(absl::FromUnixMillis(record.first_received_ms()));
    writer->Key("ReceiveCount").Integer(record.delivery().receive());
    writer->EndMap();
  }
  writer->EndList();
}

template <bool kDead>
Task<absl::Status> Receive(KinesisCall& call) {
  const MessageView in = call.input();
  ReceiveRequest request;
  request.arn = call.target().outlet;
  request.dead = kDead;
  request.limit = in.Integer("Limit").value_or(0);
  request.wait = absl::Seconds(
      in.Integer("WaitTimeSeconds").value_or(kQueueWaitSecondsDefault));
  if (const auto seconds = in.Integer("VisibilityTimeoutSeconds"))
    request.visibility_timeout_s = static_cast<uint32_t>(*seconds);
  co_return co_await call.ReplyWith(call.broker().queues().Receive(request),
                                    WriteRecords<kDead>);
}

// What came of each entry.
void WriteOutcomes(const std::vector<absl::Status>& outcomes, KinesisCall& call,
                   MessageWriter* writer) {
  const std::vector<MessageView> entries = call.input().Structures("Entries");
  writer->Key("Successful").BeginList();
  for (size_t i = 0; i < outcomes.size(); ++i) {
    if (!outcomes[i].ok()) continue;
    writer->BeginMap();
    writer->Key("ReceiptHandle").String(entries[i].String("ReceiptHandle"));
    writer->EndMap();
  }
  writer->EndList();
  writer->Key("Failed").BeginList();
  for (size_t i = 0; i < outcomes.size(); ++i) {
    if (outcomes[i].ok()) continue;
    writer->BeginMap();
    writer->Key("ReceiptHandle").String(entries[i].String("ReceiptHandle"));
    writer->Key("ErrorCode").String(ErrorNameOf(outcomes[i]));
    writer->Key("ErrorMessage").String(outcomes[i].message());
    writer->EndMap();
  }
  writer->EndList();
}

template <Kind::Kind kKind, bool kDead>
Task<absl::Status> Settle(KinesisCall& call) {
  const MessageView in = call.input();
  DeliveriesRequest request;
  request.arn = call.target().outlet;
  request.kind = kKind;
  request.dead = kDead;
  for (const MessageView& entry : in.Structures("Entries")) {
    const absl::string_view handle = entry.String("ReceiptHandle");
    request.entries.push_back(
        {handle, static_cast<uint32_t>(
                     entry.Integer("VisibilityTimeoutSeconds").value_or(0))});
  }
  QueueOperations& queues = call.broker().queues();
  co_return co_await call.ReplyWith(
      queues.Settle(std::move(request), call.context()), WriteOutcomes);
}

Shape ReceiveShape() {
  return Structure(
      {{"QueueARN", ArnShape().Required()},
       {"Limit", Integer().Range(1, kQueueBatchMax)},
       {"WaitTimeSeconds", Integer().Range(1, kQueueWaitSecondsMax)},
       {"VisibilityTimeoutSeconds", VisibilityTimeoutShape()}});
}

Shape EntriesShape(std::vector<ShapeMember> members = {}) {
  members.push_back({"ReceiptHandle", String().Required().Length(
                                          1, kReceiptHandleCharactersMax)});
  return Structure({{"QueueARN", ArnShape().Required()},
                    {"Entries", List(Structure(std::move(members)))
                                    .Required()
                                    .Length(1, kQueueBatchMax)}});
}

Shape VisibilityShape() {
  return EntriesShape(
      {{"VisibilityTimeoutSeconds", VisibilityTimeoutShape().Required()}});
}

}  // namespace

std::vector<KinesisOperation> KinesisQueueRecordOperations() {
  return {{"ReceiveQueueRecords", ReceiveShape(), Receive<false>},
          {"ReceiveDeadLetterQueueRecords", ReceiveShape(), Receive<true>},
          {"AcknowledgeQueueRecords", EntriesShape(),
           Settle<Kind::KIND_ACKNOWLEDGE, false>},
          {"AcknowledgeDeadLetterQueueRecords", EntriesShape(),
           Settle<Kind::KIND_ACKNOWLEDGE, true>},
          {"UpdateQueueRecordsVisibility", VisibilityShape(),
           Settle<Kind::KIND_SET_VISIBILITY, false>},
          {"UpdateDeadLetterQueueRecordsVisibility", VisibilityShape(),
           Settle<Kind::KIND_SET_VISIBILITY, true>},
          {"RestoreDeadLetterQueueRecords", EntriesShape(),
           Settle<Kind::KIND_RESTORE, true>}};
}

}  // namespace trireme
