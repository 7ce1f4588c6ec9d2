#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "server/delivery/channels/channel_destinations.h"
#include "server/delivery/channels/channel_operations.h"
#include "server/delivery/channels/object_key.h"
#include "server/grpc/calls/api_services.h"
#include "server/grpc/messages/outlet_calls.h"
#include "server/grpc/messages/stream_messages.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "trireme/v1/channels.pb.h"

namespace trireme {
namespace {

constexpr uint32_t kFreshnessSeconds = 300;
constexpr absl::string_view kBucketArn = "arn:aws:s3:::";

std::string BucketArn(absl::string_view bucket) {
  return bucket.empty() ? "" : absl::StrCat(kBucketArn, bucket);
}

void ToMessage(const v1::ChannelRow& row, v1::ChannelSettings* message) {
  const v1::ChannelDestination& destination = row.destination();
  message->set_bucket(BucketOfArn(destination.bucket_arn()));
  message->set_record_format(
      static_cast<v1::ChannelSettings::RecordFormat>(row.format()));
  message->set_with_metadata(row.with_metadata());
  message->set_transformer(row.transformer());
  message->set_parquet(row.parquet());
  message->set_compression(
      static_cast<v1::ChannelSettings::Compression>(destination.packing()));
  message->set_key_template(destination.key_template());
  message->set_freshness_seconds(row.freshness_s());
  message->set_error_bucket(BucketOfArn(destination.error_bucket_arn()));
  message->set_error_prefix(destination.error_prefix());
  message->set_decompression(
      static_cast<v1::ChannelSettings::Decompression>(row.decompression()));
}

void ToMessage(const v1::RedeliveryRow& row, v1::ChannelRedelivery* message) {
  message->set_running(row.running());
  message->set_error_objects(row.error_objects());
  message->set_processed_objects(row.processed_objects());
  message->set_delivered_records(row.delivered_records());
  message->set_rejected_records(row.rejected_records());
  message->set_problem(row.problem());
}

void ToMessage(const FoundChannel& found, Broker& broker,
               v1::Channel* message) {
  const v1::ChannelRow& row = found.outlet.row;
  message->set_channel_name(row.name());
  message->set_channel_arn(
      OutletArn(kChannelKind, broker.account(), found.outlet.id));
  message->set_channel_status(static_cast<v1::Channel::Status>(row.status()));
  const ChannelProgress progress = broker.channels().ProgressOf(found.outlet);
  message->set_channel_status_reason(progress.problem);
  message->set_delivered_records(progress.delivered);
  message->set_rejected_records(progress.rejected);
  message->set_expired_records(progress.expired);
  message->set_columns(row.columns());
  if (row.has_redelivery())
    ToMessage(row.redelivery(), message->mutable_redelivery());
  ToTimestamp(absl::FromUnixMillis(row.created_ms()),
              message->mutable_channel_creation_timestamp());
  message->set_stream_name(found.stream_name);
  ToMessage(row, message->mutable_settings());
}

absl::Status Refuse(absl::string_view member, absl::string_view value,
                    absl::string_view why) {
  return MakeError(ErrorReason::kInvalidArgument,
                   absl::StrCat(member, " is '", value, "'; ", why));
}

// A folder of that name is one below that of all buckets.
absl::Status CheckBucket(absl::string_view member, absl::string_view bucket) {
  if (IsBucketName(bucket)) return absl::OkStatus();
  return Refuse(member, bucket,
                "a bucket name must be 3 to 63 characters from a-z, 0-9, '.', "
                "'_' and '-'");
}

absl::Status CheckSettings(const v1::ChannelSettings& settings) {
  RETURN_IF_ERROR(CheckBucket("bucket", settings.bucket()));
  if (!settings.error_bucket().empty())
    RETURN_IF_ERROR(CheckBucket("error_bucket", settings.error_bucket()));
  if (!v1::ChannelSettings::RecordFormat_IsValid(settings.record_format()))
    return Refuse("record_format", absl::StrCat(settings.record_format()),
                  "use a value of the RecordFormat enum");
  if (!v1::ChannelSettings::Compression_IsValid(settings.compression()))
    return Refuse("compression", absl::StrCat(settings.compression()),
                  "use a value of the Compression enum");
  if (!v1::ChannelSettings::Decompression_IsValid(settings.decompression()))
    return Refuse("decompression", absl::StrCat(settings.decompression()),
                  "use a value of the Decompression enum");
  return absl::OkStatus();
}

v1::ChannelRow RowOf(const v1::ChannelSettings& settings) {
  v1::ChannelRow row;
  row.set_format(static_cast<uint32_t>(settings.record_format()));
  row.set_with_metadata(settings.with_metadata());
  row.set_transformer(settings.transformer());
  row.set_parquet(settings.parquet());
  row.set_decompression(static_cast<uint32_t>(settings.decompression()));
  row.set_freshness_s(settings.has_freshness_seconds()
                          ? settings.freshness_seconds()
                          : kFreshnessSeconds);
  v1::ChannelDestination& destination = *row.mutable_destination();
  destination.set_bucket_arn(BucketArn(settings.bucket()));
  destination.set_packing(static_cast<uint32_t>(settings.compression()));
  destination.set_key_template(settings.key_template());
  destination.set_error_bucket_arn(BucketArn(settings.error_bucket()));
  destination.set_error_prefix(settings.error_prefix());
  return row;
}

template <typename Response, typename Call>
Done<FoundChannel> ReplyWithChannel(Call call) {
  return [call = std::move(call)](
             const absl::StatusOr<FoundChannel>& found) mutable {
    if (!found.ok()) return call->Reply(found.status());
    Response response;
    ToMessage(*found, call->broker(), response.mutable_channel());
    call->Reply(std::move(response));
  };
}

template <typename Call, typename Run>
void OfChannel(Call call, absl::Duration timeout, Run run) {
  ChannelOperations& channels = call->broker().channels();
  const std::string name = call->request().channel();
  WithOutletArn(channels, name, std::move(call), timeout, std::move(run));
}

void OnCreateChannel(
    UnaryCallPtr<v1::CreateChannelRequest, v1::CreateChannelResponse> call,
    absl::Duration timeout) {
  const v1::CreateChannelRequest& request = call->request();
  const absl::Status checked = CheckSettings(request.settings());
  if (!checked.ok()) return call->Reply(checked);
  CreateChannelRequest create;
  create.name = request.channel_name();
  create.stream.name = request.stream_name();
  create.settings = RowOf(request.settings());
  create.tags = Tags(request.tags().begin(), request.tags().end());
  if (request.from_trim_horizon()) create.start = absl::UnixEpoch();
  if (request.has_from_timestamp())
    create.start = TimeOf(request.from_timestamp());
  if (request.has_schema()) create.schema = request.schema().definition();
  ChannelOperations& channels = call->broker().channels();
  const absl::Status allowed =
      channels.Admit(create, call->broker().authorizer(), call->caller());
  if (!allowed.ok()) return call->Reply(allowed);
  channels.Create(create, timeout,
                  ReplyWithChannel<v1::CreateChannelResponse>(std::move(call)));
}

void OnUpdateChannel(
    UnaryCallPtr<v1::UpdateChannelRequest, v1::UpdateChannelResponse> call,
    absl::Duration timeout) {
  OfChannel(std::move(call), timeout,
            [](auto found, const std::string& arn, absl::Duration left) {
              const v1::UpdateChannelRequest& request = found->request();
              UpdateChannelRequest update;
              if (request.has_schema())
                update.schema = request.schema().definition();
              if (!request.key_template().empty()) {
                update.key_template = request.key_template();
                update.authorize = std::bind_front(
                    AuthorizeRedirection,
                    std::ref(found->broker().authorizer()), found->caller());
              }
              if ((!update.schema && !update.key_template) ||
                  request.freshness_seconds() != 0)
                update.freshness_s = request.freshness_seconds();
              ChannelOperations& channels = found->broker().channels();
              channels.Update(arn, update, left,
                              ReplyWithChannel<v1::UpdateChannelResponse>(
                                  std::move(found)));
            });
}

void OnRedeliverChannel(
    UnaryCallPtr<v1::RedeliverChannelRequest, v1::RedeliverChannelResponse>
        call,
    absl::Duration timeout) {
  OfChannel(
      std::move(call), timeout,
      [](auto found, const std::string& arn, absl::Duration left) {
        Broker& broker = found->broker();
        AuthorizeChannel authorize =
            std::bind_front(AuthorizeDelivery, std::ref(broker.authorizer()),
                            &broker.tables(), found->caller());
        broker.channels().Redeliver(
            arn, std::move(authorize), left,
            ReplyWithChannel<v1::RedeliverChannelResponse>(std::move(found)));
      });
}

void OnDeleteChannel(
    UnaryCallPtr<v1::DeleteChannelRequest, v1::DeleteChannelResponse> call,
    absl::Duration timeout) {
  OfChannel(std::move(call), timeout,
            [](auto found, const std::string& arn, absl::Duration left) {
              ChannelOperations& channels = found->broker().channels();
              channels.Delete(arn, left,
                              ReplyWithNothing<v1::DeleteChannelResponse>(
                                  std::move(found)));
            });
}

void OnDescribeChannel(
    UnaryCallPtr<v1::DescribeChannelRequest, v1::DescribeChannelResponse> call,
    absl::Duration timeout) {
  OfChannel(std::move(call), timeout,
            [](auto found, const std::string& arn, absl::Duration left) {
              ChannelOperations& channels = found->broker().channels();
              channels.Describe(arn, left,
                                ReplyWithChannel<v1::DescribeChannelResponse>(
                                    std::move(found)));
            });
}

void OnListChannels(
    UnaryCallPtr<v1::ListChannelsRequest, v1::ListChannelsResponse> call,
    absl::Duration timeout) {
  const ListOutletsRequest list = ListRequestOf(call->request());
  ChannelOperations& channels = call->broker().channels();
  channels.List(
      list, timeout,
      [call = std::move(call)](
          const absl::StatusOr<ListOutletsResponse<Channel>>& found) mutable {
        if (!found.ok()) return call->Reply(found.status());
        v1::ListChannelsResponse response;
        for (const FoundChannel& channel : found->outlets)
          ToMessage(channel, call->broker(), response.add_channels());
        response.set_next_token(found->next_token);
        call->Reply(response);
      });
}

}  // namespace

ChannelsService::ChannelsService(const ServedBroker* served)
    : ApiService("trireme.v1.Channels", served) {
  Serve("CreateChannel", OnCreateChannel);
  Serve("UpdateChannel", OnUpdateChannel);
  Serve("DeleteChannel", OnDeleteChannel);
  Serve("DescribeChannel", OnDescribeChannel);
  Serve("ListChannels", OnListChannels);
  Serve("RedeliverChannel", OnRedeliverChannel);
}

}  // namespace trireme
