// What a cluster costs as it grows from one cell to a hundred, in the
// simulator: the product's own loops, logs and Raft cores in one thread, whose
// processor time is shared out among the nodes. The simulated disks, clocks and
// network are in the figures, the same for each envelope and each write. And
// what every node keeps and looks through of the cluster's streams, as their
// shards grow.
#include <CLI/CLI.hpp>
#include <cstdint>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_format.h"
#include "nlohmann/json.hpp"
#include "proto/common/check.h"
#include "server/streams/leader/stream_steps.h"
#include "spdlog/spdlog.h"
#include "storage/base/entry_payload.h"
#include "storage/base/record.h"
#include "storage/state/state_machine.h"
#include "tests/sim/sim_cluster.h"
#include "tests/sim/stream_commands.h"

namespace trireme::sim {
namespace {

constexpr uint32_t kGroupsOfCell = 2;

double CpuMicros() {
  return static_cast<double>(std::clock()) * 1e6 / CLOCKS_PER_SEC;
}

struct Cost {
  double cpu_us = 0;
  double envelopes = 0;

  Cost operator-(const Cost& other) const {
    return {cpu_us - other.cpu_us, envelopes - other.envelopes};
  }
  Cost operator/(double by) const { return {cpu_us / by, envelopes / by}; }
};

SimClusterOptions OptionsFor(int cells) {
  SimClusterOptions options;
  options.cells = cells;
  options.node = SmallNodes(1 + kGroupsOfCell);
  options.node.groups_to_add = kGroupsOfCell * static_cast<uint32_t>(cells - 1);
  return options;
}

class ScalingBench {
 public:
  explicit ScalingBench(int cells) : cluster_(OptionsFor(cells)) {
    cluster_.StartAll();
    std::vector<AddedGroups> added;
    for (int cell = 1; cell < cells; ++cell) {
      AddedGroups& groups = added.emplace_back();
      groups.until = 1 + kGroupsOfCell * (static_cast<uint32_t>(cell) + 1);
      for (int i = 0; i < SimCluster::kNodes; ++i) {
        const SimNode& node = cluster_.node(cell * SimCluster::kNodes + i);
        groups.founders[node.id()] = node.incarnation();
        groups.joined[node.id()] = {};
      }
    }
    if (!added.empty()) cluster_.SetAddedGroups(std::move(added));
    CHECK(
        cluster_.RunUntil([this] { return cluster_.AllServe(); }, 60 * kSecond),
        "not all groups have a leader");
    cluster_.Run(5 * kSecond);
  }

  // Of a node, in a second in which nobody wants anything.
  Cost MeasureIdle(int seconds) {
    const Cost before = Now();
    cluster_.Run(seconds * kSecond);
    idle_ = (Now() - before) / seconds;
    return idle_ / cluster_.node_count();
  }

  // Of a record, on top of that: each node is given some for all groups in
  // turn, so that most have a hop to go.
  Cost MeasureRecords(int of_each_node) {
    const uint32_t groups = cluster_.group_count() - 1;
    return Measure(of_each_node * cluster_.node_count(), [&](int number) {
      const int node = number % cluster_.node_count();
      const int round = number / cluster_.node_count();
      Put(node, GroupId(1 + static_cast<uint32_t>(node + round * 7) % groups));
      if (node + 1 == cluster_.node_count()) cluster_.Run(10 * kMillisecond);
    });
  }

  // Of a change that all nodes hear of, one after the other.
  Cost MeasureChanges(int count) {
    return Measure(count, [&](int) {
      Put(0, kMetaGroup);
      cluster_.Run(10 * kMillisecond);
    });
  }

 private:
  Cost Measure(int count, absl::FunctionRef<void(int number)> put) {
    const Cost before = Now();
    const Micros start = cluster_.events().now();
    acked_ = 0;
    for (int i = 0; i < count; ++i) put(i);
    CHECK(cluster_.RunUntil([&] { return acked_ == count; }, 10 * kSecond),
          "not all records were acknowledged");
    const double seconds =
        static_cast<double>(cluster_.events().now() - start) / kSecond;
    const Cost all = Now() - before;
    return (all - idle_ / (1 / seconds)) / count;
  }

  Cost Now() const {
    return {CpuMicros(), static_cast<double>(cluster_.network().envelopes())};
  }

  void Put(int at, GroupId group) {
    const ShardKey shard{StreamId(1), ShardIndex(0)};
    auto body = std::make_shared<ProposalBody>();
    PutBatch& put = body->puts.emplace_back();
    put.shard = shard;
    put.record_count = 1;
    const RecordId id = cluster_.history().NewRecord();
    AppendRecord({std::to_string(id), std::string(100, 'x')}, &put.batch);
    SimNode& node = cluster_.node(at);
    node.loop()->Propose({group, std::move(body), absl::Seconds(5),
                          [this](const ProposalOutcome& outcome) {
                            CHECK(outcome.status.ok(),
                                  outcome.status.ToString());
                            ++acked_;
                          }});
    node.Wake();
  }

  mutable SimCluster cluster_;
  Cost idle_;  // Of all nodes, a second.
  int acked_ = 0;
};

double ResidentBytes() {
  size_t all = 0;
  size_t resident = 0;
  std::ifstream("/proc/self/statm") >> all >> resident;
  return static_cast<double>(resident) * 4096;
}

// The meta group's state, which every node has.
class Streams {
 public:
  static constexpr uint32_t kShards = 1'000;  // Of each.

  Streams() {
    StateMachineOptions options;
    options.nodes = {NodeId(1), NodeId(2), NodeId(3)};
    options.group_count = kGroupCountMax;
    auto opened = StateMachine::Open(folder_, options);
    CHECK(opened.ok(), opened.status().ToString());
    state_ = *std::move(opened);
  }
  ~Streams() {
    state_.reset();
    std::filesystem::remove_all(folder_);
  }
  Streams(const Streams&) = delete;
  Streams& operator=(const Streams&) = delete;

  void Make() {
    ++count_;
    Apply(CreateCommand(absl::StrFormat("stream-%d", count_), kShards));
    v1::Command activate;
    activate.mutable_activate_stream()->set_stream_id(count_);
    Apply(activate);
  }
  uint32_t count() const { return count_; }

  // What the meta group's leader does every minute; the time it takes.
  double MeasureLook() const {
    const Catalog& catalog = state_->catalog();
    const double before = CpuMicros();
    for (const auto& stream : catalog.List("", catalog.stream_count()))
      CHECK(!ForgetExpired(*stream, kNowMs), "expired");
    return CpuMicros() - before;
  }

 private:
  static constexpr int64_t kNowMs = 1'800'000'000'000;

  void Apply(const v1::Command& command) {
    CommittedEntry entry;
    entry.group = kMetaGroup;
    entry.index = ++index_;
    entry.term = 1;
    entry.has_payload = true;
    entry.payload =
        MakePayload(EncodeCommandPayload(kNowMs, command.SerializeAsString()));
    const auto applied = state_->Apply(entry);
    CHECK(applied.ok() && applied->status.ok(), "a command was refused");
  }

  const std::string folder_ = std::filesystem::temp_directory_path() /
                              absl::StrFormat("scaling-%d", std::time(nullptr));
  std::unique_ptr<StateMachine> state_;
  LogIndex index_ = 0;
  uint32_t count_ = 0;
};

nlohmann::json MeasureShards(const std::vector<uint32_t>& counts, bool json) {
  nlohmann::json rows = nlohmann::json::array();
  if (!json) {
    absl::PrintF("%9s %15s %22s %20s\n", "shards", "bytes a shard",
                 "one more stream, us", "look, ns a shard");
  }
  Streams streams;
  const double bytes_before = ResidentBytes();
  for (const uint32_t shards : counts) {
    while ((streams.count() + 1) * Streams::kShards < shards) streams.Make();
    const double before = CpuMicros();
    streams.Make();
    const double made_us = CpuMicros() - before;
    const double look_ns = streams.MeasureLook() * 1e3 / shards;
    const double bytes = (ResidentBytes() - bytes_before) / shards;
    rows.push_back({{"Shards", shards},
                    {"BytesPerShard", bytes},
                    {"StreamMicros", made_us},
                    {"LookNanosPerShard", look_ns}});
    if (json) continue;
    absl::PrintF("%9d %15.0f %22.0f %20.0f\n", shards, bytes, made_us, look_ns);
  }
  return rows;
}

int Main(int argc, char** argv) {
  CLI::App app("What a node and a record cost in clusters of several cells.");
  std::vector<int> cells = {1, 2, 5, 10, 30, 100};
  std::vector<uint32_t> shards = {1'000, 10'000, 100'000, 300'000};
  int seconds = 10;
  int records = 100;
  bool json = false;
  app.add_option("--cells", cells, "numbers of cells")->delimiter(',');
  app.add_option("--shards", shards, "numbers of shards, ascending")
      ->delimiter(',');
  app.add_option("--seconds", seconds, "simulated, of the idle cluster");
  app.add_option("--records", records, "given to each node");
  app.add_flag("--json", json, "for programs");
  CLI11_PARSE(app, argc, argv);
  spdlog::set_level(spdlog::level::off);
  // First: memory that simulated nodes have left would not be counted.
  nlohmann::json of_shards = MeasureShards(shards, json);
  nlohmann::json rows = nlohmann::json::array();
  if (!json) {
    absl::PrintF("\n%6s %6s %17s %24s %12s %19s %12s\n", "cells", "nodes",
                 "idle node, us/s", "idle node, envelopes/s", "record, us",
                 "record, envelopes", "change, us");
  }
  for (const int count : cells) {
    ScalingBench bench(count);
    const Cost idle = bench.MeasureIdle(seconds);
    const Cost record = bench.MeasureRecords(records);
    const Cost change = bench.MeasureChanges(records);
    rows.push_back({{"Cells", count},
                    {"IdleNodeMicrosPerSecond", idle.cpu_us},
                    {"IdleNodeEnvelopesPerSecond", idle.envelopes},
                    {"RecordMicros", record.cpu_us},
                    {"RecordEnvelopes", record.envelopes},
                    {"ChangeMicros", change.cpu_us}});
    if (json) continue;
    absl::PrintF("%6d %6d %17.0f %24.0f %12.0f %19.1f %12.0f\n", count,
                 count * SimCluster::kNodes, idle.cpu_us, idle.envelopes,
                 record.cpu_us, record.envelopes, change.cpu_us);
  }
  if (json) {
    absl::PrintF("%s\n", nlohmann::json{{"Cells", std::move(rows)},
                                        {"Shards", std::move(of_shards)}}
                             .dump(2));
  }
  return 0;
}

}  // namespace
}  // namespace trireme::sim

int main(int argc, char** argv) { return trireme::sim::Main(argc, argv); }
