// The driver of the C++ library for tests/bench/peers/compare. jobs.py
// describes the protocol. Arguments: the addresses, and optionally a CA's file.
#include <atomic>
#include <cstdlib>
#include <deque>
#include <fstream>
#include <iostream>
#include <nlohmann/json.hpp>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/synchronization/mutex.h"
#include "absl/synchronization/notification.h"
#include "client/producer.h"
#include "client/subscriber.h"

namespace trireme::bench {
namespace {

constexpr absl::string_view kKeyPrefix = "key-";

[[noreturn]] void Fail(absl::string_view message) {
  std::cerr << "peer_load: " << message << '\n';
  std::_Exit(EXIT_FAILURE);
}

void Require(const absl::Status& status) {
  if (!status.ok()) Fail(status.ToString());
}

struct Job {
  explicit Job(const nlohmann::json& json)
      : stream(json.at("stream")),
        size(json.at("size")),
        keys(json.at("keys")),
        count(json.at("count")),
        in_flight(json.at("in_flight")) {
    std::ostringstream content;
    content << std::ifstream(json.at("file").get<std::string>()).rdbuf();
    samples = std::move(content).str();
    sample_count = static_cast<uint32_t>(samples.size() / size);
  }

  absl::string_view Data(uint32_t number) const {
    return {samples.data() + size_t{number % sample_count} * size, size};
  }

  std::string stream;
  uint32_t size, keys, count, in_flight;
  std::string samples;
  uint32_t sample_count = 0;
};

void AwaitStart() {
  std::cout << "ready\n" << std::flush;
  std::string line;
  if (!std::getline(std::cin, line)) Fail("the input has ended");
}

void Finish() { std::cout << "{}\n" << std::flush; }

void Put(client::Client& client, const Job& job) {
  std::vector<std::string> keys(job.keys);
  for (uint32_t i = 0; i < job.keys; ++i) keys[i] = absl::StrCat(kKeyPrefix, i);
  client::ProducerOptions options;
  options.stream_name = job.stream;
  if (job.in_flight > 0) options.unanswered_records_max = job.in_flight;
  client::Producer producer(client, options);
  for (uint32_t i = 0; i < job.count; ++i) {
    if (i == job.keys) {
      Require(producer.Flush());
      AwaitStart();
    }
    // Flush reports the failures.
    Require(producer.Put({keys[i % job.keys], std::string(job.Data(i))},
                         /*done=*/nullptr));
  }
  Require(producer.Flush());
  Finish();
}

// Verifies the content of one shard's records, and the order of each key's.
class Checker {
 public:
  explicit Checker(const Job& job) : job_(job), rounds_(job.keys) {}

  void Check(absl::string_view key, absl::string_view data) {
    uint32_t index = 0;
    for (const char digit : key.substr(kKeyPrefix.size()))
      index = index * 10 + static_cast<uint32_t>(digit - '0');
    const uint32_t number = index + rounds_.at(index)++ * job_.keys;
    if (number >= job_.count || data != job_.Data(number))
      Fail(absl::StrCat("record ", number, " differs from the one put"));
  }

 private:
  const Job& job_;
  std::vector<uint32_t> rounds_;  // The number of records so far, by key.
};

void Read(client::Client& client, const Job& job) {
  const auto shards = client.ListShards(job.stream);
  Require(shards.status());
  std::atomic<size_t> seen = 0;
  absl::Notification done;
  std::deque<client::Subscriber> subscribers;
  AwaitStart();
  for (const v1::Shard& shard : *shards) {
    client::SubscriberOptions options;
    options.stream_name = job.stream;
    options.shard_id = shard.shard_id();
    options.from = client::FromTrimHorizon();
    options.on_views = [&, checker = Checker(job)](
                           const v1::SubscribeToShardEvent& /*event*/,
                           const client::RecordViews& records) mutable {
      for (const client::RecordView& record : records)
        checker.Check(record.partition_key(), record.data());
      const size_t count = records.size();
      if (count > 0 && seen.fetch_add(count) + count == job.count)
        done.Notify();
    };
    options.on_end = [](const absl::Status& status) {
      if (!absl::IsCancelled(status)) Require(status);
    };
    subscribers.emplace_back(client, std::move(options));
  }
  done.WaitForNotification();
  Finish();
}

void Run(const std::vector<std::string>& arguments) {
  // The command line does the same (client/cli/main.cc).
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
  if (arguments.empty()) Fail("tests/bench/peers/compare runs this program");
  client::ClientOptions options;
  options.endpoints = absl::StrSplit(arguments[0], ',');
  if (arguments.size() > 1) options.tls.emplace().ca = arguments[1];
  const auto client = client::Client::Create(std::move(options));
  Require(client.status());
  for (std::string line; std::getline(std::cin, line);) {
    const auto json = nlohmann::json::parse(line);
    (json.at("verb") == "put" ? Put : Read)(**client, Job(json));
  }
}

}  // namespace
}  // namespace trireme::bench

int main(int argc, char** argv) {
  trireme::bench::Run({argv + 1, argv + argc});
}
