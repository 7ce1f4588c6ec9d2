// What a year of one tiered stream costs a node. The real store, uploader and
// sweeper run on a simulated clock, with one local day and hourly uploads. The
// object store only counts. It prints the result as JSON.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <map>
#include <memory>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/time/clock.h"
#include "nlohmann/json.hpp"
#include "proto/common/check.h"
#include "server/tier/tier_sweeper.h"
#include "server/tier/tier_uploader.h"
#include "storage/base/entry_payload.h"
#include "storage/base/record.h"
#include "storage/state/state_machine.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

constexpr uint32_t kDataGroups = 8;
constexpr uint32_t kYearHours = 8760;

void Must(const absl::Status& status) { CHECK(status.ok(), status.ToString()); }

// It keeps all names, but only the bytes of the newest object and the marker.
struct Bucket {
  std::map<std::string, uint64_t> sizes;
  std::string newest;
  SmallObject marker;
  uint64_t requests = 0;
};

class CountingStore : public ObjectStore {
 public:
  explicit CountingStore(Bucket* bucket) : bucket_(*bucket) {}

  absl::StatusOr<std::unique_ptr<ObjectWriter>> Create(
      const std::string& name) override {
    bucket_.newest.clear();
    return std::make_unique<Writer>(&bucket_, name);
  }
  absl::StatusOr<SmallObject> Get(const std::string&) override {
    ++bucket_.requests;
    return bucket_.marker;
  }
  absl::Status Replace(const std::string&, const std::string&,
                       absl::string_view bytes) override {
    bucket_.marker = {std::string(bytes), "1"};
    return absl::OkStatus();
  }
  absl::Status Read(const std::string& name, TakeBytes) override {
    return absl::UnimplementedError(name);
  }
  absl::StatusOr<std::string> ReadRange(const std::string&, uint64_t offset,
                                        size_t size) override {
    ++bucket_.requests;
    return bucket_.newest.substr(offset, size);
  }
  absl::StatusOr<uint64_t> SizeOf(const std::string& name) override {
    return absl::UnimplementedError(name);
  }
  absl::Status Remove(const std::string& name) override {
    ++bucket_.requests;
    bucket_.sizes.erase(name);
    return absl::OkStatus();
  }
  absl::StatusOr<std::vector<std::string>> List(
      const std::string& directory) override {
    constexpr size_t kNamesPerPage = 1000;
    std::vector<std::string> names;
    for (auto at = bucket_.sizes.lower_bound(directory);
         at != bucket_.sizes.end() && absl::StartsWith(at->first, directory);
         ++at)
      names.push_back(at->first);
    bucket_.requests += 1 + names.size() / kNamesPerPage;
    return names;
  }
  std::string PathOf(const std::string& name) const override { return name; }

 private:
  class Writer : public ObjectWriter {
   public:
    Writer(Bucket* bucket, std::string name)
        : bucket_(*bucket), name_(std::move(name)) {}

    absl::Status Write(absl::string_view bytes) override {
      bucket_.newest.append(bytes.data(), bytes.size());
      return absl::OkStatus();
    }
    absl::Status Finish() override {
      ++bucket_.requests;
      bucket_.sizes[name_] = bucket_.newest.size();
      return absl::OkStatus();
    }

   private:
    Bucket& bucket_;
    const std::string name_;
  };

  Bucket& bucket_;
};

// A node that leads all groups, and commits immediately.
class TieredYear : public Replicas, public Clock {
 public:
  explicit TieredYear(std::string directory)
      : directory_(std::move(directory)) {
    options_.group_count = kDataGroups + 1;
    options_.tier.cluster_id = "bench";
    options_.tier.open = [this](const ObjectStoreOptions&) {
      return std::make_unique<CountingStore>(&bucket_);
    };
    Must(store_.CreateMarker(std::string(kTierMarkerBytes, '0')));
    Open();
  }

  // Returns how long that took.
  absl::Duration Open() {
    state_.reset();
    const absl::Time start = absl::Now();
    auto opened = StateMachine::Open(directory_, options_);
    Must(opened.status());
    state_ = *std::move(opened);
    return absl::Now() - start;
  }

  void CreateStream(uint32_t shards) {
    v1::Command create;
    create.mutable_create_stream()->set_name("year");
    create.mutable_create_stream()->set_shard_count(shards);
    create.mutable_create_stream()->set_retention_hours(kYearHours);
    create.mutable_create_stream()->set_record_bytes_max(1U << 20);
    ApplyCommand(kMetaGroup, create.SerializeAsString());
    const auto stream = state_->catalog().List("", 1).front();
    for (const Shard& shard : stream->shards) {
      v1::Command open;
      open.mutable_open_shards()->set_stream_id(stream->id.value());
      open.mutable_open_shards()->set_retention_hours(kYearHours);
      open.mutable_open_shards()->add_shards()->set_shard(shard.index.value());
      ApplyCommand(shard.group, open.SerializeAsString());
      logs_[shard.group].push_back({{stream->id, shard.index}, 1, {}});
    }
  }

  // Each shard gets one record of random bytes.
  void RunHour(size_t record_bytes) {
    for (auto& [group, logs] : logs_) {
      std::vector<std::string> batches(logs.size());
      for (size_t i = 0; i < logs.size(); ++i) {
        AppendRecord({"key", RandomBytes(record_bytes)}, &batches[i]);
        logs[i].batch = batches[i];
      }
      Apply(group, EncodeRecordsPayload(NowMs(), logs));
    }
    now_ += absl::Hours(1);
    const GroupCalls groups(this, &never_);
    const TierUploader uploader(state_.get(), groups, &store_);
    for (const auto& [group, logs] : logs_) {
      Must(uploader.Upload({{group, logs.front().shard.stream}, NowMs(), now_},
                           now_, [] {}));
    }
    Must(state_->Flush());
    const Reclaimer::Disk disk = {UINT64_MAX, UINT64_MAX};
    while (state_->expiry()
               .Reclaim(NowMs(), disk, [this] { return NowMs(); })
               .value()) {
    }
    Must(state_->expiry().DropExpired(NowMs()));
    for (const StreamPlace& place : state_->expiry().TakeShrunkStreams())
      Must(TierSweeper(state_.get(), groups, this, &store_).Sweep(place));
  }

  const StateMachine& state() const { return *state_; }
  const Bucket& bucket() const { return bucket_; }

  NodeId self() const override { return NodeId(1); }
  NodeId LeaderOf(GroupId) const override { return self(); }
  std::vector<KnownNode> KnownNodes() const override { return {}; }
  void ReadBarrier(Barrier barrier) override { barrier.done(absl::OkStatus()); }
  void Propose(Proposal proposal) override {
    ApplyCommand(proposal.group, proposal.body->command);
    proposal.done({});
  }
  absl::Time WallNow() const override { return now_; }
  absl::Duration MonotonicNow() const override {
    return now_ - absl::UnixEpoch();
  }

 private:
  int64_t NowMs() const { return absl::ToUnixMillis(now_); }
  std::string RandomBytes(size_t count) {
    std::string bytes;
    while (bytes.size() < count) AppendLittle(uint64_t{random_()}, &bytes);
    return bytes;
  }
  void ApplyCommand(GroupId group, const std::string& command) {
    Apply(group, EncodeCommandPayload(NowMs(), command));
  }
  void Apply(GroupId group, std::string payload) {
    CommittedEntry entry;
    entry.group = group;
    entry.index = state_->Applied(group).index + 1;
    entry.term = 1;
    entry.has_payload = true;
    entry.payload = MakePayload(std::move(payload));
    const absl::StatusOr<ApplyResult> result = state_->Apply(entry);
    Must(result.status());
    Must(result->status);
  }

  const std::string directory_;
  Bucket bucket_;
  StateMachineOptions options_;
  TierStore store_{&options_.tier, [] { return false; }, nullptr};
  std::unique_ptr<StateMachine> state_;
  std::map<GroupId, std::vector<ShardBatch>> logs_;
  absl::Time now_ = absl::FromUnixSeconds(1'700'000'000);
  std::mt19937_64 random_{std::random_device()()};
  MonotonicEvent never_;
};

uint64_t PeakMemoryBytes() {
  std::ifstream status("/proc/self/status");
  uint64_t kibibytes = 0;
  for (std::string word; status >> word;) {
    if (word == "VmHWM:") status >> kibibytes;
  }
  return kibibytes << 10;
}

nlohmann::ordered_json MeasureYear(const std::string& directory,
                                   uint32_t shards, size_t record_bytes,
                                   int days) {
  TieredYear year(directory);
  year.CreateStream(shards);
  uint64_t earlier_requests = 0;
  uint64_t local_bytes = 0;
  for (int day = 1; day <= days; ++day) {
    earlier_requests = year.bucket().requests;
    for (int hour = 0; hour < 24; ++hour) {
      year.RunHour(record_bytes);
      local_bytes = std::max(local_bytes, year.state().bytes_on_disk());
    }
    if (day % 30 == 0) std::cerr << "day " << day << " of " << days << '\n';
  }
  uint64_t tier_bytes = 0;
  for (const auto& [name, size] : year.bucket().sizes) tier_bytes += size;
  std::vector<absl::Duration> starts = {year.Open(), year.Open(), year.Open()};
  std::ranges::sort(starts);
  return {{"objects", year.bucket().sizes.size()},
          {"tier_bytes", tier_bytes},
          {"peak_local_bytes", local_bytes},
          {"peak_memory_bytes", PeakMemoryBytes()},
          {"open_seconds", absl::ToDoubleSeconds(starts[1])},
          {"requests_on_last_day", year.bucket().requests - earlier_requests}};
}

}  // namespace
}  // namespace trireme

int main(int argc, char** argv) {
  uint32_t shards = 1000;
  size_t record_bytes = 64;
  int days = 368;
  std::string parent;
  CLI::App app("Measures what a year of one tiered stream costs a node.");
  app.add_option("--shards", shards)->capture_default_str();
  app.add_option("--record-bytes", record_bytes, "for each shard and hour")
      ->capture_default_str();
  app.add_option("--days", days)->capture_default_str();
  app.add_option("--directory", parent, "for the store")
      ->required()
      ->check(CLI::ExistingDirectory);
  CLI11_PARSE(app, argc, argv);
  const std::string directory = parent + "/tier-year";
  std::filesystem::remove_all(directory);
  std::cout << trireme::MeasureYear(directory, shards, record_bytes, days)
            << '\n';
  std::filesystem::remove_all(directory);
}
