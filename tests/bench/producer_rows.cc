// Rows about the C++ Producer: aggregated and plain, with few records under way
// and with many.
#include "absl/strings/str_cat.h"
#include "tests/bench/floors.h"
#include "tests/bench/producer_load.h"
#include "tests/bench/rows.h"
#include "tests/bench/subscribers.h"

namespace trireme::bench {
namespace {

constexpr uint32_t kProducerRecordBytes = 100;
constexpr int kProducerShards = 8;
constexpr double kTimesPlainMin = 1.5;

constexpr uint32_t kKibibyte = 1024;
constexpr uint64_t kFewInFlight = 64;
constexpr int kBulkShards = 4;
constexpr int kKeyedShards = 1'000;
constexpr double kShareOfUnencryptedMin = 0.85;
constexpr double kBulkMegabytesMin = 50;
constexpr double kShareOfBareMin = 0.8;

// What is put, and what came of it in each repetition.
struct Variant {
  std::string title;
  Cluster* cluster = nullptr;
  client::ProducerOptions options;
  uint32_t record_bytes = kKibibyte;
  SampleKind kind = SampleKind::kJson;
  bool is_read = false;  // All of its stream, after each repetition.
  uint64_t written = 0;
  std::vector<double> rate, cpu, own_cpu, switches, in_request;
  std::vector<double> read_rate, read_cpu;
};

void ReadBack(Variant& variant) {
  Cluster& cluster = *variant.cluster;
  const std::string& stream = variant.options.stream_name;
  std::vector<Subscribers::Wanted> shards;
  for (const std::string& shard : cluster.Shards(stream))
    shards.push_back({shard, ""});
  const double cpu_before = cluster.CpuMilliseconds();
  const int64_t start = SteadyNow();
  Subscribers subscribers(cluster.client(), stream, shards,
                          variant.record_bytes, Subscribers::Timing::kNone);
  subscribers.AwaitRecords(variant.written);
  const auto count = static_cast<double>(variant.written);
  variant.read_rate.push_back(count * 1e9 /
                              static_cast<double>(subscribers.last() - start));
  variant.read_cpu.push_back((cluster.CpuMilliseconds() - cpu_before) * 1e3 /
                             count);
}

// In turns, so that what the machine does besides hits all of them.
void MeasureInTurns(const Scale& scale, std::vector<Variant>& variants) {
  for (int i = 0; i < scale.repetitions; ++i) {
    for (Variant& variant : variants) {
      const ProducerResult result = RunProducer(
          *variant.cluster, variant.options,
          Samples(variant.record_bytes, variant.kind), scale.measured_s);
      variant.rate.push_back(result.records_per_s);
      variant.cpu.push_back(result.cpu_us_per_record);
      variant.own_cpu.push_back(result.own_cpu_us_per_record);
      variant.switches.push_back(result.switches_per_record);
      variant.in_request.push_back(
          static_cast<double>(result.metrics.container_records_sent) /
          static_cast<double>(result.metrics.requests_sent));
      variant.written += result.metrics.user_records_put;
      if (variant.is_read) ReadBack(variant);
    }
  }
}

void AddDetails(const std::vector<Variant>& variants, Row& row) {
  for (const Variant& variant : variants) {
    const std::string of = variant.title + ": ";
    row.details.emplace_back(of + "/s", Median(variant.rate));
    row.details.emplace_back(of + "CPU us/record", Median(variant.cpu));
    row.details.emplace_back(of + "producer's", Median(variant.own_cpu));
    row.details.emplace_back(of + "switches/record", Median(variant.switches));
    row.details.emplace_back(of + "records/request",
                             Median(variant.in_request));
    if (!variant.is_read) continue;
    row.details.emplace_back(of + "read /s", Median(variant.read_rate));
    row.details.emplace_back(of + "read CPU us/record",
                             Median(variant.read_cpu));
  }
}

}  // namespace

Row MeasureProducer(const Scale& scale) {
  Cluster cluster(scale.places, scale.shape);
  const Channels channels = cluster.Connect(1);
  client::ProducerOptions plain;
  plain.stream_name = cluster.MakeStream(kProducerShards);
  client::ProducerOptions aggregated = plain;
  aggregated.aggregation.emplace();
  std::vector<double> rates, plain_rates, ratios, unary, cpu, plain_cpu,
      own_cpu, plain_own_cpu, members;
  for (int i = 0; i < scale.repetitions; ++i) {
    unary.push_back(RunUnary(channels, plain.stream_name, kProducerRecordBytes,
                             /*in_flight=*/1, {.measured_s = scale.measured_s})
                        .RecordsPerSecond());
    const ProducerResult one = RunProducer(
        cluster, plain, Samples(kProducerRecordBytes), scale.measured_s);
    const ProducerResult many = RunProducer(
        cluster, aggregated, Samples(kProducerRecordBytes), scale.measured_s);
    rates.push_back(many.records_per_s);
    plain_rates.push_back(one.records_per_s);
    ratios.push_back(many.records_per_s / one.records_per_s);
    cpu.push_back(many.cpu_us_per_record);
    plain_cpu.push_back(one.cpu_us_per_record);
    own_cpu.push_back(many.own_cpu_us_per_record);
    plain_own_cpu.push_back(one.own_cpu_us_per_record);
    members.push_back(static_cast<double>(many.metrics.user_records_put) /
                      static_cast<double>(many.metrics.container_records_put));
  }
  Row row{.name = "producer",
          .title = "Producer, aggregated, 100 B",
          .figure = Median(rates),
          .unit = "/s",
          .floor = Median(plain_rates),
          .floor_title = "Producer, not aggregated",
          .target = ">= 1.5x not aggregated",
          .details = {}};
  row.reached = Median(ratios) / kTimesPlainMin;
  row.details = {{"PutRecord one at a time /s", Median(unary)},
                 {"times that", Median(rates) / Median(unary)},
                 {"cluster's CPU us/record", Median(cpu)},
                 {"not aggregated", Median(plain_cpu)},
                 {"producer's CPU us/record", Median(own_cpu)},
                 {"not aggregated", Median(plain_own_cpu)},
                 {"records in an aggregate", Median(members)}};
  return row;
}

// More shards must not make few records slower.
Row MeasureFew(const Scale& scale) {
  Cluster cluster(scale.places, scale.shape);
  std::vector<Variant> variants;
  for (const int shards : {1, 2, 4, 8}) {
    Variant& variant = variants.emplace_back(Variant{.cluster = &cluster});
    variant.title = absl::StrCat(shards, " shards");
    variant.options.stream_name = cluster.MakeStream(shards);
    variant.options.unanswered_records_max = kFewInFlight;
  }
  Variant& single = variants.emplace_back(variants.back());
  single.title = "one at a time";
  single.options.unanswered_records_max = 1;
  Variant& spread = variants.emplace_back(variants.front());
  spread.title = "8 shards in 8 groups";
  spread.options.stream_name = cluster.MakeStream(8);
  cluster.Spread(spread.options.stream_name);
  MeasureInTurns(scale, variants);
  Row row{.name = "few",
          .title = "Producer, 64 in flight, 8 shards",
          .figure = Median(variants[3].rate),
          .unit = "/s",
          .floor = Median(variants[0].rate),
          .floor_title = "1 shard",
          .target = ">= 1 shard",
          .details = {}};
  row.reached = row.figure / row.floor;
  AddDetails(variants, row);
  return row;
}

// Ten times the records, and a thousand shards: what a record costs stays.
Row MeasureGrowth(const Scale& scale) {
  Cluster cluster(scale.places, scale.shape);
  std::vector<Variant> variants;
  for (const int shards : {8, 1000}) {
    const std::string stream = cluster.MakeStream(shards);
    for (const uint64_t times : {1, 10}) {
      Variant& variant = variants.emplace_back(Variant{.cluster = &cluster});
      variant.title =
          absl::StrCat(shards, " shards, ", times * kFewInFlight, " in flight");
      variant.options.stream_name = stream;
      variant.options.unanswered_records_max = times * kFewInFlight;
    }
    Variant& bulk = variants.emplace_back(Variant{.cluster = &cluster});
    bulk.title = absl::StrCat(shards, " shards, 100 B in bulk");
    bulk.options.stream_name = stream;
    bulk.record_bytes = kProducerRecordBytes;
  }
  MeasureInTurns(scale, variants);
  Row row{.name = "growth",
          .title = "Producer, 640 in flight, 1,000 shards",
          .figure = Median(variants[4].rate),
          .unit = "/s",
          .floor = Median(variants.front().rate),
          .floor_title = "64 in flight, 8 shards",
          .target = ">= 64 in flight, 8 shards",
          .details = {}};
  row.reached = row.figure / row.floor;
  AddDetails(variants, row);
  return row;
}

// As many as it takes, of both sizes.
Row MeasureBulk(const Scale& scale) {
  // In one cluster, a variant would pay for the flush of the others' records.
  Cluster of_plain(scale.places, scale.shape);
  Cluster of_others(scale.places, scale.shape);
  Cluster of_encrypted(scale.places, scale.shape);
  std::vector<Variant> variants;
  for (Cluster* cluster : {&of_plain, &of_plain, &of_others, &of_others}) {
    Variant& variant = variants.emplace_back(Variant{.cluster = cluster});
    variant.options.stream_name = cluster->MakeStream(kBulkShards);
  }
  variants[0].title = "1 KiB";
  variants[1].title = "100 B";
  variants[1].record_bytes = kProducerRecordBytes;
  variants[2].title = "1 KiB, random";
  variants[2].kind = SampleKind::kRandom;
  variants[3].title = "1 KiB, compressed by the nodes";
  variants[3].options.compression.reset();
  for (const size_t plain : {0, 1}) {
    variants[plain].is_read = true;
    Variant encrypted = variants[plain];
    encrypted.title += ", encrypted";
    encrypted.cluster = &of_encrypted;
    encrypted.options.stream_name =
        of_encrypted.MakeEncryptedStream(kBulkShards);
    variants.push_back(std::move(encrypted));
  }
  MeasureInTurns(scale, variants);
  Row row{.name = "bulk",
          .title = "Producer, 4 shards, 1 KiB",
          .figure = Median(variants[0].rate) * kKibibyte / 1e6,
          .unit = "MB/s",
          .floor = Median(variants[1].rate) * kProducerRecordBytes / 1e6,
          .floor_title = "records of 100 B",
          .target = ">= 50 MB/s",
          .details = {}};
  row.reached = row.figure / kBulkMegabytesMin;
  AddDetails(variants, row);
  for (const size_t plain : {0, 1}) {
    const SampleRecords& samples = Samples(variants[plain].record_bytes);
    const std::string of = variants[plain].title + ": bare ";
    row.details.emplace_back(
        of + "puts /s",
        BarePutsPerSecond(scale.places.directory, samples, scale.measured_s));
    row.details.emplace_back(of + "reads /s",
                             BareReadsPerSecond(samples, scale.measured_s));
  }
  return row;
}

// Many encrypted shards, with TLS for the client and between the nodes.
Row MeasureKeyed(const Scale& scale) {
  Cluster cluster(scale.places, Cluster::Shape::kThreeWithTls,
                  {.has_client_tls = true});
  std::vector<Variant> variants(2, {.cluster = &cluster});
  variants[0].title = "encrypted";
  variants[0].options.stream_name = cluster.MakeEncryptedStream(kKeyedShards);
  variants[1].title = "unencrypted";
  variants[1].options.stream_name = cluster.MakeStream(kKeyedShards);
  MeasureInTurns(scale, variants);
  Row row{.name = "keyed",
          .title = "Producer, 1,000 encrypted shards, TLS",
          .figure = Median(variants[0].rate),
          .unit = "/s",
          .floor = Median(variants[1].rate),
          .floor_title = "unencrypted",
          .target = ">= 85 % of unencrypted",
          .details = {}};
  row.reached = row.figure / row.floor / kShareOfUnencryptedMin;
  AddDetails(variants, row);
  return row;
}

namespace {

// Runs the same loads against two clusters that differ in `feature`.
Row CompareClusters(const Scale& scale, const std::string& feature,
                    Cluster& with, Cluster& without) {
  std::vector<Variant> loads = {{.title = "64 in flight"},
                                {.title = "one at a time"},
                                {.title = "1 KiB in bulk"},
                                {.title = "100 B in bulk"}};
  loads[0].options.unanswered_records_max = kFewInFlight;
  loads[1].options.unanswered_records_max = 1;
  loads[3].record_bytes = kProducerRecordBytes;
  std::vector<Variant> variants;
  for (const Variant& load : loads) {
    for (Cluster* const cluster : {&with, &without}) {
      Variant& variant = variants.emplace_back(load);
      if (cluster == &with) variant.title += ", " + feature;
      variant.cluster = cluster;
      variant.options.stream_name = cluster->MakeStream(kProducerShards);
    }
  }
  MeasureInTurns(scale, variants);
  Row row{.title = "Producer, 64 in flight, " + feature + " between nodes",
          .figure = Median(variants[0].rate),
          .unit = "/s",
          .floor = Median(variants[1].rate),
          .floor_title = "without " + feature,
          .details = {}};
  AddDetails(variants, row);
  return row;
}

}  // namespace

// Nodes on several machines have TLS between them.
Row MeasureTls(const Scale& scale) {
  Cluster with(scale.places, Cluster::Shape::kThreeWithTls);
  Cluster without(scale.places, Cluster::Shape::kThreeProcesses);
  Row row = CompareClusters(scale, "TLS", with, without);
  row.name = "tls";
  row.target = ">= 80 % of that without";
  row.reached = row.figure / row.floor / kShareOfBareMin;
  return row;
}

Row MeasureLinks(const Scale& scale) {
  Cluster with(scale.places, Cluster::Shape::kThreeWithTls);
  Cluster without(scale.places, Cluster::Shape::kThreeWithTls,
                  {.lines = "peer_links: false\n"});
  Row row = CompareClusters(scale, "links", with, without);
  row.name = "links";
  row.target = "more than over gRPC";
  row.reached = row.figure / row.floor;
  return row;
}

}  // namespace trireme::bench
