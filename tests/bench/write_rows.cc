// Rows about putting records: batched, one at a time, alone.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "tests/bench/echo.h"
#include "tests/bench/floors.h"
#include "tests/bench/rows.h"

namespace trireme::bench {
namespace {

constexpr uint32_t kWriteRecordBytes = 1024;
constexpr int kWriteShards = 8;
constexpr int kWriteInFlight = 64;
constexpr int kCellWarmUps = 8;
constexpr double kFloorSeconds = 1;
constexpr double kMegabytesPerSecondMin = 100;
constexpr double kShareOfLogFloorMin = 0.25;
constexpr double kShareOfPlainMin = 0.8;  // Of exactly-once puts.
constexpr double kShareOfUnsealedMin = 0.85;
constexpr double kShareOfOneCellMin = 0.85;
constexpr double kShareOfEchoMin = 0.8;
constexpr double kTimesUnaryMin = 2;
constexpr double kAckP50MsMax = 2;
constexpr double kAckP99MsMax = 10;

double Megabytes(uint64_t records) {
  return static_cast<double>(records) * kWriteRecordBytes / 1e6;
}

StreamLoad BatchedLoad(std::string stream) {
  return {.stream = std::move(stream),
          .calls = 4,
          .in_flight = 6,
          .records = 500,
          .record_bytes = kWriteRecordBytes};
}

// The second load by turns with the first one, which is the floor.
Row MeasureBeside(const Scale& scale, const Channels& channels,
                  const StreamLoad& plain, const StreamLoad& other) {
  const auto megabytes_per_second = [&](const StreamLoad& load) {
    const LoadResult result = RunStream(
        channels, load, {.warm_up_s = 0.3, .measured_s = scale.measured_s});
    return Megabytes(result.records) / result.seconds;
  };
  std::vector<double> figures, floors;
  for (int i = 0; i < scale.repetitions; ++i) {
    floors.push_back(megabytes_per_second(plain));
    figures.push_back(megabytes_per_second(other));
  }
  return {.figure = Median(figures),
          .unit = "MB/s",
          .floor = Median(floors),
          .details = {}};
}

}  // namespace

Row MeasureIngest(const Scale& scale) {
  Cluster cluster(scale.places, scale.shape);
  const Channels channels = cluster.Connect(4);
  const StreamLoad load = BatchedLoad(cluster.MakeStream(kWriteShards));
  std::vector<double> rates, floors, cpu, p50, p99;
  uint64_t refused = 0;
  for (int i = 0; i < scale.repetitions; ++i) {
    floors.push_back(
        ThreeFoldLogMegabytesPerSecond(scale.places.directory, kFloorSeconds));
    const double cpu_before = cluster.CpuMilliseconds();
    // All of it is counted, so that CPU and records belong together.
    const LoadResult result = RunStream(
        channels, load, {.warm_up_s = 0, .measured_s = scale.measured_s});
    const double megabytes = Megabytes(result.records);
    rates.push_back(megabytes / result.seconds);
    cpu.push_back((cluster.CpuMilliseconds() - cpu_before) / megabytes);
    p50.push_back(Percentile(result.latencies_ms, 0.5));
    p99.push_back(Percentile(result.latencies_ms, 0.99));
    refused += result.failed;
  }
  Row row{.name = "ingest",
          .title = "batched ingest, RF 3, fsync, 1 KiB",
          .figure = Median(rates),
          .unit = "MB/s",
          .floor = Median(floors),
          .floor_title = "bare three-fold log",
          .target = "100 MB/s or 25 % of the floor",
          .details = {}};
  row.reached = row.figure / std::min(kMegabytesPerSecondMin,
                                      row.floor * kShareOfLogFloorMin);
  row.details = {{"CPU ms/MB", Median(cpu)},
                 {"request p50 ms", Median(p50)},
                 {"p99 ms", Median(p99)},
                 {"refused records", static_cast<double>(refused)},
                 {"loopback TCP MB/s", LoopbackMegabytesPerSecond(0.5)}};
  return row;
}

Row MeasureExactlyOnce(const Scale& scale) {
  Cluster cluster(scale.places, scale.shape);
  const StreamLoad plain = BatchedLoad(cluster.MakeStream(kWriteShards));
  StreamLoad once = plain;
  once.exactly_once = true;
  Row row = MeasureBeside(scale, cluster.Connect(4), plain, once);
  row.name = "once";
  row.title = "the same, each record exactly once";
  row.floor_title = "at least once";
  row.target = "80 % of at least once";
  row.reached = row.figure / (row.floor * kShareOfPlainMin);
  return row;
}

Row MeasureEncrypted(const Scale& scale) {
  Cluster cluster(scale.places, scale.shape);
  const StreamLoad plain = BatchedLoad(cluster.MakeStream(kWriteShards));
  const StreamLoad sealed =
      BatchedLoad(cluster.MakeEncryptedStream(kWriteShards));
  Row row = MeasureBeside(scale, cluster.Connect(4), plain, sealed);
  row.name = "encrypted";
  row.title = "the same, encrypted at rest";
  row.floor_title = "plain";
  row.target = "85 % of plain";
  row.reached = row.figure / (row.floor * kShareOfUnsealedMin);
  return row;
}

// Each share is the median of the repetitions' ratios, because the machine's
// speed changes more between repetitions than within one.
Row MeasureUnary(const Scale& scale) {
  Cluster cluster(scale.places, scale.shape);
  const Echo bare(scale.places, Echo::Kind::kBare, 2);
  const Echo durable(scale.places, Echo::Kind::kDurable, 2);
  const Echo forwarding(scale.places, Echo::Kind::kForwarding, 1);
  const Channels channels = cluster.Connect(2);
  const std::string stream = cluster.MakeStream(kWriteShards);
  // Where the client library would send them, by as many as the echoes have.
  const Channels to_leader = {cluster.ConnectToLeader(stream).front(),
                              cluster.ConnectToLeader(stream).front()};
  const LoadTimes times{.measured_s = scale.measured_s};
  uint64_t failed = 0;
  const auto rate_of = [&](const Channels& to) {
    const LoadResult result =
        RunUnary(to, stream, kWriteRecordBytes, kWriteInFlight, times);
    failed += result.failed;
    return result.RecordsPerSecond();
  };
  std::vector<double> spread, at_leader, of_bare, of_durable, of_forwarding;
  for (int i = 0; i < scale.repetitions; ++i) {
    of_bare.push_back(rate_of(bare.channels()));
    at_leader.push_back(rate_of(to_leader));
    of_durable.push_back(rate_of(durable.channels()));
    spread.push_back(rate_of(channels));
    of_forwarding.push_back(rate_of(forwarding.channels()));
  }
  Row row{.name = "unary",
          .title = "PutRecord, 64 in flight, 1 KiB",
          .figure = Median(spread),
          .unit = "/s",
          .floor = Median(of_durable),
          .floor_title = "durable echo",
          .target = ">= 80 % of the durable echo",
          .details = {}};
  row.reached = MedianRatio(spread, of_durable) / kShareOfEchoMin;
  row.details = {{"share", MedianRatio(spread, of_durable)},
                 {"all at the leader /s", Median(at_leader)},
                 {"its share", MedianRatio(at_leader, of_durable)},
                 {"forwarding echo /s", Median(of_forwarding)},
                 {"its share", MedianRatio(of_forwarding, of_durable)},
                 {"bare echo /s", Median(of_bare)},
                 {"failed", static_cast<double>(failed)}};
  return row;
}

Row MeasureBidirectional(const Scale& scale) {
  Cluster cluster(scale.places, scale.shape);
  const Channels channels = cluster.Connect(2);
  const std::string stream = cluster.MakeStream(kWriteShards);
  const LoadTimes times{.measured_s = scale.measured_s};
  const StreamLoad load{.stream = stream,
                        .calls = 1,
                        .in_flight = kWriteInFlight,
                        .records = 1,
                        .record_bytes = kWriteRecordBytes};
  std::vector<double> rates, unary, ratios, p50, p99;
  uint64_t failed = 0;
  for (int i = 0; i < scale.repetitions; ++i) {
    unary.push_back(
        RunUnary(channels, stream, kWriteRecordBytes, kWriteInFlight, times)
            .RecordsPerSecond());
    const LoadResult result = RunStream(channels, load, times);
    rates.push_back(result.RecordsPerSecond());
    ratios.push_back(rates.back() / unary.back());
    p50.push_back(Percentile(result.latencies_ms, 0.5));
    p99.push_back(Percentile(result.latencies_ms, 0.99));
    failed += result.failed;
  }
  Row row{.name = "stream",
          .title = "PutRecordsStream, 64 in flight",
          .figure = Median(rates),
          .unit = "/s",
          .floor = Median(unary),
          .floor_title = "PutRecord",
          .target = ">= 2x PutRecord",
          .details = {}};
  row.reached = Median(ratios) / kTimesUnaryMin;
  row.details = {{"p50 ms", Median(p50)},
                 {"p99 ms", Median(p99)},
                 {"failed", static_cast<double>(failed)}};
  return row;
}

Row MeasureAck(const Scale& scale) {
  Cluster cluster(scale.places, scale.shape);
  const Channels channels = cluster.Connect(1);
  const std::string stream = cluster.MakeStream(kWriteShards);
  std::vector<double> p50, p99, sync, trip;
  for (int i = 0; i < scale.repetitions; ++i) {
    sync.push_back(FdatasyncMilliseconds(scale.places.directory, 0.3));
    trip.push_back(LoopbackRoundTripMilliseconds(0.2));
    const LoadResult result =
        RunUnary(channels, stream, kWriteRecordBytes, /*in_flight=*/1,
                 {.measured_s = scale.measured_s});
    p50.push_back(Percentile(result.latencies_ms, 0.5));
    p99.push_back(Percentile(result.latencies_ms, 0.99));
  }
  Row row{.name = "ack",
          .title = "ack p50, 1 in flight, 1 KiB",
          .figure = Median(p50),
          .unit = "ms",
          .floor = Median(sync) + Median(trip),
          .floor_title = "fdatasync + loopback round trip",
          .floor_is_least = true,
          .target = "p50 <= 2 ms, p99 <= 10 ms",
          .details = {}};
  row.reached = std::min(kAckP50MsMax / row.figure, kAckP99MsMax / Median(p99));
  row.details = {{"p99 ms", Median(p99)},
                 {"fdatasync p50 ms", Median(sync)},
                 {"round trip p50 ms", Median(trip)}};
  return row;
}

// At 12 MB/s new stores begin their first flush after 11 seconds.
Row MeasureFlush(const Scale& scale) {
  constexpr double kHalfSeconds = 9;
  std::vector<double> before, during;
  for (int i = 0; i < scale.repetitions; ++i) {
    Cluster cluster(scale.places, Cluster::Shape::kThreeProcesses);
    const std::string stream = cluster.MakeStream(kWriteShards);
    const Channels channels = cluster.ConnectToLeader(stream);
    for (std::vector<double>* const p99 : {&before, &during}) {
      const LoadResult result = RunPaced(channels,
                                         {.stream = stream,
                                          .calls_per_s = 200,
                                          .records = 15,
                                          .record_bytes = 4096},
                                         kHalfSeconds);
      p99->push_back(Percentile(result.latencies_ms, 0.99));
    }
  }
  Row row{.name = "flush",
          .title = "ack p99, 12 MB/s, stores flush",
          .figure = Median(during),
          .unit = "ms",
          .floor = Median(before),
          .floor_title = "before they do",
          .floor_is_least = true,
          .target = "<= 10 ms",
          .details = {}};
  row.reached = kAckP99MsMax / row.figure;
  return row;
}

// By turns: a cluster of one cell, and one of two on the same machine.
Row MeasureCells(const Scale& scale) {
  constexpr int kConnections = 6;  // One to each process of the second.
  Cluster one(scale.places, Cluster::Shape::kThreeProcesses);
  Cluster two(scale.places, Cluster::Shape::kThreeProcesses);
  two.AddCell();
  struct Side {
    Cluster& cluster;
    Channels channels = cluster.Connect(kConnections);
    StreamLoad load = BatchedLoad(cluster.MakeStream(2 * kWriteShards));
    std::vector<double> rates = {};
    std::vector<double> cpu = {};

    void Measure(const Scale& scale) {
      const double cpu_before = cluster.CpuMilliseconds();
      const LoadResult result = RunStream(
          channels, load, {.warm_up_s = 0, .measured_s = scale.measured_s});
      const double megabytes = Megabytes(result.records);
      rates.push_back(megabytes / result.seconds);
      cpu.push_back((cluster.CpuMilliseconds() - cpu_before) / megabytes);
    }
    void Forget() {
      rates.clear();
      cpu.clear();
    }
  };
  Side of_one{one};
  Side of_two{two};
  // Memory that a process touches for the first time costs the kernel more than
  // the records: six processes need longer until they have it.
  for (int i = -kCellWarmUps; i < scale.repetitions; ++i) {
    of_one.Measure(scale);
    of_two.Measure(scale);
    if (i >= 0) continue;
    of_one.Forget();
    of_two.Forget();
  }
  Row row{.name = "cells",
          .title = "the same through two cells on one machine",
          .figure = Median(of_two.rates),
          .unit = "MB/s",
          .floor = Median(of_one.rates),
          .floor_title = "through one cell",
          .target = "0.85 of one cell's rate",
          .details = {}};
  row.reached = row.figure / row.floor / kShareOfOneCellMin;
  row.details = {{"CPU ms/MB", Median(of_two.cpu)},
                 {"of one cell", Median(of_one.cpu)}};
  return row;
}

}  // namespace trireme::bench
