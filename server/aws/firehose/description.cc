#include "server/aws/firehose/description.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "proto/common/text/utf8.h"
#include "server/aws/firehose/stream_encryption_settings.h"
#include "server/delivery/channels/channel_operations.h"

namespace trireme {
namespace {

constexpr size_t kFailureDetailsBytesMax = 1'024;

void WriteSource(const Account& account, const Channel& channel,
                 const Stream* stream, MessageWriter* writer) {
  if (channel.is_direct_put()) {
    const uint32_t hint =
        channel.row.firehose().direct_put().throughput_hint_mibps();
    if (hint == 0) return;
    writer->Key("Source").BeginMap();
    writer->Key("DirectPutSourceDescription").BeginMap();
    writer->Key("ThroughputHintInMBs").Integer(hint);
  } else {
    if (stream == nullptr) return;
    writer->Key("Source").BeginMap();
    writer->Key("KinesisStreamSourceDescription").BeginMap();
    writer->Key("KinesisStreamARN").String(StreamArn(account, stream->name));
    writer->Key("RoleARN").String(channel.row.role_arn());
    writer->Key("DeliveryStartTimestamp")
        .Time(absl::FromUnixMillis(channel.row.created_ms()));
  }
  writer->EndMap();
  writer->EndMap();
}

// Clients wait for the end of one change before they ask for the next, which a
// stream rejects while it is UPDATING. The catalog does not name the change, so
// this excludes the others that take long.
bool IsChangingEncryption(const Stream& stream) {
  return stream.status == StreamStatus::kUpdating && stream.reshards.empty() &&
         stream.shard_count_target == 0 && !stream.retention_next.has_value();
}

void WriteFailure(absl::string_view problem, MessageWriter* writer) {
  if (problem.empty()) return;
  writer->Key("FailureDescription").BeginMap();
  writer->Key("Type").String("UNKNOWN_ERROR");
  writer->Key("Details").String(Utf8Prefix(problem, kFailureDetailsBytesMax));
  writer->EndMap();
}

}  // namespace

absl::string_view DeliveryStreamTypeOf(const Channel& channel) {
  return channel.is_direct_put() ? "DirectPut" : "KinesisStreamAsSource";
}

void WriteDeliveryStream(Broker& broker, const Channel& channel,
                         const DestinationSettings* destination,
                         MessageWriter* writer) {
  const v1::FirehoseRow& firehose = channel.row.firehose();
  const StreamPtr stream =
      broker.catalog().Find(StreamId(channel.row.stream_id()));
  writer->BeginMap();
  writer->Key("DeliveryStreamName").String(channel.row.name());
  writer->Key("DeliveryStreamARN")
      .String(DeliveryStreamArn(broker.account(), channel.row.name()));
  // A delivery stream stays ACTIVE during an update.
  writer->Key("DeliveryStreamStatus")
      .String(OutletStatusName(channel.status() == OutletStatus::kUpdating
                                   ? OutletStatus::kActive
                                   : channel.status()));
  WriteFailure(broker.channels().ProgressOf(channel).problem, writer);
  writer->Key("DeliveryStreamType").String(DeliveryStreamTypeOf(channel));
  writer->Key("VersionId").String(absl::StrCat(firehose.version()));
  writer->Key("CreateTimestamp")
      .Time(absl::FromUnixMillis(channel.row.created_ms()));
  if (firehose.updated_ms() != 0) {
    writer->Key("LastUpdateTimestamp")
        .Time(absl::FromUnixMillis(firehose.updated_ms()));
  }
  const bool has_own_stream = channel.is_direct_put() && stream != nullptr;
  WriteEncryption(
      has_own_stream ? stream->kms_key_id : firehose.direct_put().kms_key_id(),
      has_own_stream && IsChangingEncryption(*stream),
      &writer->Key("DeliveryStreamEncryptionConfiguration"));
  WriteSource(broker.account(), channel, stream.get(), writer);
  writer->Key("Destinations").BeginList();
  if (destination != nullptr) {
    writer->BeginMap();
    writer->Key("DestinationId").String(kDestinationId);
    destination->Describe(writer);
    writer->EndMap();
  }
  writer->EndList();
  writer->Key("HasMoreDestinations").Boolean(false);
  writer->EndMap();
}

}  // namespace trireme
