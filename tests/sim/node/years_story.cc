#include "tests/sim/node/years_story.h"

#include <rocksdb/perf_context.h>
#include <rocksdb/perf_level.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "server/delivery/channels/channel_operations.h"
#include "server/queues/queue_operations.h"
#include "storage/base/errors.h"
#include "tests/sim/node/actors.h"
#include "tests/sim/node/aging_stream.h"
#include "tests/sim/node/sim_buckets.h"
#include "tests/sim/node/sim_tier.h"
#include "tests/sim/sim_faults.h"

namespace trireme::sim {
namespace {

constexpr absl::Duration kOneDay = absl::Hours(24);
constexpr absl::Duration kOneYear = absl::Hours(365 * 24);
constexpr Micros kActLimit = 120 * kSecond;
// For the flushes, the rewrites and the erasing of the log that are due.
constexpr Micros kSettleTime = 30 * kSecond;
constexpr uint32_t kDaysBetweenChecks = 30;
constexpr double kTierFailureChance = 0.02;
// The name is valid, and the stream is unknown.
constexpr char kForeignObject[] =
    "another-cluster/group-1/stream-9999/1-0-0-0000000000000001";
constexpr uint64_t kAmpleDiskBytes = uint64_t{64} << 30;

// What this workload needs at most, at any age. A leak passes each of these
// within about a year.
constexpr uint64_t kMetadataBytesMax = 12u << 10;
constexpr uint64_t kBusyKeysBytesMax = 32u << 10;
// Of the rows, which weigh more when few records are local.
constexpr uint64_t kTieredTablesBytesMax = 512U << 10;
constexpr uint64_t kPartitionsMax = 210;
constexpr uint64_t kTableFilesMax = 240;
constexpr uint64_t kQuietReadSeeksMax = 15;

class Years {
 public:
  Years(uint64_t seed, bool trace)
      : has_tier_(seed % 2 == 0),
        buckets_(seed),
        tier_(seed),
        cluster_(OptionsFor(seed, trace)),
        scene_(&cluster_) {}

  StoryResult Run(uint32_t days) {
    Act([this](Scene::Actor& actor) { SetUp(actor); });
    if (has_tier_) SetUpTier();
    while (is_well() && day_ < days) {
      Act([this](Scene::Actor& actor) { Work(actor); });
      if (Today(60)) Restart();
      if (Today(150)) Replace();
      if (Today(120)) FillDisks();
      if (Today(150)) LoseTrackOfTime();
      if (has_tier_ && Today(8)) InterruptTiering();
      if (has_tier_ && Today(50)) BeginOutage();
      PassDays(1);
      if (day_ >= next_check_ || day_ >= days) Check();
    }
    scene_.Count("days", day_);
    return {cluster_.history().failures(), cluster_.trace().hash(),
            scene_.counts()};
  }

 private:
  WholeClusterOptions OptionsFor(uint64_t seed, bool trace) {
    WholeClusterOptions options{.seed = seed, .trace = trace};
    WholeNodeOptions& node = options.node;
    node.disk_bytes = kAmpleDiskBytes;
    node.flush_period_max = 4 * kSecond;
    node.node.loop.log_bytes_kept = 512u << 10;
    node.node.log.segment_bytes = 128u << 10;
    node.node.state.cache_bytes = 256u << 10;
    node.node.state.memtable_bytes_max = 16u << 20;
    node.front_end.read_threads = 2;
    node.front_end.auto_balance = false;
    node.front_end.tail_bytes_max = 64u << 10;
    node.front_end.broker.group_count = 3;
    node.front_end.broker.channels = buckets_.Places();
    if (!has_tier_) return options;
    node.node.state.tier = tier_.Options(kOneDay);
    // The days pass within seconds of monotonic time.
    node.node.tier_probe_period = absl::Seconds(2);
    node.front_end.tier_threads = 2;
    return options;
  }

  bool is_well() { return cluster_.history().failures().empty(); }
  // True about once in so many days.
  bool Today(uint32_t days) {
    return is_well() && scene_.random().Below(days) == 0;
  }
  void Fail(absl::string_view checker, absl::string_view what) {
    scene_.Fail(checker, absl::StrCat("on day ", day_, ", ", what));
  }
  AgingStream& Named(const std::string& name) { return streams_.at(name); }

  // Runs an actor to its end.
  void Act(absl::FunctionRef<void(Scene::Actor&)> body) {
    if (!is_well()) return;
    scene_.Spawn("user", Scene::Role::kWriter, body);
    if (cluster_.RunUntil(
            [this] { return scene_.actors().empty() || !is_well(); },
            kActLimit))
      return;
    const Scene::Actor& actor = scene_.actors().front();
    Fail("progress",
         absl::StrCat("the user waits for ", actor.waits_for,
                      "; its last error was: ", actor.last_error.message()));
  }

  void PassDays(uint32_t days) {
    cluster_.Run(kSecond);
    cluster_.AdvanceClocks(days * kOneDay);
    // Until each node has heard the others' new time.
    cluster_.Run(kSecond + 200 * kMillisecond);
    day_ += days;
  }

  // --- the users ---

  AgingStream& Create(Scene::Actor& actor, const std::string& name,
                      int32_t shards, absl::Duration retention) {
    AgingStream& stream =
        streams_.try_emplace(name, &scene_, actor, name, shards).first->second;
    stream.SetRetention(actor, retention);
    return stream;
  }

  void Delete(Scene::Actor& actor, const std::string& name) {
    DeleteStream(scene_, actor, Named(name).ledger());
    deleted_[Named(name).marker()] = day_;
    streams_.erase(name);
  }

  void SetUp(Scene::Actor& actor) {
    const StreamAddress orders =
        Create(actor, "orders", 2, 7 * kOneDay).ledger().address();
    Create(actor, "clicks", 2, kOneDay);
    Create(actor, "audit", 1, kOneYear);
    Create(actor, "quiet", 1, kOneYear);
    Create(actor, "changing", 2, 8 * kOneDay);
    Create(actor, "capped", 2, kOneYear).LimitSize(actor, 1u << 20);
    Create(actor, "bursty", 2, kOneYear).Encrypt(actor);
    Create(actor, "dormant", 1, kOneYear).Encrypt(actor);
    AgingStream& similar = Create(actor, "similar", 2, kOneYear);
    similar.UseSharedText();
    similar.Encrypt(actor);
    CreateChannelRequest channel{"lake", orders};
    channel.settings.set_format(
        static_cast<uint32_t>(RecordFormat::kByteArray));
    channel.settings.set_freshness_s(1);
    channel.settings.mutable_destination()->set_bucket_arn("arn:aws:s3:::lake");
    Repeat(scene_, actor, [&](int node) {
      const auto create = [&](Broker& broker, RequestContext context) {
        return broker.channels().Create(channel, context);
      };
      return scene_.Call(node, create).status();
    });
    CreateQueueRequest queue{"work", orders, QueueStartKind::kTrimHorizon};
    queue.settings.set_visibility_timeout_s(30);
    Repeat(scene_, actor, [&](int node) {
      const auto create = [&](Broker& broker, RequestContext context) {
        return broker.queues().Create(queue, context);
      };
      return scene_.Call(node, create).status();
    });
  }

  void Work(Scene::Actor& actor) {
    actor.waits_for = "the day's work";
    Named("orders").Put(actor, 8, 4000);
    Named("audit").Put(actor, 1, 200);
    Named("changing").Put(actor, 8, 4000);
    Named("capped").Put(actor, 8, 6000);
    if (Today(3)) Named("clicks").Put(actor, 8, 4000);
    if (Today(30)) Named("bursty").Put(actor, 40, 2000);
    if (Today(20)) Named("similar").Put(actor, 130, 100);
    if (Today(4)) Named("similar").Put(actor, 2, 100);
    // Pauses of up to 380 days, which is longer than a data key is kept.
    constexpr std::array<uint32_t, 5> kDormantDays = {0, 90, 200, 373, 753};
    for (; dormant_puts_ < kDormantDays.size() &&
           kDormantDays[dormant_puts_] <= day_;
         ++dormant_puts_)
      Named("dormant").Put(actor, 1, 200);
    if (day_ >= next_quiet_put_) {
      Named("quiet").Put(actor, 1, 200);
      next_quiet_put_ = day_ + 350;
    }
    Repeat(scene_, actor, [this](int) {
      return ReshardOnce(scene_, Named("orders").ledger());
    });
    ChangeStreams(actor);
  }

  void ChangeStreams(Scene::Actor& actor) {
    const std::array periods = {absl::Minutes(10), kOneDay, 3 * kOneDay,
                                8 * kOneDay, 90 * kOneDay};
    if (Today(25)) {
      Named("changing")
          .SetRetention(actor, periods[scene_.random().Below(periods.size())]);
      scene_.Count("changes of retention");
    }
    if (Today(60)) Named("changing").Trim(actor, absl::Hours(36));
    if (streams_.contains("brief")) {
      Named("brief").Put(actor, 8, 4000);
      if (Today(4)) Delete(actor, "brief");
    } else if (Today(4)) {
      Create(actor, "brief", 4, kOneYear);
    }
    if (!Today(90)) return;
    const std::array copied = {"bursty", "orders", "similar"};
    const AgingStream copy =
        Named(copied[scene_.random().Below(copied.size())]).Copy(actor, "copy");
    DeleteStream(scene_, actor, copy.ledger());
  }

  // --- the faults ---

  void AwaitHealth() {
    if (!cluster_.RunUntil([this] { return cluster_.AllServe(); }, kActLimit))
      Fail("heals", "a node does not catch up");
    // A node's report may be older than its loss of data.
    cluster_.Run(3 * kSecond);
  }

  void Restart() {
    WholeNode& node = cluster_.node(cluster_.AnyMember());
    node.Crash(SimHost::Stop::kPowerFailure);
    PassDays(static_cast<uint32_t>(scene_.random().Between(1, 3)));
    node.Start();
    AwaitHealth();
    scene_.Count("restarts");
  }

  void RestartAll() {
    for (int i = 0; i < SimFleet::kNodes; ++i)
      cluster_.node(i).Crash(SimHost::Stop::kKill);
    for (int i = 0; i < SimFleet::kNodes; ++i) cluster_.node(i).Start();
    AwaitHealth();
  }

  void Replace() {
    WholeNode& node = cluster_.node(cluster_.AnyMember());
    node.Crash(SimHost::Stop::kKill);
    node.Wipe();
    node.Start();
    AwaitHealth();
    scene_.Count("nodes replaced");
  }

  // One node stays down, and another returns with a clock that has stood still.
  void LoseTrackOfTime() {
    for (int i = 0; i < SimFleet::kNodes; ++i)
      cluster_.node(i).Crash(SimHost::Stop::kKill);
    PassDays(2);
    cluster_.node(1).clock().JumpWall(-2 * kOneDay);
    cluster_.node(0).Start();
    cluster_.node(1).Start();
    Act([this](Scene::Actor& actor) { Named("clicks").Put(actor, 8, 100); });
    cluster_.node(2).Start();
    cluster_.AdvanceClocks(absl::ZeroDuration());
    AwaitHealth();
    cluster_.AdvanceClocks(kDowntimeProbation);
    cluster_.Run(3 * kSecond);
    Act([this](Scene::Actor& actor) { Named("clicks").Verify(actor); });
    scene_.Count("wrong clocks");
  }

  // The thresholds of a node are hundreds of MiB, so each stored byte takes 256
  // bytes of the disk that it sees.
  void WatchDisks() {
    constexpr uint64_t kScale = 256;
    constexpr uint64_t kFullDiskBytes = 200u << 20;
    for (int i = 0; i < SimFleet::kNodes; ++i) {
      WholeNode& node = cluster_.node(i);
      const uint64_t room =
          capacity_ - std::min(capacity_, node.state().bytes_on_disk());
      node.disk().SetFreeBytes(capacity_ == 0 ? kAmpleDiskBytes
                                              : kFullDiskBytes + kScale * room);
    }
    if (capacity_ != 0)
      cluster_.events().After(100 * kMillisecond, [this] { WatchDisks(); });
  }

  // Nothing but a deletion or expiry can make puts possible again.
  void FillDisks() {
    const bool deletes = Today(2);
    cluster_.Run(kSettleTime);
    capacity_ = cluster_.node(0).state().bytes_on_disk() + (2u << 20);
    WatchDisks();
    Act([&](Scene::Actor& actor) {
      AgingStream& hog = Create(actor, "hog", 2, deletes ? kOneYear : kOneDay);
      actor.waits_for = "full disks";
      for (int refusals = 0; refusals < 10;
           scene_.Sleep(1, 400 * kMillisecond)) {
        const bool is_full =
            ReasonOf(hog.TryPut(4, 32'000)) == ErrorReason::kDiskFull;
        refusals = is_full ? refusals + 1 : 0;
      }
      if (deletes) Delete(actor, "hog");
    });
    if (!deletes) PassDays(2);
    Act([&](Scene::Actor& actor) {
      actor.waits_for = "free space";
      Named("orders").Put(actor, 8, 100);
      if (!deletes) Delete(actor, "hog");
    });
    capacity_ = 0;
    cluster_.Run(200 * kMillisecond);
    scene_.Count("full disks");
  }

  void SetUpTier() {
    tier_.objects()[kForeignObject] = "theirs";
    tier_.set_failure_chance(kTierFailureChance);
    faults_.emplace(&cluster_);
    tier_.OnStep([this] {
      if (steps_until_fault_ == 0) return;
      if (--steps_until_fault_ > 0) return;
      faults_->Strike(cluster_.CurrentNode());
      scene_.Count("faults during a step of tiering");
    });
  }

  void InterruptTiering() {
    steps_until_fault_ = scene_.random().Between(1, 40);
    PassDays(1);
    if (std::exchange(steps_until_fault_, 0) > 0) return;
    cluster_.Run(SimFaults::kStrikeMax + kSecond);
    AwaitHealth();
  }

  // It lasts for a few days, unless somebody waits for it.
  void BeginOutage() {
    tier_.set_failure_chance(1);
    cluster_.events().After(
        10 * kSecond, [this] { tier_.set_failure_chance(kTierFailureChance); });
    scene_.Count("outages of the tier");
  }

  // --- the checks ---

  void Check() {
    next_check_ = day_ + kDaysBetweenChecks;
    cluster_.Run(kSettleTime);
    // A running node may remember a data key that has been removed.
    if (++checks_ % 2 == 0) RestartAll();
    if (has_tier_ && checks_ % 2 == 0) CheckMissingObject();
    Act([this](Scene::Actor& actor) {
      for (auto& [name, stream] : streams_) stream.Verify(actor);
    });
    for (int i = 0; i < SimFleet::kNodes && is_well(); ++i) {
      WholeNode& node = cluster_.node(i);
      CheckFiles(node);
      node.process()->machine().Run([&] { CheckState(node); });
    }
    if (has_tier_ && is_well()) CheckTier(cluster_.node(0));
    std::erase_if(deleted_,
                  [this](const auto& one) { return IsOverdue(one.second); });
  }

  bool IsOverdue(uint32_t deleted_on) const { return day_ - deleted_on >= 2; }

  void AtMost(const WholeNode& node, absl::string_view what, uint64_t value,
              uint64_t limit) {
    const std::string text =
        absl::StrCat("node ", node.id().value(), " has ", value, " ", what,
                     "; the limit is ", limit);
    if (cluster_.trace().prints())
      std::printf("day %u: %s\n", day_, text.c_str());
    if (value > limit) Fail("bounded", text);
  }

  // No node has downloaded anything since it started.
  void CheckMissingObject() {
    const std::string directory =
        absl::StrCat("/stream-", Named("audit").ledger().id().value(), "/");
    const std::set<std::string> registered = Registered(cluster_.node(0));
    const auto newest = std::find_if(
        registered.rbegin(), registered.rend(),
        [&](const auto& name) { return absl::StrContains(name, directory); });
    if (newest == registered.rend()) return Fail("tiered", "no object");
    auto hidden = tier_.objects().extract(*newest);
    Act([this](Scene::Actor& actor) {
      Repeat(scene_, actor, [this](int) {
        const absl::Status read = Named("audit").TryRead();
        if (read.ok()) Fail("no_gap", "a reader passed over a missing object");
        const bool is_told = ReasonOf(read) == ErrorReason::kTierUnavailable &&
                             absl::StrContains(read.message(), " is missing");
        return is_told ? absl::OkStatus() : read;
      });
    });
    tier_.objects().insert(std::move(hidden));
    scene_.Count("missing objects noticed");
  }

  static std::set<std::string> Registered(WholeNode& node) {
    std::set<std::string> names;
    const TierIndex& index = node.state().tier().index();
    for (const auto& [place, totals] : index.totals()) {
      const std::vector<TierObjectId> ids = index.List(place).value();
      for (const TierObjectId& id : ids) {
        names.insert(absl::StrCat(node.state().tier_options().cluster_id, "/",
                                  index.Find(id).value()->name().ToString()));
      }
    }
    return names;
  }

  void CheckTier(WholeNode& node) {
    if (!tier_.objects().contains(kForeignObject))
      Fail("foreign", "another cluster's object was deleted");
    const std::set<std::string> registered = Registered(node);
    std::set<std::string> orphans;
    uint64_t bytes = 0;
    for (const auto& [name, content] : tier_.objects()) {
      if (name == kForeignObject || !absl::StrContains(name, "/")) continue;
      CheckContent(name, content);
      if (registered.contains(name)) {
        bytes += content.size();
      } else if (orphans_.contains(name)) {
        Fail("swept", absl::StrCat(name, " is still there"));
      } else {
        orphans.insert(name);
      }
    }
    orphans_ = std::move(orphans);
    AtMost(node, "bytes in the tier", bytes, PlannedBytes(kOneYear) / 4 * 5);
  }

  uint64_t PlannedBytes(absl::Duration age) const {
    uint64_t planned = 0;
    for (const auto& [name, stream] : streams_)
      planned += stream.PlannedBytes(age);
    return planned;
  }

  void CheckContent(const std::string& name, absl::string_view content) {
    std::vector<std::string> forbidden = {Named("bursty").marker(),
                                          Named("dormant").marker(),
                                          Named("similar").marker()};
    for (const auto& [marker, day] : deleted_) {
      if (IsOverdue(day)) forbidden.push_back(marker);
    }
    for (const std::string& marker : forbidden) {
      if (absl::StrContains(content, marker))
        Fail("erased", absl::StrCat(name, " has a ", marker));
    }
  }

  void CheckFiles(WholeNode& node) {
    uint64_t bytes = 0;
    uint64_t files = 0;
    node.ForEachFile([&](const std::string& name, absl::string_view content) {
      CheckContent(absl::StrCat(name, " of node ", node.id().value()), content);
      if (!absl::EndsWith(name, ".sst")) return;
      bytes += content.size();
      ++files;
    });
    AtMost(node, "bytes in table files", bytes,
           has_tier_ ? PlannedBytes(2 * kOneDay) / 4 * 5 + kTieredTablesBytesMax
                     : PlannedBytes(kOneYear) / 4 * 5);
    AtMost(node, "table files", files, kTableFilesMax);
  }

  // A transfer to a node that lacks no block has all rows that a node keeps in
  // memory, and that each backup run repeats.
  static uint64_t MetadataBytes(StateMachine& state) {
    uint64_t bytes = 0;
    for (uint32_t number = 0; number < state.catalog().group_count();
         ++number) {
      const GroupId group(number);
      const auto source =
          state.OpenSource(group, state.DescribeHeld(group).value()).value();
      while (const size_t size = source->Next().value().size()) bytes += size;
    }
    return bytes;
  }

  // Reads the only records of a shard, which are up to a year old.
  uint64_t QuietReadSeeks(StateMachine& state) {
    const StreamPtr stream = state.catalog().Find(Named("quiet").ledger().id());
    const Extent extent = stream->shards.front().NewestExtent();
    rocksdb::SetPerfLevel(rocksdb::PerfLevel::kEnableCount);
    rocksdb::get_perf_context()->Reset();
    const auto blocks = state.shard_log().Read(
        extent.group, {stream->id, extent.log}, 0, 1u << 20,
        stream->TrimHorizonMs(ExpiryTime(cluster_.latest_wall_time())));
    const uint64_t seeks = rocksdb::get_perf_context()->seek_on_memtable_count +
                           rocksdb::get_perf_context()->seek_child_seek_count;
    if (!blocks.ok() || blocks->empty() || seeks == 0)
      Fail("readable", "the quiet shard was not read");
    return seeks;
  }

  // Returns about what the keys of "similar" take of the metadata.
  uint64_t CheckBusyKeys(WholeNode& node) {
    constexpr uint64_t kItemOverheadBytes = 26;
    uint64_t bytes = 0;
    node.state().tables().Read([&](const ItemTables& tables) {
      for (const auto& [name, item] :
           ItemsWithPrefix(tables, kDataKeyTable,
                           DataKeyRowPrefix(Named("similar").ledger().id())))
        bytes += kItemOverheadBytes + name.size() + item.bytes->size();
    });
    AtMost(node, "bytes of a busy stream's keys", bytes, kBusyKeysBytesMax);
    return bytes;
  }

  void CheckState(WholeNode& node) {
    StateMachine& state = node.state();
    AtMost(node, "bytes of metadata",
           MetadataBytes(state) - CheckBusyKeys(node), kMetadataBytesMax);
    AtMost(node, "time partitions", state.partition_count(), kPartitionsMax);
    if (has_tier_) return;
    AtMost(node, "seeks for a quiet shard", QuietReadSeeks(state),
           kQuietReadSeeksMax);
  }

  const bool has_tier_;
  SimBuckets buckets_;
  SimTier tier_;
  WholeCluster cluster_;
  Scene scene_;
  std::optional<SimFaults> faults_;
  uint64_t steps_until_fault_ = 0;  // 0: none is planned.
  std::set<std::string> orphans_;   // At the last check.
  std::map<std::string, AgingStream> streams_;
  std::map<std::string, uint32_t> deleted_;  // The day, by the stream's marker.
  uint32_t day_ = 0;
  uint32_t next_check_ = kDaysBetweenChecks;
  uint32_t checks_ = 0;
  uint32_t next_quiet_put_ = 0;
  size_t dormant_puts_ = 0;
  uint64_t capacity_ = 0;  // Of each store, while the disks are small.
};

}  // namespace

StoryResult RunYears(uint64_t seed, uint32_t days, bool trace) {
  static Years* const years = new Years(seed, trace);
  return years->Run(days);
}

}  // namespace trireme::sim
