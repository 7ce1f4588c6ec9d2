// The row about a channel: how fast it delivers a backlog of 1 KiB JSON
// records, beside how fast they were ingested, and how late the records of
// 1,000 busy shards are.
#include <sys/stat.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <random>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "client/producer.h"
#include "proto/common/check.h"
#include "tests/bench/rows.h"

namespace trireme::bench {
namespace {

constexpr int kFewShards = 8;
constexpr int kBusyShards = 1'000;
constexpr int kBusyFreshnessSeconds = 5;
constexpr double kBusySeconds = 20;
constexpr double kBusyRecordsPerSecond = 5'000;
constexpr double kLateSecondsMax = 10;
constexpr absl::string_view kEventStart = R"({"put_ms":)";
constexpr size_t kMillisecondDigits = 13;

// The fields after the time. Together they make about 1 KiB.
std::vector<std::string> EventBodies() {
  std::mt19937_64 random(static_cast<uint64_t>(SteadyNow()));
  std::vector<std::string> bodies(1'000);
  for (std::string& body : bodies) {
    for (int i = 0; body.size() < 970; ++i) {
      absl::StrAppend(&body, ",\"count_", i, "\":", random() % 100'000,
                      ",\"note_", i, "\":\"", absl::Hex(random()), "\"");
    }
    body.push_back('}');
  }
  return bodies;
}

// Returns how many were put. A rate of 0 means as fast as possible.
uint64_t PutEvents(Cluster& cluster, const std::string& stream, double seconds,
                   double rate) {
  static const std::vector<std::string> bodies = EventBodies();
  client::ProducerOptions options;
  options.stream_name = stream;
  client::Producer producer(cluster.client(), options);
  const absl::Time start = absl::Now();
  uint64_t count = 0;
  for (absl::Time now = start; now < start + absl::Seconds(seconds);
       now = absl::Now(), ++count) {
    if (rate > 0)
      absl::SleepFor(start + absl::Seconds(static_cast<double>(count) / rate) -
                     now);
    Must(producer.Put({absl::StrCat(count),
                       absl::StrCat(kEventStart, absl::ToUnixMillis(now),
                                    bodies[count % bodies.size()])},
                      [](const absl::StatusOr<client::PutOutcome>&) {}),
         "Put");
  }
  producer.Close();
  CHECK(producer.metrics().user_records_failed == 0, "records failed");
  return count;
}

// The channel and its bucket have the stream's name.
void MakeChannel(Cluster& cluster, const std::string& stream, int freshness_s) {
  std::filesystem::create_directories(cluster.buckets() + "/" + stream);
  v1::CreateChannelRequest request;
  request.set_channel_name(stream);
  request.set_stream_name(stream);
  request.set_from_trim_horizon(true);
  request.mutable_settings()->set_bucket(stream);
  request.mutable_settings()->set_freshness_seconds(
      static_cast<uint32_t>(freshness_s));
  Must(cluster.client().CreateChannel(request).status(), "CreateChannel");
}

void AwaitDelivery(Cluster& cluster, const std::string& name, uint64_t count) {
  while (true) {
    const auto channel = cluster.client().DescribeChannel(name);
    Must(channel.status(), "DescribeChannel");
    if (channel->delivered_records() >= count) return;
    absl::SleepFor(absl::Milliseconds(50));
  }
}

// The longest time from a put to the end of its object, in seconds.
double LongestDelay(const std::string& bucket, uint64_t expected) {
  absl::Duration longest;
  uint64_t lines = 0;
  for (const auto& entry :
       std::filesystem::recursive_directory_iterator(bucket)) {
    struct stat file = {};
    if (!entry.is_regular_file() || stat(entry.path().c_str(), &file) != 0)
      continue;
    std::ifstream in(entry.path());
    for (std::string line; std::getline(in, line);) {
      int64_t put_ms = 0;
      if (!absl::SimpleAtoi(line.substr(kEventStart.size(), kMillisecondDigits),
                            &put_ms))
        continue;
      ++lines;
      longest = std::max(longest, absl::TimeFromTimespec(file.st_ctim) -
                                      absl::FromUnixMillis(put_ms));
    }
  }
  CHECK(lines >= expected, "records are missing from the bucket");
  return absl::ToDoubleSeconds(longest);
}

}  // namespace

Row MeasureChannel(const Scale& scale) {
  Cluster cluster(scale.places, scale.shape);
  std::vector<double> ingested, delivered, cpu;
  for (int i = 0; i < scale.repetitions; ++i) {
    const std::string stream = cluster.MakeStream(kFewShards);
    const absl::Time start = absl::Now();
    const uint64_t count = PutEvents(cluster, stream, 5 * scale.measured_s, 0);
    const absl::Time middle = absl::Now();
    const double cpu_before = cluster.CpuMilliseconds();
    MakeChannel(cluster, stream, 1);
    AwaitDelivery(cluster, stream, count);
    const auto records = static_cast<double>(count);
    ingested.push_back(records / absl::ToDoubleSeconds(middle - start));
    delivered.push_back(records / absl::ToDoubleSeconds(absl::Now() - middle));
    cpu.push_back((cluster.CpuMilliseconds() - cpu_before) * 1e3 / records);
    Must(cluster.client().DeleteChannel(stream), "DeleteChannel");
    std::filesystem::remove_all(cluster.buckets() + "/" + stream);
  }
  const std::string busy = cluster.MakeStream(kBusyShards);
  MakeChannel(cluster, busy, kBusyFreshnessSeconds);
  const uint64_t count =
      PutEvents(cluster, busy, kBusySeconds, kBusyRecordsPerSecond);
  AwaitDelivery(cluster, busy, count);
  const double delay = LongestDelay(cluster.buckets() + "/" + busy, count);
  return {
      .name = "channel",
      .title = "1 KiB JSON delivered by a channel",
      .figure = Median(delivered),
      .unit = "records/s",
      .floor = Median(ingested),
      .floor_title = "ingested",
      .target = ">= ingest; 1,000 shards within freshness + 10 s",
      .reached = std::min(Median(delivered) / Median(ingested),
                          (kBusyFreshnessSeconds + kLateSecondsMax) / delay),
      .details = {{"CPU us/record", Median(cpu)},
                  {"1,000 shards, freshness 5 s: longest delay s", delay},
                  {"cluster RSS MB", cluster.ResidentBytes() / 1e6}}};
}

}  // namespace trireme::bench
