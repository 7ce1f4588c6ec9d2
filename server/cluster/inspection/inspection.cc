#include "server/cluster/inspection/inspection.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "server/base/limits/memory_budget.h"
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

}  // namespace

Inspection::Inspection(InspectionParts parts) : parts_(std::move(parts)) {}

template <typename Response, typename Work>
void Inspection::Schedule(Work work, Done<Response> done) const {
  auto reply = std::make_shared<Done<Response>>(std::move(done));
  WorkPool::Job job = [work = std::move(work), reply] { (*reply)(work()); };
  if (parts_.pool->TrySchedule(job)) return;
  (*reply)(
      MakeError(ErrorReason::kOverloaded,
                "too many searches are waiting on this node; retry later"));
}

template <typename Work>
auto Inspection::InBudget(Work work) const {
  return [this, work = std::move(work)](const auto&... stream)
             -> std::invoke_result_t<const Work&, decltype(stream)...> {
    MemoryBudget::Share share(parts_.memory,
                              {.bytes = kSearchMemoryBytes, .is_urgent = true});
    if (share.Await(Deadline(kSearchMemoryWaitMax))) return work(stream...);
    return MakeError(ErrorReason::kOverloaded,
                     "deliveries are using this node's memory for searches; "
                     "retry later, or raise `memory`");
  };
}

template <typename Response, typename Work>
void Inspection::WithStream(const std::string& name, absl::Duration timeout,
                            Work work, Done<Response> done) const {
  FindStream(name, timeout,
             [work = std::move(work), done = std::move(done)](
                 const absl::StatusOr<StreamPtr>& stream) mutable {
               if (!stream.ok()) return done(stream.status());
               done(work(*stream));
             });
}

template <typename Response, typename Work>
void Inspection::WithRecords(const std::string& name, absl::Duration timeout,
                             Work work, Done<Response> done) const {
  FindStream(
      name, timeout,
      [this, timeout, work = std::move(work),
       done = std::move(done)](const absl::StatusOr<StreamPtr>& found) mutable {
        if (!found.ok()) return done(found.status());
        const StreamPtr& stream = *found;
        if (stream->status == StreamStatus::kCreating)
          return done(StreamNotFound(stream->name, parts_.router->account()));
        parts_.logs->AwaitFresh(
            LogsOf(*stream), timeout,
            [this, stream, work = std::move(work),
             done = std::move(done)](const absl::Status& fresh) mutable {
              if (!fresh.ok()) return done(fresh);
              Schedule<Response>(
                  [stream, work = std::move(work)] { return work(*stream); },
                  std::move(done));
            });
      });
}

void Inspection::FindStream(const std::string& name, absl::Duration timeout,
                            FoundStream found) const {
  const absl::StatusOr<StreamRef> ref =
      ResolveStream({name, ""}, parts_.router->account());
  if (!ref.ok()) return found(ref.status());
  parts_.router->FindFresh(*ref, timeout, std::move(found));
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

void Inspection::ListAccessibleResources(
    const v1::ListAccessibleResourcesRequest& request, const Caller& caller,
    absl::Duration timeout,
    Done<v1::ListAccessibleResourcesResponse> done) const {
  parts_.router->Refresh(
      timeout, [this, &request, caller,
                done = std::move(done)](const absl::Status& fresh) mutable {
        if (!fresh.ok()) return done(fresh);
        Schedule<v1::ListAccessibleResourcesResponse>(
            [this, &request, caller] {
              return AccessibleResources(&parts_, &caller).List(request);
            },
            std::move(done));
      });
}

void Inspection::GetStreamMetrics(
    const v1::GetStreamMetricsRequest& request, absl::Duration timeout,
    Done<v1::GetStreamMetricsResponse> done) const {
  const auto describe = [this, &request](const StreamPtr& stream)
      -> absl::StatusOr<v1::GetStreamMetricsResponse> {
    ASSIGN_OR_RETURN(const auto shards,
                     FindShards(*stream, request.shard_ids()));
    v1::GetStreamMetricsResponse response;
    if (request.include_history())
      AddStreamHistory(*parts_.history, stream->id, &response);
    if (request.include_load()) {
      AddStreamLoad(parts_.loads, stream, shards, parts_.clock->WallNow(),
                    &response);
    }
    return response;
  };
  WithStream(request.stream_name(), timeout, describe, std::move(done));
}

void Inspection::GetReaderLag(const v1::GetReaderLagRequest& request,
                              absl::Duration timeout,
                              Done<v1::GetReaderLagResponse> done) const {
  const std::optional<History::Kind> kind = SeriesKindOf(request.kind());
  if (!kind.has_value() || request.name().empty()) {
    return done(MakeError(ErrorReason::kInvalidArgument,
                          "the request needs the reader's name, and a kind of "
                          "CONSUMER_GROUP, KCL_APPLICATION or "
                          "REGISTERED_CONSUMER"));
  }
  if (request.summary_only()) {
    return FindStream(
        request.stream_name(), timeout,
        [this, &request, kind = *kind, done = std::move(done)](
            const absl::StatusOr<StreamPtr>& stream) mutable {
          if (!stream.ok()) return done(stream.status());
          const History::Series reader{(*stream)->id, kind, request.name()};
          Schedule<v1::GetReaderLagResponse>(
              [this, reader] { return Summarize(reader); }, std::move(done));
        });
  }
  const auto describe =
      [this, &request, kind = *kind](
          const StreamPtr& stream) -> absl::StatusOr<v1::GetReaderLagResponse> {
    ASSIGN_OR_RETURN(const auto shards,
                     FindShards(*stream, request.shard_ids()));
    return DescribeReaderLag(*parts_.history,
                             {stream->id, kind, request.name()}, shards,
                             request.include_leases());
  };
  WithStream(request.stream_name(), timeout, describe, std::move(done));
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

void Inspection::GetChannelLag(FoundChannel channel, absl::Duration timeout,
                               Done<v1::GetChannelLagResponse> done) const {
  if (channel.outlet.status() == OutletStatus::kCreating ||
      channel.stream_name.empty())
    return done(v1::GetChannelLagResponse());
  const auto measure =
      [this, outlet = std::move(channel.outlet)](
          const Stream& stream) -> absl::StatusOr<v1::GetChannelLagResponse> {
    const ReaderLag lag = lag_meter_.MeasureChannel(
        outlet, std::make_shared<const Stream>(stream));
    v1::GetChannelLagResponse response;
    response.set_millis_behind(0);
    for (const ShardLag& shard : lag.shards) {
      if (!shard.millis_behind.has_value())
        return NotHereYet(stream, *stream.FindShard(shard.shard));
      if (*shard.millis_behind <= response.millis_behind()) continue;
      response.set_millis_behind(*shard.millis_behind);
      response.set_shard_id(ShardIdToString(shard.shard));
    }
    return response;
  };
  WithRecords(channel.stream_name, timeout, measure, std::move(done));
}

void Inspection::SearchRecords(const v1::SearchRecordsRequest& request,
                               RecordDecoder::MayReadSchema may_read_schema,
                               absl::Duration timeout,
                               Done<v1::SearchRecordsResponse> done) const {
  absl::Status checked = CheckSearch(request);
  if (!checked.ok()) return done(std::move(checked));
  const auto search = [this, &request, may_read = std::move(may_read_schema),
                       now = parts_.clock->WallNow()](const Stream& stream) {
    RecordDecoder decoder(SchemaRegistry(parts_.tables).Known(), may_read);
    return RecordSearch({parts_.reader, parts_.signer, &decoder,
                         parts_.router->account()},
                        &stream, &request)
        .Run(now, Deadline(kScanBudget));
  };
  WithRecords(request.stream_name(), timeout, InBudget(search),
              std::move(done));
}

void Inspection::SampleHotKeys(const v1::SampleHotKeysRequest& request,
                               absl::Duration timeout,
                               Done<v1::SampleHotKeysResponse> done) const {
  const auto sample =
      [this, &request](
          const Stream& stream) -> absl::StatusOr<v1::SampleHotKeysResponse> {
    ASSIGN_OR_RETURN(const auto shards,
                     FindShards(stream, request.shard_ids()));
    return CountHotKeys(*parts_.reader, stream, shards, parts_.clock->WallNow(),
                        Deadline(kScanBudget));
  };
  WithRecords(request.stream_name(), timeout, InBudget(sample),
              std::move(done));
}

void Inspection::ReadRejectedRecords(
    const v1::ReadRejectedRecordsRequest& request, Channel channel,
    absl::Duration timeout, Done<v1::ReadRejectedRecordsResponse> done) const {
  auto read = [this, &request, timeout, channel = std::move(channel)] {
    std::string failure;
    DeliveryTools tools;
    tools.places = parts_.places;
    tools.stops = Deadline(std::min(timeout, kObjectStoreBudget));
    tools.report = [&failure](absl::string_view why) {
      failure = std::string(why);
    };
    auto page = ReadErrorObjects(channel, tools, request);
    if (page.ok() || failure.empty()) return page;
    page = absl::UnavailableError(absl::StrCat(
        page.status().message(), "; the last error was: ", failure));
    return page;
  };
  Schedule<v1::ReadRejectedRecordsResponse>(InBudget(std::move(read)),
                                            std::move(done));
}

}  // namespace trireme
