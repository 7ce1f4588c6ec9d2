#include "server/delivery/channels/firehose/delivery_stream_operations.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "server/base/api/tags.h"
#include "server/delivery/channels/channel_operations.h"
#include "server/delivery/channels/firehose/endpoint_access.h"
#include "server/delivery/channels/firehose/firehose_checks.h"
#include "server/delivery/channels/parquet_stage.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr absl::Duration kActivationPatience = absl::Seconds(5);
constexpr absl::Duration kActivationPoll = absl::Milliseconds(50);

absl::Status CheckRoomForDeliveryStream(const std::vector<Channel>& channels) {
  if (channels.size() < kChannelsMax) return absl::OkStatus();
  return MakeError(
      ErrorReason::kLimitExceeded,
      absl::StrCat("cannot create the delivery stream: the cluster has reached "
                   "the limit of ",
                   kChannelsMax,
                   " channels and delivery streams; delete one first"));
}

// For the operations that describe channels.
void SummarizeDelivery(v1::ChannelRow* row) {
  const v1::FirehoseDelivery& delivery = row->firehose().delivery();
  row->set_freshness_s(delivery.interval_s());
  row->set_format(static_cast<uint32_t>(RecordFormat::kByteArray));
  row->set_transformer(delivery.function().program());
  row->set_parquet(delivery.has_conversion());
  row->mutable_destination()->set_bucket_arn(delivery.bucket().arn());
  row->mutable_destination()->set_packing(delivery.bucket().packing());
}

absl::Status KeepAccessKey(const v1::FirehoseEndpoint& old,
                           v1::FirehoseEndpoint* endpoint) {
  // A key that a backup has left out has only its mark.
  if (old.access_key().empty() && old.access_key_master_key().empty())
    return absl::OkStatus();
  if (OriginOfUrl(old.url()) != OriginOfUrl(endpoint->url())) {
    return MakeError(
        ErrorReason::kInvalidArgument,
        "the Url has another host or port, so the stored AccessKey does not "
        "apply; give AccessKey again, or an empty one to send none");
  }
  endpoint->set_access_key(old.access_key());
  endpoint->set_access_key_master_key(old.access_key_master_key());
  return absl::OkStatus();
}

// Only another URL replaces the query that a backup has withheld.
void KeepWithheldQuery(const v1::FirehoseEndpoint& old,
                       v1::FirehoseEndpoint* endpoint) {
  if (endpoint->url() != old.url()) return;
  endpoint->set_withheld_query(old.withheld_query());
  endpoint->set_withheld_query_master_key(old.withheld_query_master_key());
}

}  // namespace

absl::StatusOr<Channel> DeliveryStreamOperations::Find(
    absl::string_view name) const {
  std::optional<Channel> channel = outlets_->FindNamed(name);
  if (channel && channel->row.has_firehose()) return *std::move(channel);
  // Terraform and other clients know this wording.
  return MakeError(ErrorReason::kResourceNotFound,
                   absl::StrCat("Firehose ", name, " under account ",
                                router_->account().id, " not found."));
}

std::vector<Channel> DeliveryStreamOperations::All() const {
  std::vector<Channel> channels = outlets_->List();
  std::erase_if(channels,
                [](const Channel& one) { return !one.row.has_firehose(); });
  absl::c_sort(channels, [](const Channel& left, const Channel& right) {
    return left.row.name() < right.row.name();
  });
  return channels;
}

absl::Status DeliveryStreamOperations::SetDestination(
    DeliveryStreamDestination destination, v1::ChannelRow* row) const {
  v1::FirehoseRow& given = destination.firehose;
  v1::FirehoseRow& stored = *row->mutable_firehose();
  if (given.delivery().has_endpoint()) {
    v1::FirehoseEndpoint* const endpoint =
        given.mutable_delivery()->mutable_endpoint();
    if (destination.access_key) {
      SetAccessKey(*destination.access_key, parts_.keys->master_keys(),
                   row->name(), endpoint);
    } else {
      RETURN_IF_ERROR(KeepAccessKey(stored.delivery().endpoint(), endpoint));
    }
    KeepWithheldQuery(stored.delivery().endpoint(), endpoint);
  }
  if (given.delivery().has_conversion()) {
    const absl::Status usable =
        EncoderOfTable(given.delivery().conversion(), parts_.tables).status();
    if (!usable.ok()) {
      return MakeError(
          ErrorReason::kInvalidArgument,
          absl::StrCat("cannot convert records with SchemaConfiguration: ",
                       usable.message()));
    }
  }
  given.set_version(stored.version() + 1);
  if (stored.version() > 0)
    given.set_updated_ms(absl::ToUnixMillis(clock_->WallNow()));
  given.set_is_backup_started(stored.is_backup_started() &&
                              given.has_source_backup());
  if (stored.has_direct_put())
    *given.mutable_direct_put() = stored.direct_put();
  stored = std::move(given);
  SummarizeDelivery(row);
  return CheckDeliveryStream(*row, parts_.places);
}

absl::StatusOr<Channel> DeliveryStreamOperations::NewChannel(
    CreateDeliveryStreamRequest& request) const {
  RETURN_IF_ERROR(CheckTagTexts(request.tags));
  Channel channel{NewOutletId(), {}};
  channel.row.set_name(request.name);
  channel.row.set_role_arn(request.role_arn);
  channel.row.set_created_ms(absl::ToUnixMillis(clock_->WallNow()));
  channel.row.mutable_tags()->insert(request.tags.begin(), request.tags.end());
  if (request.direct_put) {
    if (!request.direct_put->kms_key_id().empty())
      RETURN_IF_ERROR(parts_.gate->CheckCanEncrypt(parts_.keys->master_keys()));
    // Nobody can guess this name and create the stream first.
    request.direct_put->set_stream_name(
        absl::StrCat("firehose.", request.name, ".", NewOutletId()));
    *channel.row.mutable_firehose()->mutable_direct_put() = *request.direct_put;
  }
  RETURN_IF_ERROR(SetDestination(std::move(request.destination), &channel.row));
  return channel;
}

Task<absl::Status> DeliveryStreamOperations::Create(
    CreateDeliveryStreamRequest request, RequestContext context) const {
  CO_ASSIGN_OR_RETURN(const Channel channel, NewChannel(request));
  if (request.direct_put) {
    CO_RETURN_IF_ERROR(
        co_await outlets_->Add(channel, CheckRoomForDeliveryStream, context));
  } else {
    const auto check = [](const Stream&, const std::vector<Channel>& channels) {
      return CheckRoomForDeliveryStream(channels);
    };
    const absl::StatusOr<Found> added = co_await Add(
        channel, request.stream, /*only_new_records=*/true, check, context);
    CO_RETURN_IF_ERROR(added.status());
  }
  // Firehose's clients have no waiter, and scripts put records right away.
  const absl::Duration deadline = clock_->MonotonicNow() + kActivationPatience;
  while (clock_->MonotonicNow() < deadline) {
    const std::optional<Channel> found = outlets_->Find(channel.id);
    if (found && found->status() != OutletStatus::kCreating) break;
    co_await parts_.timers->Sleep(kActivationPoll);
  }
  co_return absl::OkStatus();
}

Task<absl::Status> DeliveryStreamOperations::Update(
    const Channel& channel, DeliveryStreamDestination destination,
    RequestContext context) const {
  const auto change = [&, version = channel.row.firehose().version()](
                          v1::ChannelRow* row) {
    if (row->firehose().version() != version) {
      return absl::AbortedError(
          "another UpdateDestination came first; describe the delivery stream "
          "and retry with its VersionId");
    }
    return SetDestination(destination, row);
  };
  const absl::StatusOr<Found> changed =
      co_await Change(ArnOf(channel), change, context);
  co_return changed.status();
}

Task<absl::Status> DeliveryStreamOperations::Delete(
    const Channel& channel, RequestContext context) const {
  co_return co_await OutletOperations::Delete(ArnOf(channel), context);
}

Task<absl::StatusOr<uint64_t>> DeliveryStreamOperations::Rewrap(
    uint64_t count, RequestContext context) const {
  for (;; ++count) {
    const MasterKeys keys = parts_.keys->master_keys();
    const std::vector<Channel> channels = All();
    const auto due = absl::c_find_if(channels, [&](const Channel& channel) {
      const v1::FirehoseEndpoint& endpoint = channel.firehose()->endpoint();
      return !endpoint.access_key().empty() &&
             endpoint.access_key_master_key() != keys.current_id();
    });
    if (due == channels.end()) co_return count;
    const auto rewrap = [&keys](v1::ChannelRow* row) -> absl::Status {
      v1::FirehoseDelivery& delivery =
          *row->mutable_firehose()->mutable_delivery();
      if (!delivery.has_endpoint()) return absl::OkStatus();
      ASSIGN_OR_RETURN(const std::string key,
                       AccessKeyOf(delivery.endpoint(), keys, row->name()));
      SetAccessKey(key, keys, row->name(), delivery.mutable_endpoint());
      return absl::OkStatus();
    };
    CO_RETURN_IF_ERROR(co_await outlets_->Update(due->id, rewrap, context));
  }
}

void DeliveryStreamOperations::MaybeTendSecrets() const {
  const MasterKeys keys = parts_.keys->master_keys();
  if (keys.current_id().empty()) return;
  const bool all_unwrap = parts_.gate->AllUseMasterKey(keys.current_id());
  // Returns whether it has changed the row.
  const auto tend = [keys, all_unwrap](v1::ChannelRow* row) {
    const bool is_restored = RestoreEndpointQuery(keys, row);
    const v1::FirehoseEndpoint& found = row->firehose().delivery().endpoint();
    if (!all_unwrap || found.access_key().empty() ||
        !found.access_key_master_key().empty())
      return is_restored;
    SetAccessKey(
        found.access_key(), keys, row->name(),
        row->mutable_firehose()->mutable_delivery()->mutable_endpoint());
    return true;
  };
  const auto change = [tend](v1::ChannelRow* row) {
    tend(row);
    return absl::OkStatus();
  };
  for (Channel& channel : All()) {
    if (!tend(&channel.row)) continue;
    const RequestContext context(clock_, absl::Seconds(5));
    // After a failure, the next call tries again.
    Start(outlets_->Update(channel.id, change, context),
          [](const absl::Status& /*updated*/) {});
  }
}

std::string DeliveryStreamOperations::ArnOf(const Channel& channel) const {
  return OutletArn(kChannelKind, router_->account(), channel.id);
}

}  // namespace trireme
