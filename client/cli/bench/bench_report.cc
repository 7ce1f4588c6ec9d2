// The result of `trireme bench`, as a table with histograms or as JSON.
#include <array>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "client/cli/bench/bench.h"
#include "client/cli/output/format.h"
#include "client/cli/output/table.h"

namespace trireme::cli {
namespace {

struct BenchPercentile {
  const char* title;
  const char* field;
  double fraction;
};
constexpr std::array<BenchPercentile, 5> kBenchPercentiles = {
    {{"P50 MS", "P50Millis", 0.5},
     {"P90 MS", "P90Millis", 0.9},
     {"P99 MS", "P99Millis", 0.99},
     {"P99.9 MS", "P999Millis", 0.999},
     {"MAX MS", "MaxMillis", 1}}};

// A smaller share of the target rate is reported as a warning.
constexpr double kShareOfTargetMin = 0.95;

double RateOf(const BenchCounts& counts, const BenchOptions& options) {
  return static_cast<double>(counts.latencies.size()) /
         absl::ToDoubleSeconds(options.duration);
}

Json CountsJson(const BenchCounts& counts, const BenchOptions& options) {
  const double rate = RateOf(counts, options);
  Json latency = Json::object();
  for (const BenchPercentile& percentile : kBenchPercentiles)
    latency[percentile.field] =
        counts.latencies.Percentile(percentile.fraction);
  Json& histogram = latency["Histogram"] = Json::array();
  for (const Latencies::Bucket& bucket : counts.latencies.Buckets()) {
    histogram.push_back(
        {{"UpToMillis", bucket.up_to_ms}, {"Records", bucket.count}});
  }
  return {{"TotalRecords", counts.total},
          {"MeasuredRecords", counts.latencies.size()},
          {"RecordsPerSecond", rate},
          {"BytesPerSecond", rate * static_cast<double>(options.record_bytes)},
          {"Latency", std::move(latency)}};
}

Json BenchJson(const BenchOptions& options, const BenchResult& result) {
  Json json = {{"StreamName", result.stream},
               {"ShardCount", result.shards},
               {"Mode", options.mode},
               {"Data", options.data},
               {"RecordBytes", options.record_bytes},
               {"DurationSeconds", absl::ToDoubleSeconds(options.duration)}};
  if (options.records_per_s > 0)
    json["TargetRecordsPerSecond"] = options.records_per_s;
  json["Acknowledged"] = CountsJson(result.acknowledged, options);
  if (!options.skips_reading)
    json["Received"] = CountsJson(result.received, options);
  return json;
}

std::vector<std::string> CountsRow(const std::string& title,
                                   const BenchCounts& counts,
                                   const BenchOptions& options) {
  const double rate = RateOf(counts, options);
  std::vector<std::string> cells = {
      title, FormatCount(static_cast<uint64_t>(rate)),
      FormatDecimals(rate * static_cast<double>(options.record_bytes) / 1e6,
                     1)};
  for (const BenchPercentile& percentile : kBenchPercentiles) {
    cells.push_back(
        FormatDecimals(counts.latencies.Percentile(percentile.fraction), 2));
  }
  return cells;
}

void PrintBenchText(Console& console, const BenchOptions& options,
                    const BenchResult& result) {
  std::ostream& out = console.out;
  out << "Stream " << result.stream << ", " << Counted(result.shards, "shard")
      << ": " << options.mode << " puts of "
      << Counted(options.record_bytes, "byte") << " of "
      << (options.data == "json" ? "JSON" : "random data") << " for "
      << absl::FormatDuration(options.duration) << "\n\n";
  std::vector<Table::Column> columns = {
      {"RECORDS"}, {"PER SECOND", Align::kRight}, {"MB/S", Align::kRight}};
  for (const BenchPercentile& percentile : kBenchPercentiles)
    columns.push_back({percentile.title, Align::kRight});
  Table table(std::move(columns));
  table.AddRow(CountsRow("acknowledged", result.acknowledged, options));
  if (!options.skips_reading)
    table.AddRow(CountsRow("received", result.received, options));
  table.Print(out, console.out_is_terminal);
  out << "\nLatency from put to acknowledgment:\n";
  result.acknowledged.latencies.PrintHistogram(out, console.out_is_terminal);
  if (options.skips_reading) return;
  out << "\nLatency from put to subscriber:\n";
  result.received.latencies.PrintHistogram(out, console.out_is_terminal);
}

}  // namespace

void PrintBenchResult(Session& session, const BenchOptions& options,
                      const BenchResult& result) {
  Console& console = session.console();
  if (session.json()) {
    console.out << Dump(BenchJson(options, result), true) << "\n";
  } else {
    PrintBenchText(console, options, result);
  }
  // One record may fall just outside the measured time.
  const auto measured =
      static_cast<double>(result.acknowledged.latencies.size());
  if (measured + 1 < kShareOfTargetMin * options.records_due()) {
    console.err << "warning: the target of "
                << FormatCount(options.records_per_s)
                << " records per second was not reached, so the latencies "
                   "include the time that records waited to be sent\n";
  }
}

}  // namespace trireme::cli
