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

void SettingsOperations::UpdateMaxRecordSize(
    const UpdateMaxRecordSizeRequest& request, absl::Duration timeout,
    StatusDone done) {
  Violations violations;
  violations.CheckRange("maxRecordSizeInKiB", request.max_record_size_in_kib,
                        kStreamRecordKibMaxLow, kStreamRecordKibMaxHigh);
  if (!violations.empty()) return done(violations.ToStatus());
  const auto kib = static_cast<uint64_t>(request.max_record_size_in_kib);
  changes_->Apply(
      request.stream, timeout,
      [kib](const Stream& stream) {
        v1::Command command;
        v1::UpdateStreamSettingsCommand& update =
            *command.mutable_update_stream_settings();
        update.set_stream_id(stream.id.value());
        update.set_record_bytes_max(kib * 1024);
        return command;
      },
      std::move(done));
}

void SettingsOperations::DescribeLimits(absl::Duration timeout,
                                        Done<DescribeLimitsResponse> done) {
  meter_->Run(Operation::kDescribeLimits, "", timeout, std::move(done),
              [this](absl::Duration left, auto reply) {
                DescribeLimitsNow(left, std::move(reply));
              });
}

void SettingsOperations::DescribeLimitsNow(absl::Duration timeout,
                                           Done<DescribeLimitsResponse> done) {
  router_->Refresh(
      timeout, [this, done = std::move(done)](absl::Status status) mutable {
        if (!status.ok()) return done(std::move(status));
        DescribeLimitsResponse response;
        response.shard_limit = ShardsMax(router_->catalog());
        response.open_shard_count = router_->catalog().open_shard_count();
        response.on_demand_stream_count =
            router_->catalog().on_demand_stream_count();
        response.on_demand_stream_count_limit = kOnDemandStreamsMax;
        done(response);
      });
}

void SettingsOperations::AddTags(const AddTagsRequest& request,
                                 absl::Duration timeout, StatusDone done) {
  meter_->Run(Operation::kAddTagsToStream, meter_->NameOf(request.stream), this,
              &SettingsOperations::AddTagsNow, request, timeout,
              std::move(done));
}

void SettingsOperations::AddTagsNow(const AddTagsRequest& request,
                                    absl::Duration timeout, StatusDone done) {
  Violations violations;
  CheckTags(request.tags, &violations);
  if (!violations.empty()) return done(violations.ToStatus());
  changes_->Apply(
      request.stream, timeout,
      [this, tags = request.tags](const Stream& stream) {
        return PlanTags(stream, tags, router_->account());
      },
      std::move(done));
}

void SettingsOperations::RemoveTags(const RemoveTagsRequest& request,
                                    absl::Duration timeout, StatusDone done) {
  meter_->Run(Operation::kRemoveTagsFromStream, meter_->NameOf(request.stream),
              this, &SettingsOperations::RemoveTagsNow, request, timeout,
              std::move(done));
}

void SettingsOperations::RemoveTagsNow(const RemoveTagsRequest& request,
                                       absl::Duration timeout,
                                       StatusDone done) {
  Violations violations;
  CheckTagKeys(request.keys, &violations);
  if (!violations.empty()) return done(violations.ToStatus());
  changes_->Apply(
      request.stream, timeout,
      [keys =
           request.keys](const Stream& stream) -> absl::StatusOr<v1::Command> {
        RETURN_IF_ERROR(CheckTagKeyTexts(keys));
        v1::Command command;
        v1::TagStreamCommand& tag = *command.mutable_tag_stream();
        tag.set_stream_id(stream.id.value());
        for (const std::string& key : keys) tag.add_remove_keys(key);
        return command;
      },
      std::move(done));
}

void SettingsOperations::ListTags(const ListTagsRequest& request,
                                  absl::Duration timeout,
                                  Done<ListTagsResponse> done) {
  meter_->Run(Operation::kListTagsForStream, meter_->NameOf(request.stream),
              this, &SettingsOperations::ListTagsNow, request, timeout,
              std::move(done));
}

void SettingsOperations::ListTagsNow(const ListTagsRequest& request,
                                     absl::Duration timeout,
                                     Done<ListTagsResponse> done) {
  Violations violations;
  if (request.limit != 0) {
    violations.CheckRange("limit", request.limit, 1,
                          static_cast<int64_t>(kTagsMax));
  }
  violations.CheckLength(
      "exclusiveStartTagKey", request.exclusive_start_tag_key,
      Utf8Characters(request.exclusive_start_tag_key), 0, kTagKeyCharactersMax);
  if (!violations.empty()) return done(violations.ToStatus());
  const absl::StatusOr<StreamRef> ref =
      ResolveStream(request.stream, router_->account());
  if (!ref.ok()) return done(ref.status());
  const size_t limit =
      request.limit == 0 ? kTagsMax : static_cast<size_t>(request.limit);
  router_->FindFresh(
      *ref, timeout,
      [after = std::string(request.exclusive_start_tag_key), limit,
       done = std::move(done)](absl::StatusOr<StreamPtr> stream) mutable {
        if (!stream.ok()) return done(stream.status());
        done(PageOfTags((*stream)->tags, after, limit));
      });
}

void SettingsOperations::ChangeEnhancedMonitoring(
    const MonitoringRequest& request, absl::Duration timeout,
    Done<MonitoringResponse> done) {
  meter_->Run(request.enable ? Operation::kEnableEnhancedMonitoring
                             : Operation::kDisableEnhancedMonitoring,
              meter_->NameOf(request.stream), this,
              &SettingsOperations::ChangeEnhancedMonitoringNow, request,
              timeout, std::move(done));
}

void SettingsOperations::ChangeEnhancedMonitoringNow(
    const MonitoringRequest& request, absl::Duration timeout,
    Done<MonitoringResponse> done) {
  const absl::StatusOr<ShardMetrics> metrics =
      ParseMetrics(request.shard_level_metrics);
  if (!metrics.ok()) return done(metrics.status());
  changes_->Change(
      request.stream, timeout,
      [metrics = *metrics, enable = request.enable](const Stream& stream) {
        v1::Command command;
        v1::ChangeMonitoringCommand& change =
            *command.mutable_change_monitoring();
        change.set_stream_id(stream.id.value());
        if (enable) {
          change.set_enable(metrics.bits());
        } else {
          change.set_disable(metrics.bits());
        }
        return command;
      },
      [done = std::move(done)](absl::StatusOr<ChangedStream> changed) mutable {
        if (!changed.ok()) return done(changed.status());
        v1::ChangeMonitoringReply reply;
        if (!reply.ParseFromString(changed->reply)) {
          return done(absl::DataLossError(
              "malformed reply to a change of stream settings"));
        }
        done(MonitoringResponse{std::move(changed->before),
                                ShardMetrics::FromBits(reply.before()),
                                ShardMetrics::FromBits(reply.after())});
      });
}

void SettingsOperations::StartStreamEncryption(const EncryptionRequest& request,
                                               absl::Duration timeout,
                                               StatusDone done) {
  absl::Status checked = CheckEncryption(request);
  if (!checked.ok()) return done(std::move(checked));
  const absl::StatusOr<StreamRef> ref =
      ResolveStream(request.stream, router_->account());
  if (!ref.ok()) return done(ref.status());
  const absl::Duration deadline = clock_->MonotonicNow() + timeout;
  // First the key: no record of a stream that says so goes without.
  router_->FindFresh(
      *ref, timeout,
      [this, address = request.stream, key_id = std::string(request.key_id),
       compresses = request.compresses, deadline,
       done = std::move(done)](absl::StatusOr<StreamPtr> found) mutable {
        if (!found.ok()) return done(found.status());
        if (absl::Status may = keys_->CheckCanEncrypt(); !may.ok())
          return done(std::move(may));
        keys_->Ensure((*found)->id, deadline - clock_->MonotonicNow(),
                      [this, address, key_id, compresses, deadline,
                       done = std::move(done)](absl::Status made) mutable {
                        if (!made.ok()) return done(std::move(made));
                        SetKey(address, key_id, compresses,
                               deadline - clock_->MonotonicNow(),
                               std::move(done));
                      });
      });
}

void SettingsOperations::StopStreamEncryption(const EncryptionRequest& request,
                                              absl::Duration timeout,
                                              StatusDone done) {
  absl::Status checked = CheckEncryption(request);
  if (!checked.ok()) return done(std::move(checked));
  // Terraform stops the encryption of every stream whose resource omits it.
  if (encrypts_new_streams_) {
    return done(MakeError(
        ErrorReason::kInvalidArgument,
        "cannot stop the encryption, because the node has "
        "`encrypt_new_streams: true`; remove that setting first, or declare "
        "the encryption in the tool that manages the stream, such as "
        "Terraform"));
  }
  SetKey(request.stream, "", std::nullopt, timeout, std::move(done));
}

void SettingsOperations::SetKey(const StreamAddress& stream,
                                absl::string_view key_id,
                                std::optional<bool> compresses,
                                absl::Duration timeout, StatusDone done) {
  changes_->Apply(
      stream, timeout,
      [this, key_id = std::string(key_id), compresses](const Stream& found) {
        v1::Command command;
        v1::ChangeEncryptionCommand& change =
            *command.mutable_change_encryption();
        change.set_stream_id(found.id.value());
        change.set_key_id(key_id);
        if (compresses.has_value()) {
          change.set_compresses(*compresses);
        } else if (!found.compresses_encrypted.has_value()) {
          // A stream that an earlier release has encrypted stays uncompressed.
          change.set_compresses(!key_id.empty() && !IsEncrypted(found) &&
                                keys_->compresses_by_default());
        }
        change.set_times_a_day_max(rates_->DailyMax(
            found, key_id.empty() ? DailyChange::kEncryptionStop
                                  : DailyChange::kEncryptionStart));
        return command;
      },
      std::move(done));
}

}  // namespace trireme
