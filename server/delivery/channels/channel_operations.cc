#include "server/delivery/channels/channel_operations.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "proto/common/text/quantity.h"
#include "server/base/api/tags.h"
#include "server/delivery/channels/channel_delivery.h"
#include "server/delivery/channels/channel_destinations.h"
#include "server/delivery/channels/firehose/firehose_checks.h"
#include "server/delivery/channels/object_key.h"
#include "server/delivery/channels/object_names.h"
#include "server/delivery/channels/object_programs.h"
#include "server/delivery/channels/record_line.h"
#include "server/delivery/parquet/column_list.h"
#include "server/delivery/parquet/duckdb_command.h"
#include "server/delivery/parquet/schema_columns.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/base/validation.h"

namespace trireme {
namespace {

constexpr uint32_t kFreshnessSecondsMax = 900;
// Of Kinesis.
constexpr uint32_t kFreshnessSecondsMin = 300;

// The status mentions expired records for so long.
constexpr absl::Duration kExpiryReported = absl::Hours(24);
// The clocks of a client and a node may differ by so much.
constexpr absl::Duration kStartAheadMax = absl::Seconds(1);
constexpr uint32_t kBucketOwnerLevel = 5;

absl::Status AddSchema(absl::string_view definition, TypeChange allowed,
                       v1::ChannelRow* row) {
  const auto add = [&]() -> absl::Status {
    if (!row->parquet())
      return absl::InvalidArgumentError(
          "a schema requires a Parquet channel (--parquet)");
    ASSIGN_OR_RETURN(Column added, ColumnsOfSchema(definition));
    if (added.fields().empty())
      return absl::InvalidArgumentError("the schema defines no columns");
    if (row->with_metadata() && row->transformer().empty()) {
      if (row->format() != static_cast<uint32_t>(RecordFormat::kJson))
        return absl::InvalidArgumentError(
            "a schema requires JSON records (--records json)");
      added = ColumnsWithMetadata(&added);
    }
    ASSIGN_OR_RETURN(Column columns, ParseColumnList(row->columns()));
    RETURN_IF_ERROR(AddColumns(added, &columns, allowed));
    row->set_columns(ToColumnList(columns));
    // The metadata adds a level, which may be one too many.
    return ParseColumnList(row->columns()).status();
  };
  absl::Status added = add();
  if (added.ok()) return added;
  return MakeError(ErrorReason::kInvalidArgument, std::string(added.message()));
}

absl::Status CheckFreshness(uint32_t seconds, bool is_limited) {
  const uint32_t least = is_limited ? kFreshnessSecondsMin : 1;
  if (seconds >= least && seconds <= kFreshnessSecondsMax)
    return absl::OkStatus();
  return MakeError(
      ErrorReason::kInvalidArgument,
      absl::StrCat("the freshness (DataFreshnessInSeconds) is ", seconds,
                   "; it must be ", least, " to ", kFreshnessSecondsMax,
                   " seconds", is_limited ? " with `limits: kinesis`" : ""));
}

// Whether a reader of either directory sees no files of the other.
bool IsSeparateDirectory(const std::string& old, const std::string& other) {
  return !absl::StartsWith(old, other) &&
         (old.empty() || !absl::StartsWith(other, old));
}

}  // namespace

absl::Status ChannelOperations::Check(
    const CreateChannelRequest& request) const {
  const v1::ChannelRow& settings = request.settings;
  const auto refuse = [](absl::string_view why) {
    return MakeError(ErrorReason::kInvalidArgument, std::string(why));
  };
  Violations violations;
  if (!request.tags.empty()) CheckTags(request.tags, &violations);
  RETURN_IF_ERROR(CheckResourceName("channelName", request.name));
  RETURN_IF_ERROR(violations.ToStatus());
  RETURN_IF_ERROR(CheckTagTexts(request.tags));
  if (settings.has_firehose())
    return CheckDeliveryStream(settings, parts_.places);
  const v1::ChannelDestination& destination = settings.destination();
  RETURN_IF_ERROR(
      CheckKeyTemplate(destination.key_template(), request.name, "s"));
  RETURN_IF_ERROR(CheckKeyPrefix(destination.error_prefix()));
  // The API allows no other names, but a backup could contain anything.
  for (const std::string& arn :
       {destination.bucket_arn(), destination.error_bucket_arn()}) {
    if (!arn.empty() && !IsBucketName(BucketOfArn(arn)))
      return refuse(absl::StrCat("'", arn, "' is not the ARN of a bucket"));
  }
  for (const std::string& owner :
       {destination.bucket_owner(), destination.error_bucket_owner()}) {
    if (!owner.empty() && !IsAccountId(owner))
      return refuse("the expected owner of a bucket is not an account ID");
  }
  if (parts_.places.buckets.empty()) {
    return refuse(
        "cannot create the channel: no object store is configured; set "
        "`channels` to a directory or to s3 in each node's configuration");
  }
  if (!settings.transformer().empty()) {
    const auto program =
        FindTransformer(parts_.places.transformers, settings.transformer());
    if (!program.ok()) {
      return refuse(absl::StrCat("cannot use transformer '",
                                 settings.transformer(),
                                 "': ", program.status().message()));
    }
  }
  if (!settings.parquet()) return absl::OkStatus();
  if (!settings.with_metadata() &&
      settings.format() != static_cast<uint32_t>(RecordFormat::kJson)) {
    return refuse(
        "a Parquet channel requires JSON records; for text or bytes, add "
        "--with-metadata");
  }
  const auto writer = FindDuckdb();
  return writer.ok() ? absl::OkStatus() : refuse(writer.status().message());
}

absl::StatusOr<StreamPtr> ChannelOperations::StreamOf(
    const v1::ChannelRow& row) const {
  StreamPtr stream = router_->catalog().Find(StreamId(row.stream_id()));
  if (stream != nullptr) return stream;
  return MakeError(ErrorReason::kResourceNotFound,
                   "the channel's stream no longer exists");
}

bool ChannelOperations::IsLimited(StreamId stream) const {
  const StreamPtr found = router_->catalog().Find(stream);
  return found != nullptr && parts_.limits.LimitsStream(found->name);
}

absl::Status ChannelOperations::Admit(const CreateChannelRequest& request,
                                      Authorizer& authorizer,
                                      const Caller& caller) const {
  RETURN_IF_ERROR(Check(request));
  if (authorizer.IsOpenToAll()) return absl::OkStatus();
  ASSIGN_OR_RETURN(const auto stream,
                   ResolveStreamName(request.stream, authorizer.account()));
  // Its ID is not chosen yet, so the keys must be allowed with any.
  Channel channel{std::string(NewOutletId().size(), '*'), request.settings};
  channel.row.set_name(std::string(request.name));
  return AuthorizeDestinations(authorizer, caller, channel, stream);
}

absl::Status ChannelOperations::PlanOwnerChecks(
    v1::ChannelDestination* destination) const {
  const std::string& account = router_->account().id;
  for (const std::string& owner :
       {destination->bucket_owner(), destination->error_bucket_owner()}) {
    if (owner.empty() || owner == kAnyBucketOwner) continue;
    const absl::Status opened =
        DeliveryTools{.places = parts_.places}
            .OpenBucket(destination->bucket_arn(), owner)
            .status();
    // In other stores, all buckets count as those of the cluster's account.
    if (absl::IsUnimplemented(opened) && owner == account) continue;
    if (!opened.ok()) {
      return MakeError(ErrorReason::kInvalidArgument,
                       absl::StrCat("cannot check the ExpectedBucketOwner ",
                                    owner, ": ", opened.message(), "; use ",
                                    kAnyBucketOwner, " to accept any owner"));
    }
    RETURN_IF_ERROR(
        parts_.gate->Check("check the ExpectedBucketOwner", kBucketOwnerLevel));
    destination->set_checks_owners(true);
  }
  return absl::OkStatus();
}

absl::Status ChannelOperations::CheckStart(
    const CreateChannelRequest& request) const {
  if (request.start > clock_->WallNow() + kStartAheadMax) {
    return MakeError(
        ErrorReason::kInvalidArgument,
        absl::StrCat("cannot create the channel: the start time ",
                     absl::FormatTime(*request.start, absl::UTCTimeZone()),
                     " is in the future"));
  }
  return absl::OkStatus();
}

ChannelProgress ChannelOperations::ProgressOfPositions(
    const Channel& channel) const {
  const StreamPtr stream =
      router_->catalog().Find(StreamId(channel.row.stream_id()));
  if (stream == nullptr) return {};
  ChannelProgress progress;
  bool has_expired_lately = false;
  for (const auto& [shard, row] : positions_.All(channel)) {
    progress.delivered += row.delivered_records();
    progress.rejected += row.rejected_records();
    progress.expired += row.expired_records();
    if (clock_->WallNow() - absl::FromUnixMillis(row.expired_ms()) <
        kExpiryReported)
      has_expired_lately = true;
    // A closed shard leaves the stream when its last record has expired.
    if (stream->FindShard(shard) == nullptr) {
      progress.expired += BacklogCount(row).records();
    } else if (!row.problem().empty() &&
               (progress.problem.empty() ||
                absl::StartsWith(progress.problem, kDeliveryIsBehind))) {
      // One node's error may explain another node's delay.
      progress.problem = row.problem();
    }
  }
  if (has_expired_lately) {
    absl::StrAppend(
        &progress.problem, progress.problem.empty() ? "" : "; ", "at least ",
        Quantity(progress.expired, "record"), " expired before ",
        progress.expired == 1 ? "it was" : "they were", " delivered");
  }
  return progress;
}

ChannelProgress ChannelOperations::ProgressOf(const Channel& channel) const {
  ChannelProgress progress = ProgressOfPositions(channel);
  if (progress.problem.empty())
    progress.problem = channel.row.firehose().problem();
  if (!channel.has_source_backup()) return progress;
  const ChannelProgress backup = ProgressOfPositions(channel.SourceBackup());
  progress.expired += backup.expired;
  if (!backup.problem.empty()) {
    absl::StrAppend(&progress.problem, progress.problem.empty() ? "" : "; ",
                    "source backup: ", backup.problem);
  }
  return progress;
}

absl::StatusOr<Channel> ChannelOperations::NewChannel(
    const CreateChannelRequest& request) const {
  RETURN_IF_ERROR(Check(request));
  RETURN_IF_ERROR(CheckStart(request));
  Channel channel{NewOutletId(), request.settings};
  RETURN_IF_ERROR(PlanOwnerChecks(channel.row.mutable_destination()));
  if (request.schema)
    RETURN_IF_ERROR(
        AddSchema(*request.schema, TypeChange::kNone, &channel.row));
  channel.row.set_name(std::string(request.name));
  channel.row.set_has_fixed_columns(request.schema.has_value());
  channel.row.set_keeps_zstd_frames(true);
  if (request.start)
    channel.row.set_start_ms(absl::ToUnixMillis(*request.start));
  for (const auto& [key, value] : request.tags)
    (*channel.row.mutable_tags())[key] = value;
  return channel;
}

Task<absl::StatusOr<FoundChannel>> ChannelOperations::Create(
    CreateChannelRequest request, RequestContext context) {
  CO_ASSIGN_OR_RETURN(Channel channel, NewChannel(request));
  const auto check = [this, row = channel.row](
                         const Stream& stream,
                         const std::vector<Channel>& channels) {
    if (channels.size() >= kChannelsMax) {
      return MakeError(
          ErrorReason::kLimitExceeded,
          absl::StrCat("cannot create the channel: the cluster has reached the "
                       "limit of ",
                       kChannelsMax, " channels; delete one first"));
    }
    const bool is_limited = parts_.limits.LimitsStream(stream.name);
    if (is_limited && stream.mode != StreamMode::kOnDemand) {
      return MakeError(
          ErrorReason::kInvalidArgument,
          absl::StrCat("cannot create the channel: stream '", stream.name,
                       "' is provisioned, and `limits: kinesis` allows "
                       "channels only on on-demand streams"));
    }
    RETURN_IF_ERROR(CheckKeyTemplate(row.destination().key_template(),
                                     row.name(), stream.name));
    return CheckFreshness(row.freshness_s(), is_limited);
  };
  co_return co_await Add(std::move(channel), request.stream,
                         /*only_new_records=*/!request.start, check, context);
}

Task<absl::StatusOr<FoundChannel>> ChannelOperations::Update(
    absl::string_view arn, UpdateChannelRequest request,
    RequestContext context) {
  CO_ASSIGN_OR_RETURN(const std::string id, Resolve(arn));
  const auto apply = [&](v1::ChannelRow* row) {
    return Apply(request, id, row);
  };
  co_return co_await Change(arn, apply, context);
}

absl::Status ChannelOperations::Apply(const UpdateChannelRequest& request,
                                      const std::string& id,
                                      v1::ChannelRow* row) const {
  if (row->has_firehose()) {
    return MakeError(ErrorReason::kInvalidArgument,
                     absl::StrCat("channel '", row->name(),
                                  "' is a Firehose delivery stream; change it "
                                  "with Firehose's UpdateDestination"));
  }
  if (request.logs) *row->mutable_logs() = *request.logs;
  TypeChange allowed = TypeChange::kPromotion;
  if (request.key_template) {
    ASSIGN_OR_RETURN(const StreamPtr stream, StreamOf(*row));
    RETURN_IF_ERROR(
        CheckKeyTemplate(*request.key_template, row->name(), stream->name));
    const ObjectKey key{.channel_name = row->name(),
                        .channel_id = id,
                        .stream_name = stream->name};
    if (IsSeparateDirectory(
            RootDirectoryOf(row->destination().key_template(), key),
            RootDirectoryOf(*request.key_template, key)))
      allowed = TypeChange::kAny;
    row->mutable_destination()->set_key_template(*request.key_template);
    RETURN_IF_ERROR(request.authorize({id, *row}, stream->name));
  }
  if (request.schema) RETURN_IF_ERROR(AddSchema(*request.schema, allowed, row));
  if (!request.freshness_s) return absl::OkStatus();
  row->set_freshness_s(*request.freshness_s);
  return CheckFreshness(*request.freshness_s,
                        IsLimited(StreamId(row->stream_id())));
}

Task<absl::StatusOr<FoundChannel>> ChannelOperations::Redeliver(
    absl::string_view arn, AuthorizeChannel authorize, RequestContext context) {
  CO_ASSIGN_OR_RETURN(const std::string id, Resolve(arn));
  const auto begin = [&](v1::ChannelRow* row) -> absl::Status {
    ASSIGN_OR_RETURN(const StreamPtr stream, StreamOf(*row));
    RETURN_IF_ERROR(authorize({id, *row}, stream->name));
    if (!row->redelivery().running()) row->clear_redelivery();
    row->mutable_redelivery()->set_running(true);
    return absl::OkStatus();
  };
  co_return co_await Change(arn, begin, context);
}

}  // namespace trireme
