#include "server/streams/admin/stream_operations.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "server/base/api/page_size.h"
#include "server/base/api/replica_tasks.h"
#include "server/base/api/shard_limit.h"
#include "server/base/api/tags.h"
#include "server/base/limits/limits.h"
#include "server/streams/admin/capacity_operations.h"
#include "server/streams/tables/data_key_operations.h"
#include "storage/base/errors.h"
#include "storage/base/shard_id.h"
#include "storage/base/status_macros.h"
#include "storage/base/validation.h"
#include "storage/catalog/tag_rows.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

// The first shard a page may show, after the one that `member` names.
absl::StatusOr<uint32_t> FirstIndexAfter(absl::string_view member,
                                         absl::string_view shard_id) {
  if (shard_id.empty()) return 0;
  RETURN_IF_ERROR(CheckResourceName(member, shard_id));
  const absl::StatusOr<ShardIndex> shard = ParseShardId(shard_id);
  if (!shard.ok()) {
    return MakeError(ErrorReason::kInvalidArgument,
                     absl::StrCat(member, " '", shard_id,
                                  "' is not a valid shard ID; use the form ",
                                  ShardIdToString(ShardIndex(0))));
  }
  return shard->value() + 1;
}

// Up to `limit` unexpired shards of the window with index >= `first`; true:
// there are more.
bool PageOfShards(const Stream& stream, uint32_t first,
                  const ShardWindow& window, size_t limit,
                  const ExpiryTime& now, std::vector<const Shard*>* shards) {
  for (const Shard& shard : stream.shards) {
    if (shard.index.value() < first || !window.Has(shard) ||
        stream.IsExpired(shard, now)) {
      continue;
    }
    if (shards->size() == limit) return true;
    shards->push_back(&shard);
  }
  return false;
}

int RecordKibOf(const CreateStreamRequest& request) {
  return request.max_record_size_in_kib == 0 ? kStreamRecordKibMaxLow
                                             : request.max_record_size_in_kib;
}

}  // namespace

Task<absl::Status> StreamOperations::CreateStream(CreateStreamRequest request,
                                                  RequestContext context) {
  CO_RETURN_IF_ERROR(
      co_await parts_.meter->Enter(Operation::kCreateStream, context));
  CO_RETURN_IF_ERROR(CheckCreation(request));
  v1::Command command = PlanCreation(request);
  const v1::CreateStreamCommand& create = command.create_stream();
  CO_RETURN_IF_ERROR(co_await parts_.router->Refresh(context));
  CO_RETURN_IF_ERROR(CheckRoomFor(create.name(), create.shard_count()));
  if (request.warm_mibps.has_value() && request.mode == StreamMode::kOnDemand) {
    CO_RETURN_IF_ERROR(
        CheckCommitment(parts_.router->catalog(), parts_.clock->WallNow()));
  }
  CO_RETURN_IF_ERROR(co_await parts_.upgrade->FinishIfPossible(context));
  if (!create.key_id().empty()) {
    CO_RETURN_IF_ERROR(parts_.gate->Check("create an encrypted stream",
                                          kEncryptedCreationFormatLevel));
    CO_RETURN_IF_ERROR(parts_.keys->CheckCanEncrypt());
  }
  const ProposalOutcome outcome = co_await ProposeCommand(
      parts_.replicas, kMetaGroup, std::move(command), context);
  co_return outcome.status;
}

absl::Status StreamOperations::CheckCreation(
    const CreateStreamRequest& request) const {
  Violations violations;
  violations.CheckResourceName("streamName", request.stream_name);
  if (request.shard_count < 1 && request.mode != StreamMode::kOnDemand) {
    violations.CheckRange(
        "shardCount", request.shard_count, 1,
        static_cast<int64_t>(ShardsMax(parts_.router->catalog())));
  }
  violations.CheckRange("maxRecordSizeInKiB", RecordKibOf(request),
                        kStreamRecordKibMaxLow, kStreamRecordKibMaxHigh);
  if (!request.tags.empty()) CheckTags(request.tags, &violations);
  CheckWarmThroughput(request.warm_mibps, &violations);
  RETURN_IF_ERROR(violations.ToStatus());
  RETURN_IF_ERROR(CheckTagTexts(request.tags));
  return CheckTagCount(request.tags.size(), "stream", request.stream_name,
                       parts_.router->account());
}

v1::Command StreamOperations::PlanCreation(
    const CreateStreamRequest& request) const {
  const uint32_t shard_count = request.mode == StreamMode::kOnDemand
                                   ? kOnDemandShardsAtFirst
                                   : static_cast<uint32_t>(request.shard_count);
  v1::Command command;
  v1::CreateStreamCommand& create = *command.mutable_create_stream();
  create.set_name(std::string(request.stream_name));
  create.set_shard_count(shard_count);
  create.set_retention_hours(kRetentionHoursDefault);
  create.set_record_bytes_max(static_cast<uint64_t>(RecordKibOf(request)) *
                              1024);
  create.set_streams_creating_max(kStreamsCreatingMax);
  create.set_shards_open_max(ShardsMax(parts_.router->catalog()));
  AppendTags(request.tags, create.mutable_tags());
  create.set_mode(static_cast<uint32_t>(request.mode));
  create.set_distribution(static_cast<uint32_t>(request.distribution));
  if (request.warm_mibps.has_value()) {
    create.set_warm_mibps(static_cast<uint32_t>(*request.warm_mibps));
  }
  create.set_on_demand_streams_max(kOnDemandStreamsMax);
  create.set_shards_together(parts_.shards_together);
  // The first put waits for the stream's data key.
  if (request.encrypts || parts_.encrypts_new_streams) {
    create.set_key_id(std::string(kDefaultKmsKeyId));
    create.set_compresses(parts_.keys->compresses_by_default());
  }
  return command;
}

// The limits of the cluster, in the service's words. Creations at the same time
// meet them where they are applied (storage/catalog/catalog_commands.cc).
absl::Status StreamOperations::CheckRoomFor(const std::string& name,
                                            uint32_t shard_count) {
  const Account& account = parts_.router->account();
  const Catalog& catalog = parts_.router->catalog();
  if (catalog.Find(name) != nullptr) {
    return MakeError(ErrorReason::kResourceInUse,
                     absl::StrCat("Stream ", name, " under account ",
                                  account.id, " already exists."));
  }
  const auto streams = catalog.List("", catalog.stream_count());
  const auto creating = std::count_if(
      streams.begin(), streams.end(), [](const StreamPtr& stream) {
        return stream->status == StreamStatus::kCreating;
      });
  if (creating >= kStreamsCreatingMax) {
    return MakeError(
        ErrorReason::kLimitExceeded,
        absl::StrCat("cannot create stream '", name, "': ", creating,
                     " streams are already being created, and the limit is ",
                     kStreamsCreatingMax,
                     "; retry when one of them is ACTIVE"));
  }
  return CheckShardLimit(catalog, shard_count, account);
}

Task<absl::Status> StreamOperations::DeleteStream(DeleteStreamRequest request,
                                                  RequestContext context) {
  CO_RETURN_IF_ERROR(co_await parts_.meter->Enter(Operation::kDeleteStream,
                                                  request.stream, context));
  CO_RETURN_IF_ERROR(
      co_await parts_.outlets->CheckIsUnread(request.stream, context));
  CO_ASSIGN_OR_RETURN(const StreamRef ref,
                      ResolveStream(request.stream, parts_.router->account()));
  const bool enforce = request.enforce_consumer_deletion;
  if (!ref.id.has_value()) {
    co_return co_await DeleteNamed(std::string(ref.name), StreamId(), enforce,
                                   context);
  }
  CO_ASSIGN_OR_RETURN(const StreamPtr stream,
                      co_await parts_.router->FindFresh(ref, context));
  co_return co_await DeleteNamed(stream->name, stream->id, enforce, context);
}

// Whatever stream has the name then, unless `id` says which one.
Task<absl::Status> StreamOperations::DeleteNamed(std::string name, StreamId id,
                                                 bool enforce_consumer_deletion,
                                                 RequestContext context) {
  v1::Command command;
  v1::DeleteStreamCommand& deletion = *command.mutable_delete_stream();
  deletion.set_name(name);
  deletion.set_stream_id(id.value());
  deletion.set_enforce_consumer_deletion(enforce_consumer_deletion);
  const ProposalOutcome outcome = co_await ProposeCommand(
      parts_.replicas, kMetaGroup, std::move(command), context);
  co_return InOurWords(outcome.status, name);
}

// Why a deletion was refused, in the words that all operations use.
absl::Status StreamOperations::InOurWords(absl::Status refused,
                                          absl::string_view name) const {
  const Account& account = parts_.router->account();
  if (ReasonOf(refused) == ErrorReason::kResourceNotFound) {
    return StreamNotFound(name, account);
  }
  const StreamPtr stream = parts_.router->catalog().Find(name);
  if (ReasonOf(refused) != ErrorReason::kResourceInUse || stream == nullptr) {
    return refused;
  }
  if (stream->status == StreamStatus::kDeleting) {
    return StreamNotActive(name, StreamStatusName(stream->status), account);
  }
  return MakeError(
      ErrorReason::kResourceInUse,
      absl::StrCat(
          "Stream ", name, " under account ", account.id,
          " has registered consumers. Deregister them, or delete it with "
          "EnforceConsumerDeletion."));
}

Task<absl::StatusOr<DescribeStreamResponse>> StreamOperations::DescribeStream(
    DescribeStreamRequest request, RequestContext context) {
  CO_RETURN_IF_ERROR(co_await parts_.meter->Enter(Operation::kDescribeStream,
                                                  request.stream, context));
  CO_ASSIGN_OR_RETURN(const StreamRef ref,
                      ResolveStream(request.stream, parts_.router->account()));
  CO_ASSIGN_OR_RETURN(const size_t page,
                      PageSize("limit", request.limit, kDescribeStreamPage));
  CO_ASSIGN_OR_RETURN(const uint32_t first,
                      FirstIndexAfter("exclusiveStartShardId",
                                      request.exclusive_start_shard_id));
  DescribeStreamResponse response;
  CO_ASSIGN_OR_RETURN(response.stream,
                      co_await parts_.settled->Find(ref, context));
  if (response.stream->status != StreamStatus::kCreating) {
    response.has_more_shards =
        PageOfShards(*response.stream, first, ShardWindow(), page,
                     parts_.clock->ExpiryNow(), &response.shards);
  }
  co_return response;
}

Task<absl::StatusOr<StreamPtr>> StreamOperations::DescribeStreamSummary(
    StreamAddress stream, RequestContext context) {
  CO_RETURN_IF_ERROR(co_await parts_.meter->Enter(
      Operation::kDescribeStreamSummary, stream, context));
  CO_ASSIGN_OR_RETURN(const StreamRef ref,
                      ResolveStream(stream, parts_.router->account()));
  co_return co_await parts_.settled->Find(ref, context);
}

Task<absl::StatusOr<ListStreamsResponse>> StreamOperations::ListStreams(
    ListStreamsRequest request, RequestContext context) {
  CO_RETURN_IF_ERROR(
      co_await parts_.meter->Enter(Operation::kListStreams, context));
  CO_ASSIGN_OR_RETURN(const size_t page,
                      PageSize("limit", request.limit, kListStreamsPage));
  std::string after(request.exclusive_start_stream_name);
  if (!request.next_token.empty()) {
    CO_ASSIGN_OR_RETURN(
        ListPosition position,
        DecodeNextToken(*parts_.signer, ListOperation::kListStreams,
                        request.next_token, parts_.clock->WallNow()));
    after = std::move(position.name);
  } else if (!after.empty()) {
    Violations violations;
    violations.CheckResourceName("exclusiveStartStreamName", after);
    CO_RETURN_IF_ERROR(violations.ToStatus());
  }
  CO_RETURN_IF_ERROR(co_await parts_.router->Refresh(context));
  co_return ListFrom(after, page);
}

absl::StatusOr<ListStreamsResponse> StreamOperations::ListFrom(
    absl::string_view after, size_t limit) {
  ListStreamsResponse response;
  // One more than shown tells whether there are more.
  response.streams = parts_.router->catalog().List(after, limit + 1);
  response.has_more_streams = response.streams.size() > limit;
  if (response.has_more_streams) {
    response.streams.resize(limit);
    ListPosition last;
    last.name = response.streams.back()->name;
    response.next_token =
        EncodeNextToken(*parts_.signer, ListOperation::kListStreams, last,
                        parts_.clock->WallNow());
  }
  return response;
}

Task<absl::StatusOr<ListShardsResponse>> StreamOperations::ListShards(
    ListShardsRequest request, RequestContext context) {
  CO_RETURN_IF_ERROR(co_await parts_.meter->Enter(Operation::kListShards,
                                                  request.stream, context));
  CO_ASSIGN_OR_RETURN(
      const size_t page,
      PageSize("maxResults", request.max_results, kListShardsPage));
  const bool has_name = !request.stream.name.empty() ||
                        !request.stream.arn.empty() ||
                        !request.stream.id.empty();
  if (request.next_token.empty()) {
    if (has_name) co_return co_await ListFirstShards(request, page, context);
    co_return MakeError(ErrorReason::kInvalidArgument,
                        "Either NextToken or StreamName should be provided.");
  }
  if (has_name || !request.exclusive_start_shard_id.empty() ||
      request.filter.type != ShardFilterType::kUnspecified ||
      request.stream_creation_timestamp.has_value()) {
    co_return MakeError(
        ErrorReason::kInvalidArgument,
        "NextToken and StreamName cannot be provided together.");
  }
  CO_ASSIGN_OR_RETURN(
      const ListPosition position,
      DecodeNextToken(*parts_.signer, ListOperation::kListShards,
                      request.next_token, parts_.clock->WallNow()));
  CO_ASSIGN_OR_RETURN(StreamPtr stream, co_await parts_.router->FindFresh(
                                            position.stream, context));
  co_return ListShardsOf(std::move(stream), position.shard.value() + 1,
                         position.window, page);
}

Task<absl::StatusOr<ListShardsResponse>> StreamOperations::ListFirstShards(
    ListShardsRequest request, size_t page, RequestContext context) {
  CO_ASSIGN_OR_RETURN(const StreamRef ref,
                      ResolveStream(request.stream, parts_.router->account()));
  CO_RETURN_IF_ERROR(CheckShardFilter(request.filter));
  CO_ASSIGN_OR_RETURN(const uint32_t first,
                      FirstIndexAfter("exclusiveStartShardId",
                                      request.exclusive_start_shard_id));
  CO_ASSIGN_OR_RETURN(
      const uint32_t first_of_filter,
      FirstIndexAfter("shardFilter.shardId", request.filter.shard_id));
  CO_ASSIGN_OR_RETURN(StreamPtr stream,
                      co_await parts_.router->FindFresh(ref, context));
  const std::optional<absl::Time> created = request.stream_creation_timestamp;
  if (created.has_value() &&
      absl::ToUnixSeconds(*created) != absl::ToUnixSeconds(stream->created)) {
    co_return StreamNotFound(stream->name, parts_.router->account());
  }
  const ShardWindow window =
      WindowOf(request.filter, *stream, parts_.clock->ExpiryNow());
  co_return ListShardsOf(std::move(stream), std::max(first, first_of_filter),
                         window, page);
}

absl::StatusOr<ListShardsResponse> StreamOperations::ListShardsOf(
    StreamPtr stream, uint32_t first, const ShardWindow& window, size_t limit) {
  if (stream->status == StreamStatus::kCreating) {
    return StreamNotActive(stream->name, StreamStatusName(stream->status),
                           parts_.router->account());
  }
  const absl::Time now = parts_.clock->WallNow();
  ListShardsResponse response;
  response.stream = std::move(stream);
  if (PageOfShards(*response.stream, first, window, limit,
                   parts_.clock->ExpiryNow(), &response.shards)) {
    response.next_token = EncodeNextToken(
        *parts_.signer, ListOperation::kListShards,
        {"", response.stream->id, response.shards.back()->index, window}, now);
  }
  return response;
}

}  // namespace trireme
