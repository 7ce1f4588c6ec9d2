#include "tests/bench/producer_load.h"

#include <atomic>
#include <ctime>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "proto/common/check.h"

namespace trireme::bench {
namespace {

constexpr int kProducerKeys = 19'997;  // Enough for 1,000 shards.

double OwnCpuMilliseconds() {
  return static_cast<double>(std::clock()) * 1e3 / CLOCKS_PER_SEC;
}

}  // namespace

ProducerResult RunProducer(Cluster& cluster,
                           const client::ProducerOptions& options,
                           const SampleRecords& samples, double seconds) {
  std::vector<std::string> keys(kProducerKeys);
  for (int i = 0; i < kProducerKeys; ++i) keys[i] = absl::StrCat("key-", i);
  std::atomic<uint64_t> written = 0;
  client::Producer producer(cluster.client(), options);
  const double cpu_before = cluster.CpuMilliseconds();
  const double switches_before = cluster.ContextSwitches();
  const double own_cpu_before = OwnCpuMilliseconds();
  const int64_t start = SteadyNow();
  const int64_t ends = start + static_cast<int64_t>(seconds * 1e9);
  for (size_t i = 0; SteadyNow() < ends; ++i) {
    Must(producer.Put({keys[i % keys.size()], std::string(samples[i])},
                      [&](const absl::StatusOr<client::PutOutcome>& outcome) {
                        if (outcome.ok()) ++written;
                      }),
         "Put");
  }
  producer.Close();
  const auto count = static_cast<double>(written.load());
  ProducerResult result;
  result.records_per_s =
      count / (static_cast<double>(SteadyNow() - start) / 1e9);
  result.cpu_us_per_record =
      (cluster.CpuMilliseconds() - cpu_before) * 1e3 / count;
  result.switches_per_record =
      (cluster.ContextSwitches() - switches_before) / count;
  result.own_cpu_us_per_record =
      (OwnCpuMilliseconds() - own_cpu_before) * 1e3 / count;
  result.metrics = producer.metrics();
  CHECK(result.metrics.user_records_failed == 0, "records failed");
  return result;
}

}  // namespace trireme::bench
