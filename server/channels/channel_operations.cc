#include "server/channels/channel_operations.h"

#include "absl/strings/str_cat.h"
#include "server/api/tags.h"
#include "server/channels/object_key.h"
#include "server/channels/object_programs.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/base/validation.h"

namespace trireme {
namespace {

constexpr uint32_t kFreshnessSecondsMax = 900;
// Of Kinesis.
constexpr uint32_t kFreshnessSecondsMin = 300;

absl::Status CheckFreshness(uint32_t seconds, bool is_limited) {
  const uint32_t least = is_limited ? kFreshnessSecondsMin : 1;
  if (seconds >= least && seconds <= kFreshnessSecondsMax)
    return absl::OkStatus();
  return MakeError(
      ErrorReason::kInvalidArgument,
      absl::StrCat("DataFreshnessInSeconds is ", seconds, "; it must be ",
                   least, " to ", kFreshnessSecondsMax, "."));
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
  const v1::ChannelDestination& destination = settings.destination();
  RETURN_IF_ERROR(CheckKeyTemplate(destination.key_template(), request.name));
  RETURN_IF_ERROR(CheckKeyPrefix(destination.error_prefix()));
  if (places_.buckets.empty()) {
    return refuse(
        "This cluster has no place for objects: name one with `channels` in "
        "the configuration of its nodes.");
  }
  if (!settings.transformer().empty()) {
    const auto program =
        FindTransformer(places_.transformers, settings.transformer());
    if (!program.ok()) {
      return refuse(absl::StrCat("Transformer ", settings.transformer(), ": ",
                                 program.status().message()));
    }
  }
  if (!settings.parquet()) return absl::OkStatus();
  if (!settings.with_metadata() &&
      settings.format() != static_cast<uint32_t>(RecordFormat::kJson)) {
    return refuse(
        "Parquet files are made of records in JSON, or of others with their "
        "metadata.");
  }
  const auto writer = FindParquetWriter(Packing::kNone);
  return writer.ok() ? absl::OkStatus() : refuse(writer.status().message());
}

bool ChannelOperations::IsLimited(StreamId stream) const {
  const StreamPtr found = router_->catalog().Find(stream);
  return found != nullptr && limits_.LimitsStream(found->name);
}

std::string ChannelOperations::ProblemOf(const Channel& channel) const {
  const StreamPtr stream =
      router_->catalog().Find(StreamId(channel.row.stream_id()));
  if (stream == nullptr) return "";
  for (const Shard& shard : stream->shards) {
    std::string problem = positions_.Get(channel, shard.index).problem();
    if (!problem.empty()) return problem;
  }
  return "";
}

void ChannelOperations::Create(const CreateChannelRequest& request,
                               absl::Duration timeout,
                               Done<FoundChannel> done) {
  absl::Status checked = Check(request);
  if (checked.ok()) checked = gate_->Check("have channels");
  if (!checked.ok()) return done(std::move(checked));

  Channel channel{NewOutletId(), request.settings};
  channel.row.set_name(std::string(request.name));
  for (const auto& [key, value] : request.tags)
    (*channel.row.mutable_tags())[key] = value;
  const auto check = [this, seconds = request.settings.freshness_s()](
                         const Stream& stream,
                         const std::vector<Channel>& channels) {
    if (channels.size() >= kChannelsMax) {
      return MakeError(ErrorReason::kLimitExceeded,
                       absl::StrCat("There are ", channels.size(),
                                    " channels, which is the limit."));
    }
    const bool is_limited = limits_.LimitsStream(stream.name);
    if (is_limited && stream.mode != StreamMode::kOnDemand) {
      return MakeError(ErrorReason::kInvalidArgument,
                       absl::StrCat("Stream ", stream.name,
                                    " is provisioned; channels are for "
                                    "on-demand streams."));
    }
    return CheckFreshness(seconds, is_limited);
  };
  Add(std::move(channel), request.stream, /*only_new_records=*/true, check,
      timeout, std::move(done));
}

void ChannelOperations::Update(absl::string_view arn,
                               std::optional<uint32_t> freshness_s,
                               const std::optional<v1::ChannelLogs>& logs,
                               absl::Duration timeout,
                               Done<FoundChannel> done) {
  Change(
      arn,
      [this, freshness_s, logs](v1::ChannelRow* row) {
        if (logs.has_value()) *row->mutable_logs() = *logs;
        if (!freshness_s.has_value()) return absl::OkStatus();
        row->set_freshness_s(*freshness_s);
        return CheckFreshness(*freshness_s,
                              IsLimited(StreamId(row->stream_id())));
      },
      timeout, std::move(done));
}

}  // namespace trireme
