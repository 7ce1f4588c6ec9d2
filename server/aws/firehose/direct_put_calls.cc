// The operations on the stream of a direct-put delivery stream: puts and
// encryption.
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "server/aws/firehose/firehose_call.h"
#include "server/aws/firehose/stream_encryption_settings.h"
#include "server/aws/protocol/connection_thread.h"
#include "server/delivery/channels/held_record.h"
#include "server/streams/admin/settings_operations.h"
#include "server/streams/writing/put_operations.h"
#include "storage/base/errors.h"
#include "storage/base/machine.h"

namespace trireme {
namespace {

constexpr size_t kFirehoseRecordBytesMax = 1'024'000;
constexpr size_t kFirehoseBatchBytesMax = 4U << 20;
constexpr size_t kFirehoseBatchRecordsMax = 500;

// `advice` is for a delivery stream whose source is a Kinesis stream.
absl::StatusOr<StreamPtr> OwnStreamOf(FirehoseCall& call,
                                      const Channel& channel,
                                      absl::string_view advice) {
  const std::string name = absl::StrCat("delivery stream '", call.name(), "'");
  if (!channel.is_direct_put()) {
    return MakeError(
        ErrorReason::kInvalidArgument,
        absl::StrCat(name, " has the type KinesisStreamAsSource; ", advice));
  }
  if (channel.status() == OutletStatus::kCreating) {
    return absl::UnavailableError(absl::StrCat(
        name, " is still being created; nothing was done, so retry"));
  }
  StreamPtr stream =
      call.broker().catalog().Find(StreamId(channel.row.stream_id()));
  if (stream != nullptr && channel.status() != OutletStatus::kDeleting)
    return stream;
  return MakeError(ErrorReason::kResourceNotFound,
                   absl::StrCat(name, " is being deleted"));
}

// A put has no read barrier, so it may have used the stream of a deleted
// delivery stream whose name belongs to a new one. The put has made this node
// catch up, so a retry finds out.
absl::Status FailureOfPut(FirehoseCall& call, const absl::Status& failure) {
  if (ReasonOf(failure) != ErrorReason::kResourceNotFound) return failure;
  return absl::UnavailableError(absl::StrCat(
      "delivery stream '", call.name(),
      "' has just been deleted or replaced; nothing was done, so retry"));
}

// After a successful put, it continues on the connection's thread.
Task<absl::StatusOr<PutRecordsResponse>> PutIntoStream(
    FirehoseCall& call, const Channel& channel,
    const std::vector<MessageView>& records) {
  CO_ASSIGN_OR_RETURN(
      const StreamPtr stream,
      OwnStreamOf(call, channel, "put the records into that stream instead"));
  PutRecordsRequest request;
  request.stream.name = stream->name;
  // Random keys spread the records over the shards.
  std::vector<std::string> keys;
  keys.reserve(records.size());
  auto key = static_cast<uint32_t>(Machine::Current().RandomBits());
  size_t bytes = 0;
  for (const MessageView& record : records) {
    keys.push_back(absl::StrCat(absl::Hex(key++)));
    request.records.push_back({record.Bytes("Data"), keys.back(), ""});
    bytes += request.records.back().data.size();
  }
  if (bytes > kFirehoseBatchBytesMax) {
    co_return MakeError(
        ErrorReason::kInvalidArgument,
        absl::StrCat("the records have ", bytes, " bytes; the limit is ",
                     kFirehoseBatchBytesMax, " per call"));
  }
  absl::StatusOr<PutRecordsResponse> puts =
      co_await call.broker().puts().PutRecords(std::move(request),
                                               call.context());
  if (!puts.ok()) co_return FailureOfPut(call, puts.status());
  // Encoding must not hold up the Broker's threads.
  co_await EnterConnectionThread(call.aws().exchange());
  co_return std::move(puts);
}

std::string RecordIdOf(const PutResult& put) {
  return FirehoseRecordId(put.sequence_number.ToString());
}

Task<absl::Status> OnFirehosePutRecord(FirehoseCall& call,
                                       const Channel& channel) {
  const std::vector<MessageView> records(
      1, MessageView(call.aws().message().at("Record")));
  CO_ASSIGN_OR_RETURN(const PutRecordsResponse puts,
                      co_await PutIntoStream(call, channel, records));
  const PutResult& put = puts.records.front();
  CO_RETURN_IF_ERROR(put.status);
  call.writer()->Key("RecordId").String(RecordIdOf(put));
  call.writer()->Key("Encrypted").Boolean(puts.encrypted);
  co_return absl::OkStatus();
}

Task<absl::Status> OnPutRecordBatch(FirehoseCall& call,
                                    const Channel& channel) {
  const std::vector<MessageView> records = call.input().Structures("Records");
  CO_ASSIGN_OR_RETURN(const PutRecordsResponse puts,
                      co_await PutIntoStream(call, channel, records));
  MessageWriter* const writer = call.writer();
  writer->Key("FailedPutCount")
      .Integer(absl::c_count_if(
          puts.records, [](const PutResult& put) { return !put.status.ok(); }));
  writer->Key("Encrypted").Boolean(puts.encrypted);
  writer->Key("RequestResponses").BeginList();
  for (const PutResult& put : puts.records) {
    writer->BeginMap();
    if (put.status.ok()) {
      writer->Key("RecordId").String(RecordIdOf(put));
    } else {
      // Firehose has only these two codes for a record.
      const AwsError error =
          FirehoseErrorOf(put.status, call.aws().request_id());
      writer->Key("ErrorCode")
          .String(error.http_status == 503 ? "ServiceUnavailableException"
                                           : "InternalFailure");
      writer->Key("ErrorMessage").String(error.message);
    }
    writer->EndMap();
  }
  writer->EndList();
  co_return absl::OkStatus();
}

template <bool kStarts>
Task<absl::Status> ChangeEncryption(FirehoseCall& call,
                                    const Channel& channel) {
  CO_ASSIGN_OR_RETURN(
      const StreamPtr stream,
      OwnStreamOf(call, channel,
                  "change the encryption of that stream instead"));
  CO_ASSIGN_OR_RETURN(const std::string key_id,
                      KeyIdOf(call.input().Structure(
                          "DeliveryStreamEncryptionConfigurationInput")));
  if (stream->kms_key_id == (kStarts ? key_id : "")) co_return absl::OkStatus();
  const EncryptionRequest request{{stream->name, ""}, true, key_id};
  SettingsOperations& settings = call.broker().settings();
  if (kStarts)
    co_return co_await settings.StartStreamEncryption(request, call.context());
  co_return co_await settings.StopStreamEncryption(request, call.context());
}

Shape FirehoseRecordShape() {
  return Structure(
      {{"Data", Bytes().Required().Length(0, kFirehoseRecordBytesMax)}});
}

}  // namespace

std::vector<FirehoseOperation> DirectPutCalls() {
  return {{.name = "PutRecord",
           .input =
               OfDeliveryStream({{"Record", FirehoseRecordShape().Required()}}),
           .run_on = OnFirehosePutRecord,
           .is_put = true},
          {.name = "PutRecordBatch",
           .input = OfDeliveryStream(
               {{"Records", List(FirehoseRecordShape())
                                .Required()
                                .Length(1, kFirehoseBatchRecordsMax)}}),
           .run_on = OnPutRecordBatch,
           .is_put = true},
          {"StartDeliveryStreamEncryption",
           OfDeliveryStream({{"DeliveryStreamEncryptionConfigurationInput",
                              EncryptionInputShape()}}),
           ChangeEncryption</*kStarts=*/true>},
          {"StopDeliveryStreamEncryption", OfDeliveryStream({}),
           ChangeEncryption</*kStarts=*/false>}};
}

}  // namespace trireme
