// Rows about the disk: how many bytes a record costs there, and what a reader
// of old records does to the latency of puts.
#include <atomic>
#include <cstdint>
#include <list>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "client/subscriber.h"
#include "proto/common/check.h"
#include "tests/bench/echo.h"
#include "tests/bench/floors.h"
#include "tests/bench/producer_load.h"
#include "tests/bench/rows.h"

namespace trireme::bench {
namespace {

constexpr uint32_t kDiskRecordBytes = 1'024;
constexpr size_t kDiskNodes = 3;
constexpr double kStoredShareMax = 0.35;
constexpr double kHistoryP99TimesMax = 1.5;

struct DiskCase {
  const char* title;
  const char* compression;
  int shards;
  SampleKind kind;
};

// For each byte of data, on one node.
struct DiskCost {
  double stored = 0;
  double written = 0;
  ProducerResult put;
};

DiskCost MeasureDiskCase(const Scale& scale, const DiskCase& one) {
  Cluster cluster(scale.places, Cluster::Shape::kThreeProcesses,
                  {absl::StrCat("compression: ", one.compression, "\n")});
  client::ProducerOptions options;
  options.stream_name = cluster.MakeStream(one.shards);
  const double written_before = cluster.WrittenBytes();
  DiskCost cost;
  // Long enough for flushes to happen while records arrive.
  cost.put = RunProducer(cluster, options, Samples(kDiskRecordBytes, one.kind),
                         3 * scale.measured_s);
  // A node flushes when it stops, and its counter of written bytes is gone by
  // then. The growth of its files stands in for that last flush.
  const double written = cluster.WrittenBytes() - written_before;
  const double flushed = cluster.TableFileBytes();
  for (size_t node = 0; node < kDiskNodes; ++node) cluster.Terminate(node);
  const double stored = cluster.TableFileBytes();
  const auto data = static_cast<double>(cost.put.metrics.user_records_put *
                                        kDiskRecordBytes * kDiskNodes);
  cost.stored = stored / data;
  cost.written = (written + stored - flushed) / data;
  return cost;
}

// Reads every shard from its oldest record, as fast as it is pushed.
class BacklogReader {
 public:
  BacklogReader(Cluster& cluster, const std::string& stream) {
    for (const std::string& shard : cluster.Shards(stream)) {
      client::SubscriberOptions options;
      options.stream_name = stream;
      options.shard_id = shard;
      options.from = client::FromTrimHorizon();
      options.on_views = [this](const auto&, const auto& records) {
        records_ += records.size();
      };
      subscribers_.emplace_back(cluster.client(), std::move(options));
    }
  }

  uint64_t records() const { return records_; }

 private:
  std::atomic<uint64_t> records_ = 0;
  std::list<client::Subscriber> subscribers_;
};

}  // namespace

Row MeasureDisk(const Scale& scale) {
  const std::vector<DiskCase> cases = {
      {"JSON", "zstd", 4, SampleKind::kJson},
      {"JSON, compression off", "none", 4, SampleKind::kJson},
      {"JSON, 1,000 shards", "zstd", 1'000, SampleKind::kJson},
      {"JSON, 1,000 shards, compression off", "none", 1'000, SampleKind::kJson},
      {"random", "zstd", 4, SampleKind::kRandom},
      {"random, compression off", "none", 4, SampleKind::kRandom}};
  struct Figures {
    std::vector<double> stored, written, rate, cpu;
  };
  std::vector<Figures> all(cases.size());
  for (int repetition = 0; repetition < scale.repetitions; ++repetition) {
    for (size_t i = 0; i < cases.size(); ++i) {
      const DiskCost cost = MeasureDiskCase(scale, cases[i]);
      all[i].stored.push_back(cost.stored);
      all[i].written.push_back(cost.written);
      all[i].rate.push_back(cost.put.records_per_s);
      all[i].cpu.push_back(cost.put.cpu_us_per_record);
    }
  }
  Row row{.name = "disk",
          .title = "stored for each byte of JSON events",
          .figure = Median(all[0].stored),
          .unit = "B",
          .floor = Median(all[1].stored),
          .floor_title = "without compression",
          .target = "<= 0.35"};
  row.reached = kStoredShareMax / row.figure;
  for (size_t i = 0; i < cases.size(); ++i) {
    const std::string of = absl::StrCat(cases[i].title, ": ");
    row.details.emplace_back(of + "stored", Median(all[i].stored));
    row.details.emplace_back(of + "written", Median(all[i].written));
    row.details.emplace_back(of + "/s", Median(all[i].rate));
    row.details.emplace_back(of + "CPU us/record", Median(all[i].cpu));
  }
  return row;
}

// Flushes bypass the page cache, so a backlog that is read for the first time
// comes from the disk, as one that exceeds the machine's memory would.
Row MeasureHistory(const Scale& scale) {
  const Echo echo(scale.places, Echo::Kind::kDurable, 1);
  std::vector<double> alone, beside, echo_alone, echo_beside, read_rates;
  std::vector<double> echo_beside_bare;
  for (int repetition = 0; repetition < scale.repetitions; ++repetition) {
    Cluster cluster(scale.places, Cluster::Shape::kThreeProcesses,
                    {"memory: 512MiB\n"});
    client::ProducerOptions backlog;
    backlog.stream_name = cluster.MakeStream(1);
    const uint64_t records =
        RunProducer(cluster, backlog, Samples(kDiskRecordBytes),
                    8 * scale.measured_s)
            .metrics.user_records_put;
    const PacedLoad load{.stream = cluster.MakeStream(4)};
    const Channels channels = cluster.ConnectToLeader(load.stream);
    const auto p99 = [&](const Channels& to) {
      return Percentile(RunPaced(to, load, scale.measured_s).latencies_ms,
                        0.99);
    };
    p99(echo.channels());  // The last flush of the backlog ends meanwhile.
    echo_alone.push_back(p99(echo.channels()));
    alone.push_back(p99(channels));
    std::optional<BacklogReader> reader(std::in_place, cluster,
                                        backlog.stream_name);
    beside.push_back(p99(channels));
    read_rates.push_back(static_cast<double>(reader->records()) *
                         kDiskRecordBytes / 1e6 / scale.measured_s);
    // The echo shares only the machine with the reader.
    echo_beside.push_back(p99(echo.channels()));
    CHECK(reader->records() < records, "the reader has run out of records");
    reader.reset();
    const BareReplay bare{
        read_rates.back(),
        cluster.TableFileBytes() /
            static_cast<double>(records * kDiskRecordBytes * kDiskNodes),
        3 * scale.measured_s};
    RunBareReplay(scale.places.directory, bare,
                  [&] { echo_beside_bare.push_back(p99(echo.channels())); });
  }
  Row row{
      .name = "history",
      .title = "ack p99 at 1,000/s while a backlog is read",
      .figure = Median(beside),
      .unit = "ms",
      .floor = Median(alone),
      .floor_title = "without the reader",
      .target = "<= 1.5 times that without",
      .details = {{"read MB/s", Median(read_rates)},
                  {"durable echo p99 ms", Median(echo_alone)},
                  {"with the reader", Median(echo_beside)},
                  {"times", MedianRatio(echo_beside, echo_alone)},
                  {"with a bare replay", Median(echo_beside_bare)},
                  {"its times", MedianRatio(echo_beside_bare, echo_alone)}}};
  row.reached = kHistoryP99TimesMax / MedianRatio(beside, alone);
  return row;
}

}  // namespace trireme::bench
