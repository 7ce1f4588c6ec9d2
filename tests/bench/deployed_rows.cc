// Rows about clusters as people deploy them: with latency between the zones,
// and with TLS and signatures at the AWS endpoint.
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "proto/common/check.h"
#include "tests/bench/http_load.h"
#include "tests/bench/producer_load.h"
#include "tests/bench/rows.h"

namespace trireme::bench {
namespace {

constexpr uint32_t kDeployedRecordBytes = 1'024;
constexpr int kZoneRoundTripMs = 2;
constexpr int kSignedShards = 64;

struct ZoneFigures {
  std::vector<double> p50, p99, few, bulk;
};

void MeasureZonesOnce(const Scale& scale, Cluster& cluster,
                      ZoneFigures& figures) {
  client::ProducerOptions options;
  options.stream_name = cluster.MakeStream(4);
  const LoadResult paced =
      RunPaced(cluster.ConnectToLeader(options.stream_name),
               {.stream = options.stream_name}, scale.measured_s);
  figures.p50.push_back(Percentile(paced.latencies_ms, 0.5));
  figures.p99.push_back(Percentile(paced.latencies_ms, 0.99));
  const auto rate = [&] {
    return RunProducer(cluster, options, Samples(kDeployedRecordBytes),
                       scale.measured_s)
        .records_per_s;
  };
  figures.bulk.push_back(rate());
  options.unanswered_records_max = 64;
  figures.few.push_back(rate());
}

struct SignedLoad {
  const char* title;
  int records;  // In a request. 1 means PutRecord.
  size_t in_flight;
  size_t prepared;
};

// The requests are signed beforehand, so only the server pays for signatures.
double RunSigned(Cluster& cluster, const SignedLoad& load, double seconds) {
  const std::string stream = cluster.MakeStream(kSignedShards);
  std::vector<KinesisRequest> requests;
  for (int i = 0; requests.size() < load.prepared; i += load.records) {
    requests.push_back(
        load.records == 1 ? MakePutRecord(MessageFormat::kJson, stream, i,
                                          kDeployedRecordBytes)
                          : MakePutRecords(MessageFormat::kJson, stream, i,
                                           load.records, kDeployedRecordBytes));
    requests.back().Sign(Cluster::kAccessKeyId, Cluster::kAccessSecret);
  }
  size_t next = 0;
  const auto count = [&](unsigned status, absl::string_view answer) {
    CHECK(status == 200, std::string(answer));
    const uint64_t failed =
        UnsignedMember(MessageFormat::kJson, "FailedRecordCount", answer);
    return Counted{static_cast<uint64_t>(load.records) - failed, failed};
  };
  const std::vector<ClosedLoop> loops(
      load.in_flight, {[&]() -> const KinesisRequest& {
                         return requests[next++ % requests.size()];
                       },
                       count});
  return RunHttp1(cluster.kinesis_address(), loops, {.measured_s = seconds})
      .RecordsPerSecond();
}

}  // namespace

Row MeasureZones(const Scale& scale) {
  Cluster apart(scale.places, Cluster::Shape::kThreeWithTls,
                {.zone_round_trip_ms = kZoneRoundTripMs});
  Cluster together(scale.places, Cluster::Shape::kThreeWithTls);
  ZoneFigures of_apart;
  ZoneFigures of_together;
  for (int i = 0; i < scale.repetitions; ++i) {
    MeasureZonesOnce(scale, apart, of_apart);
    MeasureZonesOnce(scale, together, of_together);
  }
  Row row{.name = "zones",
          .title = "ack p50 at 1,000/s, 2 ms between zones",
          .figure = Median(of_apart.p50),
          .unit = "ms",
          .floor = Median(of_together.p50),
          .floor_title = "without the delay",
          .target = "less than two round trips more",
          .details = {{"p99 ms", Median(of_apart.p99)},
                      {"without: p99 ms", Median(of_together.p99)},
                      {"64 in flight /s", Median(of_apart.few)},
                      {"without: 64 in flight /s", Median(of_together.few)},
                      {"bulk /s", Median(of_apart.bulk)},
                      {"without: bulk /s", Median(of_together.bulk)}}};
  row.reached = (row.floor + 2 * kZoneRoundTripMs) / row.figure;
  return row;
}

Row MeasureSigned(const Scale& scale) {
  using Aws = ClusterSettings::Aws;
  Cluster secure(scale.places, Cluster::Shape::kThreeWithTls,
                 {.aws = Aws::kSignedOverTls});
  Cluster open(scale.places, Cluster::Shape::kThreeWithTls,
               {.aws = Aws::kOpen});
  Row row{.name = "signed",
          .title = "AWS PutRecord with TLS and signatures, 64 shards",
          .unit = "/s",
          .floor_title = "with neither",
          .target = ">= 70 % of that with neither"};
  for (const SignedLoad& load : {SignedLoad{"PutRecord", 1, 64, 4'096},
                                 SignedLoad{"PutRecords", 500, 8, 24}}) {
    std::vector<double> with, without;
    for (int i = 0; i < scale.repetitions; ++i) {
      with.push_back(RunSigned(secure, load, scale.measured_s));
      without.push_back(RunSigned(open, load, scale.measured_s));
    }
    row.details.emplace_back(absl::StrCat(load.title, " records/s"),
                             Median(with));
    row.details.emplace_back(absl::StrCat(load.title, " with neither"),
                             Median(without));
  }
  row.figure = row.details[0].second;
  row.floor = row.details[1].second;
  row.reached = row.figure / row.floor / 0.7;
  return row;
}

}  // namespace trireme::bench
