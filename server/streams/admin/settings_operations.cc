#include "server/streams/admin/settings_operations.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "proto/common/text/utf8.h"
#include "server/base/api/shard_limit.h"
#include "server/base/api/tags.h"
#include "server/base/limits/limits.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/base/validation.h"
#include "storage/catalog/shard_metrics.h"
#include "storage/catalog/tag_rows.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

absl::StatusOr<v1::Command> PlanTags(const Stream& stream, const Tags& tags,
                                     const Account& account) {
  RETURN_IF_ERROR(CheckTagTexts(tags));
  Tags all = tags;
  all.insert(stream.tags.begin(), stream.tags.end());
  RETURN_IF_ERROR(CheckTagCount(all.size(), "stream", stream.name, account));
  v1::Command command;
  v1::TagStreamCommand& tag = *command.mutable_tag_stream();
  tag.set_stream_id(stream.id.value());
  tag.set_tags_max(kTagsMax);
  AppendTags(tags, tag.mutable_add());
  return command;
}

ListTagsResponse PageOfTags(const Tags& tags, absl::string_view after,
                            size_t limit) {
  ListTagsResponse page;
  for (auto tag = tags.upper_bound(std::string(after)); tag != tags.end();
       ++tag) {
    page.has_more_tags = page.tags.size() == limit;
    if (page.has_more_tags) break;
    page.tags.insert(*tag);
  }
  return page;
}

absl::StatusOr<ShardMetrics> ParseMetrics(
    const std::vector<absl::string_view>& names) {
  Violations violations;
  violations.CheckLength("shardLevelMetrics",
                         absl::StrCat("[", absl::StrJoin(names, ", "), "]"),
                         names.size(), 1, kShardMetricsOfRequestMax);
  ShardMetrics metrics;
  for (size_t i = 0; i < names.size(); ++i) {
    const std::optional<ShardMetrics> metric = ShardMetrics::Parse(names[i]);
    if (metric.has_value()) {
      metrics = metrics.With(*metric);
      continue;
    }
    violations.AddEnum(absl::StrCat("shardLevelMetrics.", i + 1, ".member"),
                       names[i], ShardMetrics::AllNames());
  }
  RETURN_IF_ERROR(violations.ToStatus());
  return metrics;
}

absl::Status CheckEncryption(const EncryptionRequest& request) {
  Violations violations;
  violations.CheckLength("keyId", request.key_id,
                         Utf8Characters(request.key_id), 1,
                         kKeyIdCharactersMax);
  RETURN_IF_ERROR(violations.ToStatus());
  if (request.is_kms) return absl::OkStatus();
  return MakeError(ErrorReason::kInvalidArgument,
                   "EncryptionType is NONE; it must be KMS, both to start and "
                   "to stop encryption");
}

}  // namespace

Task<absl::Status> SettingsOperations::UpdateMaxRecordSize(
    UpdateMaxRecordSizeRequest request, RequestContext context) {
  Violations violations;
  violations.CheckRange("maxRecordSizeInKiB", request.max_record_size_in_kib,
                        kStreamRecordKibMaxLow, kStreamRecordKibMaxHigh);
  CO_RETURN_IF_ERROR(violations.ToStatus());
  const auto kib = static_cast<uint64_t>(request.max_record_size_in_kib);
  const auto plan = [&](const Stream& stream) {
    v1::Command command;
    v1::UpdateStreamSettingsCommand& update =
        *command.mutable_update_stream_settings();
    update.set_stream_id(stream.id.value());
    update.set_record_bytes_max(kib * 1024);
    return command;
  };
  co_return co_await parts_.changes->Apply(request.stream, plan, context);
}

Task<absl::StatusOr<DescribeLimitsResponse>> SettingsOperations::DescribeLimits(
    RequestContext context) {
  CO_RETURN_IF_ERROR(
      co_await parts_.meter->Enter(Operation::kDescribeLimits, context));
  CO_RETURN_IF_ERROR(co_await parts_.router->Refresh(context));
  const Catalog& catalog = parts_.router->catalog();
  DescribeLimitsResponse response;
  response.shard_limit = ShardsMax(catalog);
  response.open_shard_count = catalog.open_shard_count();
  response.on_demand_stream_count = catalog.on_demand_stream_count();
  response.on_demand_stream_count_limit = kOnDemandStreamsMax;
  co_return response;
}

Task<absl::Status> SettingsOperations::AddTags(AddTagsRequest request,
                                               RequestContext context) {
  CO_RETURN_IF_ERROR(co_await parts_.meter->Enter(Operation::kAddTagsToStream,
                                                  request.stream, context));
  Violations violations;
  CheckTags(request.tags, &violations);
  CO_RETURN_IF_ERROR(violations.ToStatus());
  const auto plan = [&](const Stream& stream) {
    return PlanTags(stream, request.tags, parts_.router->account());
  };
  co_return co_await parts_.changes->Apply(request.stream, plan, context);
}

Task<absl::Status> SettingsOperations::RemoveTags(RemoveTagsRequest request,
                                                  RequestContext context) {
  CO_RETURN_IF_ERROR(co_await parts_.meter->Enter(
      Operation::kRemoveTagsFromStream, request.stream, context));
  Violations violations;
  CheckTagKeys(request.keys, &violations);
  CO_RETURN_IF_ERROR(violations.ToStatus());
  const auto plan = [&](const Stream& stream) -> absl::StatusOr<v1::Command> {
    RETURN_IF_ERROR(CheckTagKeyTexts(request.keys));
    v1::Command command;
    v1::TagStreamCommand& tag = *command.mutable_tag_stream();
    tag.set_stream_id(stream.id.value());
    for (const std::string& key : request.keys) tag.add_remove_keys(key);
    return command;
  };
  co_return co_await parts_.changes->Apply(request.stream, plan, context);
}

Task<absl::StatusOr<ListTagsResponse>> SettingsOperations::ListTags(
    ListTagsRequest request, RequestContext context) {
  CO_RETURN_IF_ERROR(co_await parts_.meter->Enter(Operation::kListTagsForStream,
                                                  request.stream, context));
  Violations violations;
  if (request.limit != 0) {
    violations.CheckRange("limit", request.limit, 1,
                          static_cast<int64_t>(kTagsMax));
  }
  violations.CheckLength(
      "exclusiveStartTagKey", request.exclusive_start_tag_key,
      Utf8Characters(request.exclusive_start_tag_key), 0, kTagKeyCharactersMax);
  CO_RETURN_IF_ERROR(violations.ToStatus());
  CO_ASSIGN_OR_RETURN(const StreamRef ref,
                      ResolveStream(request.stream, parts_.router->account()));
  CO_ASSIGN_OR_RETURN(const StreamPtr stream,
                      co_await parts_.router->FindFresh(ref, context));
  const size_t limit =
      request.limit == 0 ? kTagsMax : static_cast<size_t>(request.limit);
  co_return PageOfTags(stream->tags, request.exclusive_start_tag_key, limit);
}

Task<absl::StatusOr<MonitoringResponse>>
SettingsOperations::ChangeEnhancedMonitoring(MonitoringRequest request,
                                             RequestContext context) {
  const Operation operation = request.enable
                                  ? Operation::kEnableEnhancedMonitoring
                                  : Operation::kDisableEnhancedMonitoring;
  CO_RETURN_IF_ERROR(
      co_await parts_.meter->Enter(operation, request.stream, context));
  CO_ASSIGN_OR_RETURN(const ShardMetrics metrics,
                      ParseMetrics(request.shard_level_metrics));
  const auto plan = [&](const Stream& stream) {
    v1::Command command;
    v1::ChangeMonitoringCommand& change = *command.mutable_change_monitoring();
    change.set_stream_id(stream.id.value());
    if (request.enable) {
      change.set_enable(metrics.bits());
    } else {
      change.set_disable(metrics.bits());
    }
    return command;
  };
  CO_ASSIGN_OR_RETURN(
      ChangedStream changed,
      co_await parts_.changes->Change(request.stream, plan, context));
  v1::ChangeMonitoringReply reply;
  if (!reply.ParseFromString(changed.reply)) {
    co_return absl::DataLossError(
        "malformed reply to a change of stream settings");
  }
  co_return MonitoringResponse{std::move(changed.before),
                               ShardMetrics::FromBits(reply.before()),
                               ShardMetrics::FromBits(reply.after())};
}

Task<absl::Status> SettingsOperations::StartStreamEncryption(
    EncryptionRequest request, RequestContext context) {
  CO_RETURN_IF_ERROR(CheckEncryption(request));
  CO_ASSIGN_OR_RETURN(const StreamRef ref,
                      ResolveStream(request.stream, parts_.router->account()));
  CO_ASSIGN_OR_RETURN(const StreamPtr stream,
                      co_await parts_.router->FindFresh(ref, context));
  CO_RETURN_IF_ERROR(parts_.keys->CheckCanEncrypt());
  // First the key: no record of a stream that says so goes without.
  CO_RETURN_IF_ERROR(co_await parts_.keys->Ensure(stream->id, context));
  co_return co_await SetKey(request.stream, request.key_id, request.compresses,
                            context);
}

Task<absl::Status> SettingsOperations::StopStreamEncryption(
    EncryptionRequest request, RequestContext context) {
  CO_RETURN_IF_ERROR(CheckEncryption(request));
  // Terraform stops the encryption of every stream whose resource omits it.
  if (parts_.encrypts_new_streams) {
    co_return MakeError(
        ErrorReason::kInvalidArgument,
        "cannot stop the encryption, because the node has "
        "`encrypt_new_streams: true`; remove that setting first, or declare "
        "the encryption in the tool that manages the stream, such as "
        "Terraform");
  }
  co_return co_await SetKey(request.stream, "", std::nullopt, context);
}

Task<absl::Status> SettingsOperations::SetKey(StreamAddress stream,
                                              absl::string_view key_id,
                                              std::optional<bool> compresses,
                                              RequestContext context) {
  const auto plan = [&](const Stream& found) {
    v1::Command command;
    v1::ChangeEncryptionCommand& change = *command.mutable_change_encryption();
    change.set_stream_id(found.id.value());
    change.set_key_id(std::string(key_id));
    if (compresses.has_value()) {
      change.set_compresses(*compresses);
    } else if (!found.compresses_encrypted.has_value()) {
      // A stream that an earlier release has encrypted stays uncompressed.
      change.set_compresses(!key_id.empty() && !IsEncrypted(found) &&
                            parts_.keys->compresses_by_default());
    }
    change.set_times_a_day_max(parts_.rates->DailyMax(
        found, key_id.empty() ? DailyChange::kEncryptionStop
                              : DailyChange::kEncryptionStart));
    return command;
  };
  co_return co_await parts_.changes->Apply(stream, plan, context);
}

}  // namespace trireme
