#include "server/cluster/inspection/accessible_resources.h"

#include <cmath>
#include <limits>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "proto/common/text/quantity.h"
#include "server/cluster/inspection/stream_metrics.h"

namespace trireme {

AccessibleResources::AccessibleResources(const InspectionParts* parts,
                                         const Caller* caller)
    : parts_(parts), caller_(caller), newest_(parts->history->newest()) {}

v1::ListAccessibleResourcesResponse AccessibleResources::List(
    const v1::ListAccessibleResourcesRequest& request) {
  const std::string& name = request.stream_name();
  for (const StreamPtr& stream :
       parts_->router->catalog().List("", std::numeric_limits<size_t>::max())) {
    if (!name.empty() && name != stream->name) continue;
    if (request.include_streams() && MayDescribe(*stream)) AddStream(*stream);
    if (request.include_readers()) AddReaders(*stream);
  }
  if (request.include_queues()) {
    AddOutlets(*parts_->queues, History::Kind::kQueueBehind, name,
               response_.mutable_queues());
  }
  if (request.include_channels()) {
    AddOutlets(*parts_->channels, History::Kind::kChannelBehind, name,
               response_.mutable_channels());
  }
  return std::move(response_);
}

bool AccessibleResources::Allows(absl::string_view action,
                                 const AccessTarget& target) const {
  Authorizer& authorizer = *parts_->authorizer;
  if (authorizer.IsOpenToAll()) return true;
  const absl::StatusOr<AccessedResources> found = authorizer.resources().Find(
      DeclaredOperation(action).acts_on, target, parts_->clock->WallNow());
  return found.ok() && authorizer.Allows(*caller_, action, found->front());
}

bool AccessibleResources::Allows(absl::string_view action,
                                 const Stream& stream) const {
  AccessTarget target;
  target.stream.name = stream.name;
  return Allows(action, target);
}

bool AccessibleResources::MayDescribe(const Stream& stream) const {
  return Allows("kinesis:DescribeStreamSummary", stream) ||
         Allows("kinesis:DescribeStream", stream);
}

bool AccessibleResources::MayDescribe(const History::Series& reader) const {
  AccessTarget outlet;
  outlet.outlet = reader.reader;
  if (reader.kind == History::Kind::kQueueBehind)
    return Allows("kinesis:DescribeQueue", outlet);
  if (reader.kind == History::Kind::kChannelBehind)
    return Allows("kinesis:DescribeChannel", outlet);
  const StreamPtr stream = parts_->router->catalog().Find(reader.stream);
  if (stream == nullptr) return false;
  AccessTarget target;
  target.stream.name = stream->name;
  if (reader.kind == History::Kind::kGroupBehind)
    target.group_name = reader.reader;
  return Allows("trireme:GetReaderLag", target);
}

void AccessibleResources::AddProblems(v1::ProblemList* problems) const {
  constexpr uint32_t kNamedMax = 10;  // Of one kind.
  const auto add = [problems](const std::string& kind, uint32_t count,
                              std::string message) {
    v1::Problem& problem = *problems->add_items();
    problem.set_kind(kind);
    problem.set_warning(true);
    problem.set_count(count);
    problem.set_message(std::move(message));
  };
  struct Counts {
    uint32_t named = 0;
    uint32_t unnamed = 0;
    const char* summary = "";
  };
  std::map<std::string, Counts> kinds;
  for (const ReaderLag& lag : newest_->lags) {
    const std::optional<ReaderProblem> problem = lag.FindProblem();
    if (!problem.has_value()) continue;
    const StreamPtr stream = parts_->router->catalog().Find(lag.reader.stream);
    if (stream == nullptr) continue;
    Counts& counts = kinds[problem->kind];
    counts.summary = problem->summary;
    if (counts.named == kNamedMax || !MayDescribe(lag.reader)) {
      ++counts.unnamed;
      continue;
    }
    ++counts.named;
    add(problem->kind, 1,
        absl::StrCat(
            absl::StrReplaceAll(lag.KindName(), {{"_", " "}, {"kcl", "KCL"}}),
            " '", lag.reader.reader, "' of stream '", stream->name, "' ",
            problem->predicate));
  }
  for (const auto& [kind, counts] : kinds) {
    if (counts.unnamed == 0) continue;
    add(kind, counts.unnamed,
        absl::StrCat("the cluster has ",
                     Quantity(counts.unnamed,
                              counts.named > 0 ? "more reader" : "reader"),
                     " ", counts.summary));
  }
}

std::optional<double> AccessibleResources::Newest(
    const History::Series& series) const {
  const auto found = newest_->values.find(series);
  if (found == newest_->values.end()) return std::nullopt;
  return std::round(found->second * 10) / 10;
}

void AccessibleResources::AddStream(const Stream& stream) {
  using Kind = History::Kind;
  v1::AccessibleStream& row = *response_.add_streams();
  row.set_stream_name(stream.name);
  row.set_status(std::string(StreamStatusName(stream.status)));
  row.set_on_demand(stream.mode == StreamMode::kOnDemand);
  row.set_open_shard_count(static_cast<uint32_t>(stream.open.size()));
  row.set_retention_period_hours(stream.retention_hours());
  row.set_retention_period_seconds(
      static_cast<uint32_t>(absl::ToInt64Seconds(stream.retention)));
  if (!Allows("trireme:GetStreamMetrics", stream)) return;
  if (const auto rate = Newest({stream.id, Kind::kRecordsWritten, ""}))
    row.set_records_per_second(*rate);
  if (const auto rate = Newest({stream.id, Kind::kBytesWritten, ""}))
    row.set_bytes_per_second(*rate);
  if (const auto lag = Newest({stream.id, Kind::kHighestBehind, ""}))
    row.set_millis_behind(static_cast<int64_t>(*lag));
}

void AccessibleResources::AddReaders(const Stream& stream) {
  std::vector<std::pair<std::string, size_t>> groups;
  parts_->leases->Read([&](const ConsumerGroups& all) {
    for (auto at = all.lower_bound({stream.id, 0});
         at != all.end() && at->first.stream == stream.id; ++at)
      groups.emplace_back(at->second.name, at->second.workers.size());
  });
  for (const auto& [name, workers] : groups) {
    if (MayDescribe(
            History::Series{stream.id, History::Kind::kGroupBehind, name}))
      AddReader(stream, v1::CONSUMER_GROUP, name, workers);
  }
  if (!Allows("trireme:GetReaderLag", stream)) return;
  for (const ReaderLag& lag : newest_->lags) {
    if (lag.reader.stream != stream.id ||
        lag.reader.kind != History::Kind::kKclBehind)
      continue;
    AddReader(stream, v1::KCL_APPLICATION, lag.reader.reader, lag.workers);
  }
  if (!Allows("kinesis:ListStreamConsumers", stream)) return;
  for (const auto& [name, consumer] : stream.consumers.by_name)
    AddReader(stream, v1::REGISTERED_CONSUMER, name, 0);
}

void AccessibleResources::AddReader(const Stream& stream, v1::ReaderKind kind,
                                    const std::string& name, size_t workers) {
  v1::AccessibleReader& row = *response_.add_readers();
  row.set_stream_name(stream.name);
  row.set_name(name);
  row.set_kind(kind);
  row.set_worker_count(static_cast<uint32_t>(workers));
  const History::Kind series = SeriesKindOf(kind).value_or(History::Kind{});
  const History::Series reader{stream.id, series, name};
  if (const auto lag = Newest(reader))
    row.set_millis_behind(static_cast<int64_t>(*lag));
  if (const ReaderLag* const lag = newest_->Find(reader)) {
    row.set_unmeasured_shard_count(lag->unmeasured_shards);
    *row.mutable_lag() = LagMessage(*lag);
  }
}

template <typename Outlet>
void AccessibleResources::AddOutlets(
    const OutletTable<Outlet>& table, History::Kind kind,
    absl::string_view stream_name,
    google::protobuf::RepeatedPtrField<v1::AccessibleOutlet>* outlets) const {
  for (const Outlet& outlet : table.List()) {
    const StreamPtr stream =
        parts_->router->catalog().Find(StreamId(outlet.row.stream_id()));
    const std::string source = stream == nullptr ? "" : stream->name;
    const History::Series reader{StreamId(outlet.row.stream_id()), kind,
                                 outlet.row.name()};
    if ((!stream_name.empty() && stream_name != source) || !MayDescribe(reader))
      continue;
    v1::AccessibleOutlet& row = *outlets->Add();
    row.set_name(outlet.row.name());
    row.set_stream_name(source);
    if (const ReaderLag* const lag = newest_->Find(reader))
      *row.mutable_lag() = LagMessage(*lag);
  }
}

}  // namespace trireme
