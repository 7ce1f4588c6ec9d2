#include "client/cli/lambda/function_stats.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"

namespace trireme::cli {
namespace {

class MetricsText {
 public:
  explicit MetricsText(absl::string_view labels) : labels_(labels) {}

  void Family(absl::string_view name, absl::string_view type,
              absl::string_view help) {
    name_ = absl::StrCat("trireme_function_", name);
    absl::StrAppend(&text_, "# HELP ", name_, " ", help, "\n# TYPE ", name_,
                    " ", type, "\n");
  }
  void Sample(const absl::AlphaNum& value, absl::string_view suffix = "") {
    absl::StrAppend(&text_, name_, suffix, "{", labels_, "} ", value, "\n");
  }
  void Labeled(absl::string_view label, const absl::AlphaNum& label_value,
               const absl::AlphaNum& value, absl::string_view suffix = "") {
    absl::StrAppend(&text_, name_, suffix, "{", labels_, ",", label, "=\"",
                    label_value, "\"} ", value, "\n");
  }
  void Counter(absl::string_view name, absl::string_view help, uint64_t value) {
    Family(name, "counter", help);
    Sample(value);
  }
  std::string Take() { return std::move(text_); }

 private:
  const absl::string_view labels_;
  std::string name_;
  std::string text_;
};

std::string SecondsSample(absl::Duration duration) {
  return absl::StrFormat("%.6f", absl::ToDoubleSeconds(duration));
}

void AddInvocationMetrics(const FunctionStats::Totals& totals,
                          MetricsText& page) {
  static constexpr std::array<const char*, 5> kKinds = {
      "function", "timeout", "response_too_large", "invalid_response",
      "batch_item_failures"};
  page.Counter("invocations_total", "Invocations of the handler.",
               totals.invocations);
  page.Family("errors_total", "counter", "Invocations that failed, by kind.");
  for (size_t i = 0; i < kKinds.size(); ++i) {
    page.Labeled("kind", kKinds[i], totals.errors[i]);
  }
  page.Family("duration_seconds", "histogram",
              "Time from sending an event until the handler's response.");
  uint64_t count = 0;
  for (size_t i = 0; i < totals.durations.size(); ++i) {
    count += totals.durations[i];
    page.Labeled("le", FunctionStats::kBucketSeconds[i], count, "_bucket");
  }
  page.Labeled("le", "+Inf", totals.invocations, "_bucket");
  page.Sample(SecondsSample(totals.duration), "_sum");
  page.Sample(totals.invocations, "_count");
}

void AddRecordMetrics(const FunctionStats::Totals& totals, MetricsText& page) {
  page.Counter("records_total", "Records that the handler has processed.",
               totals.records);
  page.Counter("filtered_records_total", "Records that matched no filter.",
               totals.filtered);
  page.Family("discarded_records_total", "counter",
              "Records that were discarded without being processed.");
  page.Labeled("reason", "retry_attempts_exhausted", totals.discarded[0]);
  page.Labeled("reason", "record_age_exceeded", totals.discarded[1]);
  page.Counter("destination_failures_total",
               "Failed attempts to write to the on-failure destination.",
               totals.destination_failures);
}

}  // namespace

uint64_t FunctionStats::Totals::all_errors() const {
  return std::accumulate(errors.begin(), errors.end(), uint64_t{0});
}

void FunctionStats::CountInvocation(absl::Duration duration,
                                    std::optional<InvocationError> error) {
  const auto bucket = static_cast<size_t>(
      std::lower_bound(kBucketSeconds.begin(), kBucketSeconds.end(),
                       absl::ToDoubleSeconds(duration)) -
      kBucketSeconds.begin());
  absl::MutexLock lock(&mu_);
  ++totals_.invocations;
  totals_.duration += duration;
  if (bucket < kBucketSeconds.size()) ++totals_.durations[bucket];
  if (error.has_value()) ++totals_.errors[static_cast<size_t>(*error)];
}

void FunctionStats::CountFiltered(uint64_t records) {
  absl::MutexLock lock(&mu_);
  totals_.filtered += records;
}

void FunctionStats::CountDiscard(const client::DiscardedBatch& batch,
                                 bool sent) {
  absl::MutexLock lock(&mu_);
  if (sent) {
    totals_.discarded[static_cast<size_t>(batch.reason)] +=
        batch.records.size();
  } else {
    ++totals_.destination_failures;
  }
}

void FunctionStats::OnBatch(LaneId lane, absl::string_view shard,
                            absl::Time first_arrival) {
  absl::MutexLock lock(&mu_);
  Lane& entry = lanes_[lane];
  entry.shard = std::string(shard);
  entry.first_arrival = first_arrival;
}

void FunctionStats::OnFailure(LaneId lane, absl::string_view shard,
                              std::string error, absl::Time now) {
  absl::MutexLock lock(&mu_);
  Lane& entry = lanes_[lane];
  entry.shard = std::string(shard);
  entry.failing_since = std::min(entry.failing_since, now);
  entry.error = std::move(error);
}

void FunctionStats::OnFinished(LaneId lane, uint64_t records) {
  absl::MutexLock lock(&mu_);
  totals_.records += records;
  lanes_.erase(lane);
}

FunctionStats::Snapshot FunctionStats::Read(
    const client::ConsumerMetrics& consumer, absl::Time now) const {
  Snapshot snapshot;
  for (const client::ShardProgress& shard : consumer.shards) {
    snapshot.shards[shard.shard_id].lag = shard.behind_latest;
  }
  absl::MutexLock lock(&mu_);
  snapshot.totals = totals_;
  snapshot.totals.filtered += consumer.filtered_records;
  for (const auto& [id, lane] : lanes_) {
    Shard& shard = snapshot.shards[lane.shard];
    shard.lag = std::max(shard.lag, now - lane.first_arrival);
    if (now - lane.failing_since > shard.stuck) {
      shard.stuck = now - lane.failing_since;
      shard.error = lane.error;
    }
  }
  return snapshot;
}

std::string MetricsPage(const FunctionStats::Snapshot& stats,
                        const FunctionPool::Counts& pool,
                        absl::string_view labels) {
  MetricsText page(labels);
  AddInvocationMetrics(stats.totals, page);
  AddRecordMetrics(stats.totals, page);
  page.Counter("process_starts_total", "Starts of the handler's processes.",
               pool.starts);
  page.Counter("init_failures_total",
               "Processes that failed to start or to load the handler.",
               pool.failed_starts);
  page.Family("processes", "gauge", "The handler's processes.");
  page.Sample(pool.processes);
  page.Family("shards", "gauge", "Shards that this worker holds.");
  page.Sample(stats.shards.size());
  page.Family("iterator_age_seconds", "gauge",
              "The age of the shard's oldest unfinished record.");
  for (const auto& [id, shard] : stats.shards) {
    if (shard.lag == absl::InfiniteDuration()) continue;
    page.Labeled("shard", id, SecondsSample(shard.lag));
  }
  page.Family("stuck_seconds", "gauge",
              "How long a batch of the shard has been failing, or 0.");
  for (const auto& [id, shard] : stats.shards) {
    page.Labeled("shard", id, SecondsSample(shard.stuck));
  }
  return page.Take();
}

}  // namespace trireme::cli
