#include "server/cluster/inspection/stream_metrics.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <numeric>
#include <set>

#include "storage/base/shard_id.h"

namespace trireme {
namespace {

constexpr size_t kLoadRangesMax = 128;
constexpr size_t kBusiestShards = 50;
constexpr int kKeyHistogramBits = 8;
constexpr size_t kShardPointsMax = 60;

// Each point is the highest of `step` values, counted from the newest.
v1::Series SeriesOf(const History::Values& values, size_t step = 1) {
  v1::Series series;
  series.set_period_seconds(static_cast<uint32_t>(
      absl::ToInt64Seconds(History::kPeriod * static_cast<int64_t>(step))));
  float highest = std::nanf("");
  for (size_t i = 0; i < values.size(); ++i) {
    highest = std::fmax(highest, values[i]);
    if ((values.size() - 1 - i) % step != 0) continue;
    series.add_values(std::round(highest * 10) / 10);
    highest = std::nanf("");
  }
  return series;
}

float FractionOfHashRange(HashKey key) {
  return std::ldexp(static_cast<float>(absl::Uint128High64(key)), -64);
}

// Sums the open shards from `first` up to, but without, `end`.
v1::RangeLoad RangeLoadOf(const Stream& stream,
                          const StreamLoads::Measured& measured, size_t first,
                          size_t end) {
  double records = 0;
  double bytes = 0;
  for (size_t i = first; i < end; ++i) {
    records += measured.shards[i].records_per_second;
    bytes += measured.shards[i].bytes_per_second;
  }
  const Shard& shard = stream.shards[stream.open[first]];
  v1::RangeLoad load;
  load.set_shard_id(ShardIdToString(shard.index));
  load.set_shard_count(static_cast<uint32_t>(end - first));
  load.set_start(FractionOfHashRange(shard.range.start));
  load.set_end(
      FractionOfHashRange(stream.shards[stream.open[end - 1]].range.end));
  load.set_records_per_second(static_cast<float>(records));
  load.set_bytes_per_second(static_cast<float>(bytes));
  return load;
}

}  // namespace

std::optional<History::Kind> SeriesKindOf(v1::ReaderKind kind) {
  if (kind == v1::CONSUMER_GROUP) return History::Kind::kGroupBehind;
  if (kind == v1::KCL_APPLICATION) return History::Kind::kKclBehind;
  if (kind == v1::REGISTERED_CONSUMER) return History::Kind::kConsumerBehind;
  return std::nullopt;
}

void AddStreamHistory(const StreamHistory& history, StreamId stream,
                      v1::GetStreamMetricsResponse* response) {
  *response->mutable_records_per_second() =
      SeriesOf(history.ValuesOf({stream, History::Kind::kRecordsWritten, ""}));
  *response->mutable_bytes_per_second() =
      SeriesOf(history.ValuesOf({stream, History::Kind::kBytesWritten, ""}));
  *response->mutable_millis_behind() = SeriesOf(history.HighestLag(stream));
}

void AddStreamLoad(StreamLoads* loads, const StreamPtr& stream,
                   const std::vector<const Shard*>& wanted, absl::Time now,
                   v1::GetStreamMetricsResponse* response) {
  const StreamLoads::Measured measured = loads->CurrentRates(stream, now);
  const size_t count = stream->open.size();
  response->set_load_seconds(absl::ToDoubleSeconds(measured.seen));
  const size_t step = (count + kLoadRangesMax - 1) / kLoadRangesMax;
  for (size_t first = 0; first < count; first += step) {
    *response->add_ranges() =
        RangeLoadOf(*stream, measured, first, std::min(first + step, count));
  }
  std::vector<size_t> by_load(count);
  std::iota(by_load.begin(), by_load.end(), 0);
  std::stable_sort(by_load.begin(), by_load.end(), [&](size_t a, size_t b) {
    return measured.shards[a].bytes_per_second >
           measured.shards[b].bytes_per_second;
  });
  const std::set<const Shard*> is_wanted(wanted.begin(), wanted.end());
  std::vector<uint32_t> histogram(1U << kKeyHistogramBits);
  for (size_t rank = 0; rank < count; ++rank) {
    const size_t i = by_load[rank];
    const bool is_busy =
        rank < kBusiestShards && measured.shards[i].bytes_per_second > 0;
    if (is_busy || is_wanted.contains(&stream->shards[stream->open[i]]))
      *response->add_shards() = RangeLoadOf(*stream, measured, i, i + 1);
    for (const HashKey key : measured.shards[i].samples)
      ++histogram[absl::Uint128High64(key) >> (64 - kKeyHistogramBits)];
  }
  response->mutable_key_histogram()->Add(histogram.begin(), histogram.end());
}

v1::Lag LagMessage(const ReaderLag& lag) {
  v1::Lag message;
  if (lag.millis_behind.has_value()) message.set_millis(*lag.millis_behind);
  if (lag.records_behind.has_value()) message.set_records(*lag.records_behind);
  message.set_is_lower_bound(lag.is_lower_bound);
  return message;
}

v1::GetReaderLagResponse SummarizeReaderLag(const ReaderLag& lag) {
  v1::GetReaderLagResponse response;
  *response.mutable_lag() = LagMessage(lag);
  response.set_stream_is_uncertain(lag.stream_is_uncertain);
  response.set_unmeasured_shard_count(lag.unmeasured_shards);
  response.set_worker_count(lag.workers);
  response.set_unowned_lease_count(static_cast<uint32_t>(
      std::ranges::count_if(lag.shards, [](const ShardLag& shard) {
        return shard.owner.empty() && !shard.checkpoint.empty() &&
               shard.checkpoint != "SHARD_END";
      })));
  return response;
}

v1::GetReaderLagResponse DescribeReaderLag(
    const StreamHistory& history, const History::Series& reader,
    const std::vector<const Shard*>& wanted, bool include_leases) {
  v1::GetReaderLagResponse response;
  *response.mutable_millis_behind() = SeriesOf(history.ValuesOf(reader));
  for (const Shard* const shard : wanted) {
    History::Series series = reader;
    series.shard = shard->index;
    const History::Values values = history.ShardValuesOf(series);
    if (values.empty()) continue;
    (*response.mutable_shards())[ShardIdToString(shard->index)] =
        SeriesOf(values, values.size() > kShardPointsMax
                             ? History::kPoints / kShardPointsMax
                             : 1);
  }
  const auto newest = history.newest();
  const ReaderLag* const lag = newest->Find(reader);
  if (lag == nullptr) return response;
  response.MergeFrom(SummarizeReaderLag(*lag));
  if (!include_leases) return response;
  for (const ShardLag& shard : lag->shards) {
    v1::LeaseLag& lease = *response.add_leases();
    lease.set_shard_id(ShardIdToString(shard.shard));
    lease.set_owner(shard.owner);
    lease.set_checkpoint(shard.checkpoint);
    if (shard.millis_behind.has_value())
      lease.set_millis_behind(*shard.millis_behind);
  }
  return response;
}

}  // namespace trireme
