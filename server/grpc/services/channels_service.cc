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

template <typename Response>
Response ChannelResponse(const FoundChannel& found, Broker& broker) {
  Response response;
  ToMessage(found, broker, response.mutable_channel());
  return response;
}

Task<absl::StatusOr<v1::CreateChannelResponse>> OnCreateChannel(
    Broker& broker, const v1::CreateChannelRequest& request,
    RequestContext context) {
  CO_RETURN_IF_ERROR(CheckSettings(request.settings()));
  CreateChannelRequest create;
  create.name = request.channel_name();
  create.stream.name = request.stream_name();
  create.settings = RowOf(request.settings());
  create.tags = Tags(request.tags().begin(), request.tags().end());
  if (request.from_trim_horizon()) create.start = absl::UnixEpoch();
  if (request.has_from_timestamp())
    create.start = TimeOf(request.from_timestamp());
  if (request.has_schema()) create.schema = request.schema().definition();
  ChannelOperations& channels = broker.channels();
  CO_RETURN_IF_ERROR(
      channels.Admit(create, broker.authorizer(), context.caller()));
  CO_ASSIGN_OR_RETURN(const FoundChannel channel,
                      co_await channels.Create(std::move(create), context));
  co_return ChannelResponse<v1::CreateChannelResponse>(channel, broker);
}

Task<absl::StatusOr<v1::UpdateChannelResponse>> OnUpdateChannel(
    Broker& broker, const v1::UpdateChannelRequest& request,
    RequestContext context) {
  ChannelOperations& channels = broker.channels();
  CO_ASSIGN_OR_RETURN(const std::string arn,
                      co_await channels.FindArn(request.channel(), context));
  UpdateChannelRequest update;
  if (request.has_schema()) update.schema = request.schema().definition();
  if (!request.key_template().empty()) {
    update.key_template = request.key_template();
    update.authorize = std::bind_front(
        AuthorizeRedirection, std::ref(broker.authorizer()), context.caller());
  }
  if ((!update.schema && !update.key_template) ||
      request.freshness_seconds() != 0)
    update.freshness_s = request.freshness_seconds();
  CO_ASSIGN_OR_RETURN(
      const FoundChannel channel,
      co_await channels.Update(arn, std::move(update), context));
  co_return ChannelResponse<v1::UpdateChannelResponse>(channel, broker);
}

Task<absl::StatusOr<v1::RedeliverChannelResponse>> OnRedeliverChannel(
    Broker& broker, const v1::RedeliverChannelRequest& request,
    RequestContext context) {
  ChannelOperations& channels = broker.channels();
  CO_ASSIGN_OR_RETURN(const std::string arn,
                      co_await channels.FindArn(request.channel(), context));
  AuthorizeChannel authorize =
      std::bind_front(AuthorizeDelivery, std::ref(broker.authorizer()),
                      &broker.tables(), context.caller());
  CO_ASSIGN_OR_RETURN(
      const FoundChannel channel,
      co_await channels.Redeliver(arn, std::move(authorize), context));
  co_return ChannelResponse<v1::RedeliverChannelResponse>(channel, broker);
}

Task<absl::Status> OnDeleteChannel(Broker& broker,
                                   const v1::DeleteChannelRequest& request,
                                   RequestContext context) {
  ChannelOperations& channels = broker.channels();
  CO_ASSIGN_OR_RETURN(const std::string arn,
                      co_await channels.FindArn(request.channel(), context));
  co_return co_await channels.Delete(arn, context);
}

Task<absl::StatusOr<v1::DescribeChannelResponse>> OnDescribeChannel(
    Broker& broker, const v1::DescribeChannelRequest& request,
    RequestContext context) {
  ChannelOperations& channels = broker.channels();
  CO_ASSIGN_OR_RETURN(const std::string arn,
                      co_await channels.FindArn(request.channel(), context));
  CO_ASSIGN_OR_RETURN(const FoundChannel channel,
                      co_await channels.Describe(arn, context));
  co_return ChannelResponse<v1::DescribeChannelResponse>(channel, broker);
}

Task<absl::StatusOr<v1::ListChannelsResponse>> OnListChannels(
    Broker& broker, const v1::ListChannelsRequest& request,
    RequestContext context) {
  CO_ASSIGN_OR_RETURN(const auto found, co_await broker.channels().List(
                                            ListRequestOf(request), context));
  v1::ListChannelsResponse response;
  for (const FoundChannel& channel : found.outlets)
    ToMessage(channel, broker, response.add_channels());
  response.set_next_token(found.next_token);
  co_return response;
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
