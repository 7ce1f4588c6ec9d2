// The row about records that come by plain HTTP, as agents send them: lines of
// JSON, beside the same number of records by PutRecords.
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "proto/common/check.h"
#include "tests/bench/http_load.h"
#include "tests/bench/rows.h"
#include "tests/bench/samples.h"
#include "tests/unit/proto/common/text/pack.h"

namespace trireme::bench {
namespace {

constexpr uint32_t kIntakeRecordBytes = 100;
constexpr int kIntakeShards = 4;
constexpr int kInFlight = 8;
constexpr int kBatchRecords = 500;
constexpr int kLargeBatchRecords = 10'000;

// Objects of kIntakeRecordBytes, between `begin` and `end`, `separator` behind
// each but the last.
std::string Objects(int records, absl::string_view begin, char separator,
                    absl::string_view end) {
  std::string text(begin);
  for (int i = 0; i < records; ++i) {
    if (i > 0) text.push_back(separator);
    text += NextSample(kIntakeRecordBytes);
  }
  return absl::StrCat(text, end);
}

// A way to send some records at a time.
struct Way {
  std::string name;
  int records = 0;  // A request.
  std::function<KinesisRequest(const std::string& stream)> request;
  std::vector<double> rates = {};
  std::vector<double> cpu_us = {};  // Of the cluster, a record.
};

Way ByIntake(std::string name, int records, absl::string_view headers,
             std::string body) {
  const std::string head_end =
      absl::StrCat("/records HTTP/1.1\r\nhost: intake\r\n", headers,
                   "\r\ncontent-length: ", body.size(), "\r\n\r\n");
  return {std::move(name), records,
          [head_end, body = std::move(body)](const std::string& stream) {
            KinesisRequest request("", MessageFormat::kJson, body);
            request.head = absl::StrCat("POST /streams/", stream, head_end);
            return request;
          }};
}

void Measure(Cluster& cluster, const Scale& scale, Way* way) {
  const auto request = std::make_shared<KinesisRequest>(
      way->request(cluster.MakeStream(kIntakeShards)));
  const ClosedLoop loop{
      [request]() -> const KinesisRequest& { return *request; },
      [records = static_cast<uint64_t>(way->records)](unsigned status,
                                                      absl::string_view) {
        return status == 200 ? Counted{records, 0} : Counted{0, records};
      }};
  const LoadTimes times{.warm_up_s = 1, .measured_s = scale.measured_s};
  const double before = cluster.CpuMilliseconds();
  const LoadResult result =
      RunHttp1(cluster.kinesis_address(),
               std::vector<ClosedLoop>(kInFlight, loop), times);
  const double ms = cluster.CpuMilliseconds() - before;
  CHECK(result.failed == 0, way->name + " failed");
  way->rates.push_back(result.RecordsPerSecond());
  // The warm-up is in the CPU time: as if at the measured rate.
  way->cpu_us.push_back(ms * 1e3 / way->rates.back() /
                        (times.warm_up_s + times.measured_s));
}

}  // namespace

Row MeasureIntake(const Scale& scale) {
  constexpr char kLines[] = "content-type: application/x-ndjson";
  const std::string lines = Objects(kBatchRecords, "", '\n', "\n");
  std::vector<Way> ways = {
      ByIntake("lines", kBatchRecords, kLines, lines),
      ByIntake("array", kBatchRecords, "content-type: application/json",
               Objects(kBatchRecords, "[", ',', "]")),
      ByIntake("lines, gzip", kBatchRecords,
               absl::StrCat(kLines, "\r\ncontent-encoding: gzip"), Gzip(lines)),
      ByIntake("lines, 10,000 a request", kLargeBatchRecords, kLines,
               Objects(kLargeBatchRecords, "", '\n', "\n")),
      {"PutRecords", kBatchRecords, [](const std::string& stream) {
         return MakePutRecords(MessageFormat::kJson, stream, 0, kBatchRecords,
                               kIntakeRecordBytes);
       }}};
  Cluster cluster(scale.places, Cluster::Shape::kOneProcess);
  for (int i = 0; i < scale.repetitions; ++i) {
    for (Way& way : ways) Measure(cluster, scale, &way);
  }
  Row row{.name = "intake",
          .title = "POST of 500 lines of JSON, 100 B each",
          .figure = Median(ways.front().rates),
          .unit = "/s",
          .floor = Median(ways.back().rates),
          .floor_title = "PutRecords of as many",
          .target = "as many as PutRecords",
          .details = {}};
  row.reached = row.figure / row.floor;
  for (const Way& way : ways) {
    row.details.emplace_back(way.name + " /s", Median(way.rates));
    row.details.emplace_back(way.name + " CPU us/record", Median(way.cpu_us));
  }
  return row;
}

}  // namespace trireme::bench
