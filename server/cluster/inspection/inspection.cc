#include "server/cluster/inspection/inspection.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "server/cluster/inspection/accessible_resources.h"
#include "server/cluster/inspection/hot_keys.h"
#include "server/cluster/inspection/record_search.h"
#include "server/cluster/inspection/rejected_records.h"
#include "server/cluster/inspection/stream_metrics.h"
#include "server/schemas/schema_registry.h"
#include "server/streams/reading/shard_extents.h"
#include "storage/base/errors.h"
#include "storage/base/shard_id.h"
#include "storage/base/status_macros.h"
#include "storage/base/validation.h"

namespace trireme {
namespace {

constexpr absl::Duration kScanBudget = absl::Milliseconds(500);
constexpr absl::Duration kObjectStoreBudget = absl::Seconds(5);
constexpr int kInspectedShardsMax = 100;
// One record as it is decompressed, parsed and converted, and the response.
constexpr uint64_t kSearchMemoryBytes = 3 * RecordDecoder::kDecodedBytesMax;
constexpr absl::Duration kSearchMemoryWaitMax = absl::Seconds(8);

MemoryBudget::Request SearchMemory() {
  return {.bytes = kSearchMemoryBytes, .is_urgent = true};
}

}  // namespace

Inspection::Inspection(InspectionParts parts) : parts_(std::move(parts)) {}

Task<absl::Status> Inspection::EnterPool() const {
  const bool has_entered = co_await parts_.pool->TryEnter();
  if (has_entered) co_return absl::OkStatus();
  co_return MakeError(
      ErrorReason::kOverloaded,
      "too many searches are waiting on this node; retry later");
}

absl::Status Inspection::AwaitMemory(MemoryBudget::Share* share) const {
  if (share->Await(Deadline(kSearchMemoryWaitMax))) return absl::OkStatus();
  return MakeError(ErrorReason::kOverloaded,
                   "deliveries are using this node's memory for searches; "
                   "retry later, or raise `memory`");
}

Task<absl::StatusOr<StreamPtr>> Inspection::FindStream(
    const std::string& name, RequestContext context) const {
  CO_ASSIGN_OR_RETURN(const StreamRef ref,
                      ResolveStream({name, ""}, parts_.router->account()));
  co_return co_await parts_.router->FindFresh(ref, context);
}

Task<absl::StatusOr<StreamPtr>> Inspection::FindReadable(
    const std::string& name, RequestContext context) const {
  CO_ASSIGN_OR_RETURN(StreamPtr stream, co_await FindStream(name, context));
  if (stream->status == StreamStatus::kCreating)
    co_return StreamNotFound(stream->name, parts_.router->account());
  CO_RETURN_IF_ERROR(
      co_await parts_.logs->AwaitFresh(LogsOf(*stream), context));
  CO_RETURN_IF_ERROR(co_await EnterPool());
  co_return stream;
}

absl::StatusOr<std::vector<const Shard*>> Inspection::FindShards(
    const Stream& stream,
    const google::protobuf::RepeatedPtrField<std::string>& ids) const {
  Violations violations;
  violations.CheckRange("shardIds.size", ids.size(), 0, kInspectedShardsMax);
  RETURN_IF_ERROR(violations.ToStatus());
  std::vector<const Shard*> shards;
  for (const std::string& id : ids) {
    ASSIGN_OR_RETURN(shards.emplace_back(),
                     FindShard(stream, id, parts_.router->account()));
  }
  return shards;
}

std::function<bool()> Inspection::Deadline(absl::Duration budget) const {
  return [clock = parts_.clock, end = parts_.clock->MonotonicNow() + budget] {
    return clock->MonotonicNow() >= end;
  };
}

Task<absl::StatusOr<v1::ListAccessibleResourcesResponse>>
Inspection::ListAccessibleResources(v1::ListAccessibleResourcesRequest request,
                                    RequestContext context) const {
  CO_RETURN_IF_ERROR(co_await parts_.router->Refresh(context));
  CO_RETURN_IF_ERROR(co_await EnterPool());
  co_return AccessibleResources(&parts_, &context.caller()).List(request);
}

Task<absl::StatusOr<v1::GetStreamMetricsResponse>> Inspection::GetStreamMetrics(
    v1::GetStreamMetricsRequest request, RequestContext context) const {
  CO_ASSIGN_OR_RETURN(const StreamPtr stream,
                      co_await FindStream(request.stream_name(), context));
  CO_ASSIGN_OR_RETURN(const auto shards,
                      FindShards(*stream, request.shard_ids()));
  v1::GetStreamMetricsResponse response;
  if (request.include_history())
    AddStreamHistory(*parts_.history, stream->id, &response);
  if (request.include_load()) {
    AddStreamLoad(parts_.loads, stream, shards, parts_.clock->WallNow(),
                  &response);
  }
  co_return response;
}

Task<absl::StatusOr<v1::GetReaderLagResponse>> Inspection::GetReaderLag(
    v1::GetReaderLagRequest request, RequestContext context) const {
  const std::optional<History::Kind> kind = SeriesKindOf(request.kind());
  if (!kind.has_value() || request.name().empty()) {
    co_return MakeError(ErrorReason::kInvalidArgument,
                        "the request needs the reader's name, and a kind of "
                        "CONSUMER_GROUP, KCL_APPLICATION or "
                        "REGISTERED_CONSUMER");
  }
  CO_ASSIGN_OR_RETURN(const StreamPtr stream,
                      co_await FindStream(request.stream_name(), context));
  const History::Series reader{stream->id, *kind, request.name()};
  if (request.summary_only()) {
    CO_RETURN_IF_ERROR(co_await EnterPool());
    co_return Summarize(reader);
  }
  CO_ASSIGN_OR_RETURN(const auto shards,
                      FindShards(*stream, request.shard_ids()));
  co_return DescribeReaderLag(*parts_.history, reader, shards,
                              request.include_leases());
}

absl::StatusOr<v1::GetReaderLagResponse> Inspection::Summarize(
    const History::Series& reader) const {
  const auto measured = parts_.history->newest();
  const ReaderLag* const last = measured->Find(reader);
  std::optional<ReaderLag> lag;
  if (reader.kind == History::Kind::kGroupBehind) {
    lag = lag_meter_.MeasureGroup(reader);
  } else if (last != nullptr) {
    lag = *last;
  }
  if (!lag.has_value()) {
    return MakeError(
        ErrorReason::kResourceNotFound,
        absl::StrCat("the stream has no consumer group or KCL application '",
                     reader.reader, "'"));
  }
  // Only the periodic measurement counts records.
  if (lag->millis_behind == 0) {
    lag->records_behind = 0;
  } else if (lag->millis_behind > 0 && last != nullptr &&
             last->records_behind > 0U) {
    lag->records_behind = last->records_behind;
    lag->is_lower_bound |= last->is_lower_bound;
  }
  return SummarizeReaderLag(*lag);
}

void Inspection::AddReaderProblems(const Caller& caller,
                                   v1::ProblemList* problems) const {
  AccessibleResources(&parts_, &caller).AddProblems(problems);
}

Task<absl::StatusOr<v1::GetChannelLagResponse>> Inspection::GetChannelLag(
    FoundChannel channel, RequestContext context) const {
  v1::GetChannelLagResponse response;
  if (channel.outlet.status() == OutletStatus::kCreating ||
      channel.stream_name.empty())
    co_return response;
  CO_ASSIGN_OR_RETURN(const StreamPtr stream,
                      co_await FindReadable(channel.stream_name, context));
  const ReaderLag lag = lag_meter_.MeasureChannel(channel.outlet, stream);
  response.set_millis_behind(0);
  for (const ShardLag& shard : lag.shards) {
    if (!shard.millis_behind.has_value())
      co_return NotHereYet(*stream, *stream->FindShard(shard.shard));
    if (*shard.millis_behind <= response.millis_behind()) continue;
    response.set_millis_behind(*shard.millis_behind);
    response.set_shard_id(ShardIdToString(shard.shard));
  }
  co_return response;
}

Task<absl::StatusOr<v1::SearchRecordsResponse>> Inspection::SearchRecords(
    v1::SearchRecordsRequest request,
    RecordDecoder::MayReadSchema may_read_schema,
    RequestContext context) const {
  CO_RETURN_IF_ERROR(CheckSearch(request));
  const absl::Time now = parts_.clock->WallNow();
  CO_ASSIGN_OR_RETURN(const StreamPtr stream,
                      co_await FindReadable(request.stream_name(), context));
  MemoryBudget::Share share(parts_.memory, SearchMemory());
  CO_RETURN_IF_ERROR(AwaitMemory(&share));
  RecordDecoder decoder(SchemaRegistry(parts_.tables).Known(),
                        std::move(may_read_schema));
  RecordSearch search(
      {parts_.reader, parts_.signer, &decoder, parts_.router->account()},
      stream.get(), &request);
  co_return search.Run(now, Deadline(kScanBudget));
}

Task<absl::StatusOr<v1::SampleHotKeysResponse>> Inspection::SampleHotKeys(
    v1::SampleHotKeysRequest request, RequestContext context) const {
  CO_ASSIGN_OR_RETURN(const StreamPtr stream,
                      co_await FindReadable(request.stream_name(), context));
  MemoryBudget::Share share(parts_.memory, SearchMemory());
  CO_RETURN_IF_ERROR(AwaitMemory(&share));
  CO_ASSIGN_OR_RETURN(const auto shards,
                      FindShards(*stream, request.shard_ids()));
  co_return CountHotKeys(*parts_.reader, *stream, shards,
                         parts_.clock->WallNow(), Deadline(kScanBudget));
}

Task<absl::StatusOr<v1::ReadRejectedRecordsResponse>>
Inspection::ReadRejectedRecords(v1::ReadRejectedRecordsRequest request,
                                Channel channel, RequestContext context) const {
  // The waits for a thread and for memory do not count against it.
  const absl::Duration budget =
      std::min(context.TimeLeft(), kObjectStoreBudget);
  CO_RETURN_IF_ERROR(co_await EnterPool());
  MemoryBudget::Share share(parts_.memory, SearchMemory());
  CO_RETURN_IF_ERROR(AwaitMemory(&share));
  std::string failure;
  DeliveryTools tools;
  tools.places = parts_.places;
  tools.stops = Deadline(budget);
  tools.report = [&failure](absl::string_view why) {
    failure = std::string(why);
  };
  auto page = ReadErrorObjects(channel, tools, request);
  if (page.ok() || failure.empty()) co_return page;
  co_return absl::UnavailableError(
      absl::StrCat(page.status().message(), "; the last error was: ", failure));
}

}  // namespace trireme
