// The operations on the stream of a direct-put delivery stream: puts and
// encryption.
#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "server/aws/firehose/firehose_call.h"
#include "server/aws/firehose/stream_encryption_settings.h"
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

using WritePuts = void (*)(FirehoseCall& call, const PutRecordsResponse& puts);

void PutIntoStream(const FirehoseCallPtr& call, const Channel& channel,
                   const std::vector<MessageView>& records, WritePuts write) {
  const absl::StatusOr<StreamPtr> stream =
      OwnStreamOf(*call, channel, "put the records into that stream instead");
  if (!stream.ok()) return call->Fail(stream.status());
  PutRecordsRequest request;
  request.stream.name = (*stream)->name;
  // Random keys spread the records over the shards.
  const auto keys = std::make_shared<std::vector<std::string>>();
  keys->reserve(records.size());
  auto key = static_cast<uint32_t>(Machine::Current().RandomBits());
  size_t bytes = 0;
  for (const MessageView& record : records) {
    keys->push_back(absl::StrCat(absl::Hex(key++)));
    request.records.push_back({record.Bytes("Data"), keys->back(), ""});
    bytes += request.records.back().data.size();
  }
  if (bytes > kFirehoseBatchBytesMax) {
    return call->Fail(MakeError(
        ErrorReason::kInvalidArgument,
        absl::StrCat("the records have ", bytes, " bytes; the limit is ",
                     kFirehoseBatchBytesMax, " per call")));
  }
  call->broker().puts().PutRecords(
      request, kFirehoseTimeout,
      [call, keys, write,
       stream = *stream](absl::StatusOr<PutRecordsResponse> puts) {
        if (!puts.ok()) return call->Fail(FailureOfPut(*call, puts.status()));
        // Encoding must not hold up the Broker's threads.
        call->aws().exchange().Post(
            [call, write, puts = *std::move(puts)] { write(*call, puts); });
      });
}

std::string RecordIdOf(const PutResult& put) {
  return FirehoseRecordId(put.sequence_number.ToString());
}

void RespondToPutRecord(FirehoseCall& call, const PutRecordsResponse& puts) {
  const PutResult& put = puts.records.front();
  if (!put.status.ok()) return call.Fail(put.status);
  call.Respond([&](MessageWriter* writer) {
    writer->Key("RecordId").String(RecordIdOf(put));
    writer->Key("Encrypted").Boolean(puts.encrypted);
  });
}

void RespondToPutRecordBatch(FirehoseCall& call,
                             const PutRecordsResponse& puts) {
  call.Respond([&](MessageWriter* writer) {
    writer->Key("FailedPutCount")
        .Integer(absl::c_count_if(puts.records, [](const PutResult& put) {
          return !put.status.ok();
        }));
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
  });
}

void OnFirehosePutRecord(const FirehoseCallPtr& call, const Channel& channel) {
  PutIntoStream(call, channel,
                {MessageView(call->aws().message().at("Record"))},
                RespondToPutRecord);
}

void OnPutRecordBatch(const FirehoseCallPtr& call, const Channel& channel) {
  PutIntoStream(call, channel, call->input().Structures("Records"),
                RespondToPutRecordBatch);
}

void ChangeEncryption(const FirehoseCallPtr& call, const Channel& channel,
                      bool starts) {
  const absl::StatusOr<StreamPtr> stream = OwnStreamOf(
      *call, channel, "change the encryption of that stream instead");
  if (!stream.ok()) return call->Fail(stream.status());
  const absl::StatusOr<std::string> key_id = KeyIdOf(
      call->input().Structure("DeliveryStreamEncryptionConfigurationInput"));
  if (!key_id.ok()) return call->Fail(key_id.status());
  auto acknowledge = AcknowledgeFirehose(call);
  if ((*stream)->kms_key_id == (starts ? *key_id : ""))
    return acknowledge(absl::OkStatus());
  const auto key = std::make_shared<const std::string>(*key_id);
  const EncryptionRequest request{{(*stream)->name, ""}, true, *key};
  // The request has views of these.
  auto done = [acknowledge, key, stream = *stream](const absl::Status& status) {
    acknowledge(status);
  };
  SettingsOperations& settings = call->broker().settings();
  if (starts) {
    settings.StartStreamEncryption(request, kFirehoseTimeout, std::move(done));
  } else {
    settings.StopStreamEncryption(request, kFirehoseTimeout, std::move(done));
  }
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
           [](const FirehoseCallPtr& call, const Channel& channel) {
             ChangeEncryption(call, channel, /*starts=*/true);
           }},
          {"StopDeliveryStreamEncryption", OfDeliveryStream({}),
           [](const FirehoseCallPtr& call, const Channel& channel) {
             ChangeEncryption(call, channel, /*starts=*/false);
           }}};
}

}  // namespace trireme
