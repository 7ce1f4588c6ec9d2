#include "server/cluster/inspection/stream_history.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "nlohmann/json.hpp"

namespace trireme {
namespace {

using Measured = History::Kind;

constexpr absl::Duration kLagLife = absl::Minutes(1);

// What a stream is without readers.
constexpr std::pair<Measured, const char*> kStreamSeries[] = {
    {Measured::kBytesWritten, "bytes_per_second"},
    {Measured::kRecordsWritten, "records_per_second"},
    {Measured::kBehind, "millis_behind"}};

const char* NameOf(Measured kind) {
  for (const auto& [known, name] : kStreamSeries) {
    if (known == kind) return name;
  }
  if (kind == Measured::kKclBehind) return "kcl_applications";
  if (kind == Measured::kQueueBehind) return "queues";
  if (kind == Measured::kChannelBehind) return "channels";
  return kind == Measured::kGroupBehind ? "consumer_groups" : "consumers";
}

// A tenth is as exact as it needs to be; null: not known.
nlohmann::json Rounded(double value) {
  if (std::isnan(value)) return nullptr;
  return std::round(value * 10) / 10;
}

nlohmann::json JsonOf(const History::Values& values) {
  nlohmann::json all = nlohmann::json::array();
  for (const float value : values) all.push_back(Rounded(value));
  return all;
}

// The asked node's.
uint32_t CellOf(const ClusterStatus& cluster) {
  for (const NodeStatus& node : cluster.nodes) {
    if (node.report.node == cluster.answered_by) return node.cell;
  }
  return 1;
}

void Add(const WriteMeter::Rate& rate, WriteMeter::Rate* sum) {
  sum->bytes += rate.bytes;
  sum->records += rate.records;
}

// So far, `values` has only lags.
void AddHighestLags(const std::vector<ReaderLag>& lags,
                    std::map<History::Series, double>* values) {
  std::map<StreamId, double> highest;
  for (const auto& [series, lag] : *values)
    highest[series.stream] = std::max(highest[series.stream], lag);
  // It is not known to be 0 while the lag of one reader is unknown.
  for (const ReaderLag& lag : lags) {
    if (lag.unmeasured_shards > 0 && highest[lag.reader.stream] == 0)
      highest.erase(lag.reader.stream);
  }
  for (const auto& [stream, lag] : highest)
    (*values)[{stream, Measured::kHighestBehind, ""}] = lag;
}

}  // namespace

void StreamHistory::Measure(const ClusterStatus& cluster,
                            std::vector<ReaderLag> lags, absl::Duration now,
                            WriteMeter::RatesByCell written) {
  std::map<History::Series, double> values;
  for (const ReaderLag& lag : lags) {
    if (lag.millis_behind.has_value())
      values[lag.reader] = static_cast<double>(*lag.millis_behind);
  }
  // Readers come by any node.
  for (const NodeStatus& node : cluster.nodes) {
    if (node.health == NodeHealth::kUnreachable) continue;
    for (const ReaderReport& reader : node.report.readers) {
      const Measured kind = reader.consumer.empty() ? Measured::kBehind
                                                    : Measured::kConsumerBehind;
      double& behind = values[{reader.stream, kind, reader.consumer}];
      behind = std::max(behind, static_cast<double>(reader.millis_behind));
    }
  }
  AddHighestLags(lags, &values);
  written_->Measure(now);
  written[CellOf(cluster)] = written_->rates();
  WriteMeter::Rates streams;
  std::map<uint32_t, WriteMeter::Rate> cells;
  for (const auto& [cell, rates] : written) {
    WriteMeter::Rate& sum = cells[cell];
    for (const auto& [stream, rate] : rates) {
      Add(rate, &sum);
      Add(rate, &streams[stream]);
    }
  }
  absl::MutexLock lock(&mu_);
  cells_ = std::move(cells);
  history_.Begin(now);
  shard_history_.Begin(now);
  AddShardLags(lags);
  for (const auto& [stream, rate] : streams) {
    values[{stream, Measured::kBytesWritten, ""}] = rate.bytes;
    values[{stream, Measured::kRecordsWritten, ""}] = rate.records;
  }
  for (const auto& [series, value] : values) history_.Add(series, value);
  newest_ = std::make_shared<const Measurement>(
      Measurement{std::move(values), std::move(lags)});
  lags_expire_at_ = now + kLagLife;
}

void StreamHistory::ForgetOldLags(absl::Duration now) {
  const absl::MutexLock lock(&mu_);
  if (now < lags_expire_at_) return;
  lags_expire_at_ = absl::InfiniteDuration();
  auto unknown = std::make_shared<Measurement>();
  for (const ReaderLag& lag : newest_->lags) {
    unknown->lags.push_back(
        {.reader = lag.reader,
         .unmeasured_shards = static_cast<uint32_t>(lag.shards.size()),
         .stays_unmeasured = true});
  }
  newest_ = std::move(unknown);
}

const ReaderLag* StreamHistory::Measurement::Find(
    const History::Series& reader) const {
  const auto at =
      std::ranges::lower_bound(lags, reader, {}, &ReaderLag::reader);
  return at != lags.end() && at->reader == reader ? &*at : nullptr;
}

void StreamHistory::AddShardLags(const std::vector<ReaderLag>& lags) {
  std::vector<std::pair<int64_t, History::Series>> lagging;
  for (const ReaderLag& lag : lags) {
    History::Series series = lag.reader;
    for (const ShardLag& shard : lag.shards) {
      series.shard = shard.shard;
      if (shard.millis_behind > 0) {
        lagging.emplace_back(shard.millis_behind.value_or(0), series);
      } else if (shard.millis_behind.has_value()) {
        shard_history_.AddIdle(series);
      }
    }
  }
  // If there is no room for all, the shards with the highest lag get it.
  std::sort(lagging.begin(), lagging.end(), std::greater<>());
  for (const auto& [millis, series] : lagging)
    shard_history_.Add(series, static_cast<double>(millis));
}

History::Values StreamHistory::ValuesOf(const History::Series& series) const {
  const absl::MutexLock lock(&mu_);
  History::Values values = history_.ValuesOf(series);
  // The history may have had no room for the series.
  const auto newest = newest_->values.find(series);
  if (values.empty() && newest != newest_->values.end())
    values.push_back(static_cast<float>(newest->second));
  return values;
}

History::Values StreamHistory::ShardValuesOf(
    const History::Series& series) const {
  const absl::MutexLock lock(&mu_);
  return shard_history_.ValuesOf(series);
}

std::shared_ptr<const StreamHistory::Measurement> StreamHistory::newest()
    const {
  const absl::MutexLock lock(&mu_);
  return newest_;
}

std::string StreamHistory::Describe(const Stream& stream) const {
  nlohmann::json history{
      {"period_seconds", absl::ToInt64Seconds(History::kPeriod)},
      {"consumers", nlohmann::json::object()},
      {"consumer_groups", nlohmann::json::object()}};
  for (const auto& [kind, name] : kStreamSeries) {
    history[name] = nlohmann::json::array();
  }
  absl::MutexLock lock(&mu_);
  history_.ForEach(stream.id, [&](const History::Series& series,
                                  const History::Values& values) {
    if (series.kind == Measured::kHighestBehind) return;
    nlohmann::json& place = history[NameOf(series.kind)];
    (series.reader.empty() ? place : place[series.reader]) = JsonOf(values);
  });
  return history.dump();
}

std::string StreamHistory::DescribeAll(const Catalog& catalog) const {
  nlohmann::json streams = nlohmann::json::object();
  absl::MutexLock lock(&mu_);
  for (const auto& [series, value] : newest_->values) {
    const StreamPtr stream = catalog.Find(series.stream);
    if (stream == nullptr || !series.reader.empty() ||
        series.kind == Measured::kBehind)
      continue;
    const bool is_lag = series.kind == Measured::kHighestBehind;
    streams[stream->name][NameOf(is_lag ? Measured::kBehind : series.kind)] =
        Rounded(value);
  }
  nlohmann::json cells = nlohmann::json::object();
  for (const auto& [cell, rate] : cells_) {
    cells[absl::StrCat(cell)] = {
        {NameOf(Measured::kBytesWritten), Rounded(rate.bytes)},
        {NameOf(Measured::kRecordsWritten), Rounded(rate.records)}};
  }
  return nlohmann::json{{"streams", std::move(streams)},
                        {"cells", std::move(cells)}}
      .dump();
}

}  // namespace trireme
