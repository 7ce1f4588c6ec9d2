// What those who put notice while replicas are compared.
#include <atomic>
#include <thread>
#include <vector>

#include "tests/bench/rows.h"

namespace trireme::bench {
namespace {

constexpr uint32_t kVerifyRecordBytes = 1024;
constexpr int kVerifyShards = 8;
constexpr int kVerifyCallsPerSecond = 500;
constexpr double kVerifyP99MsMax = 10;

// Compares again and again until told to stop; at least once.
class Comparing {
 public:
  explicit Comparing(client::Client& client)
      : thread_([this, &client] {
          do {
            Compare(client);
          } while (!stop_);
        }) {}
  // Of one node: bytes read a second.
  double Stop() {
    stop_ = true;
    thread_.join();
    return bytes_ / seconds_;
  }

 private:
  void Compare(client::Client& client) {
    const int64_t start = SteadyNow();
    bool same = true;
    const absl::Status status =
        client.VerifyGroups({}, [&](const v1::VerifyGroupsResponse& news) {
          if (!news.has_group()) return;
          same = same && news.group().result() == v1::SAME;
          bytes_ += static_cast<double>(news.group().byte_count());
        });
    Must(status, "VerifyGroups");
    Must(same ? absl::OkStatus() : absl::InternalError("they differ"),
         "the replicas");
    seconds_ += static_cast<double>(SteadyNow() - start) / 1e9;
  }

  std::atomic<bool> stop_{false};
  double bytes_ = 0;
  double seconds_ = 0;
  std::thread thread_;  // Last.
};

}  // namespace

Row MeasureVerify(const Scale& scale) {
  Cluster cluster(scale.places, Cluster::Shape::kThreeProcesses);
  const Channels channels = Connect(cluster.address(0), 2);
  const std::string stream = cluster.MakeStream(kVerifyShards);
  cluster.Spread(stream);
  const StreamLoad fill{.stream = stream,
                        .calls = 2,
                        .in_flight = 8,
                        .records = 500,
                        .record_bytes = kVerifyRecordBytes};
  double written = 0;
  while (written < scale.verify_megabytes * 1e6) {
    const LoadResult filled = RunStream(channels, fill, {.measured_s = 1});
    written += static_cast<double>(filled.records) * kVerifyRecordBytes;
  }
  const PacedLoad load{.stream = stream, .calls_per_s = kVerifyCallsPerSecond};
  std::vector<double> p99, calm_p50, calm_p99, p50, read_mb;
  for (int i = 0; i < scale.repetitions; ++i) {
    const LoadResult calm = RunPaced(channels, load, scale.measured_s);
    Comparing comparing(cluster.client());
    const LoadResult result = RunPaced(channels, load, scale.measured_s);
    read_mb.push_back(comparing.Stop() / 1e6);
    calm_p50.push_back(Percentile(calm.latencies_ms, 0.5));
    calm_p99.push_back(Percentile(calm.latencies_ms, 0.99));
    p50.push_back(Percentile(result.latencies_ms, 0.5));
    p99.push_back(Percentile(result.latencies_ms, 0.99));
  }
  Row row{.name = "verify",
          .title = "500 puts/s while all replicas are compared, p99",
          .figure = Median(p99),
          .unit = "ms",
          .floor = Median(calm_p99),
          .floor_title = "while they are not",
          .target = "p99 <= 10 ms",
          .details = {}};
  row.reached = kVerifyP99MsMax / row.figure;
  row.details = {{"p50 ms", Median(p50)},
                 {"p50 ms without", Median(calm_p50)},
                 {"each node reads MB/s", Median(read_mb)}};
  return row;
}

}  // namespace trireme::bench
