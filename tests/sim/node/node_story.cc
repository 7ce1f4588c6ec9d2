#include "tests/sim/node/node_story.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "server/base/api/consumer_names.h"
#include "server/streams/admin/settings_operations.h"
#include "server/streams/consumers/consumer_operations.h"
#include "server/streams/writing/put_operations.h"
#include "tests/sim/node/actors.h"
#include "tests/sim/node/sim_buckets.h"
#include "tests/sim/node/sim_tier.h"
#include "tests/sim/sim_faults.h"

namespace trireme::sim {
namespace {

// A channel waits for up to 160 seconds after its bucket has failed.
constexpr Micros kProgressLimit = 240 * kSecond;

bool HasShortJobs(uint64_t seed) { return seed % 4 < 2; }
// To search for faults of Consume, start at the seed 1,000,000.
bool UsesConsume(uint64_t seed) { return seed % 11 >= 7 || seed >= 1'000'000; }

// Small limits, so that logs are trimmed, states are transferred, tails drop
// blocks and events wait for room within a few seconds.
WholeClusterOptions ClusterFor(uint64_t seed, bool trace, Random& random) {
  WholeClusterOptions options{.seed = seed, .trace = trace};
  options.cells = random.Chance(0.6) ? 1 : random.Chance(0.9) ? 2 : 3;
  options.chunk_delay_max = random.Chance(0.5) ? 10 * kMillisecond : kSecond;
  WholeNodeOptions& node = options.node;
  node.flush_period_max =
      static_cast<Micros>(random.Between(3 * kSecond, 20 * kSecond));
  node.thread_stall_chance = random.Chance(0.5) ? 0 : 0.02;
  node.node.loop.log_bytes_kept = random.Between(2u << 10, 64u << 10);
  node.node.loop.cached_payload_bytes = random.Between(1u << 10, 16u << 10);
  node.node.loop.apply_bytes_max = random.Between(1u << 10, 16u << 10);
  // These take no random number, so the other seeds run as they were recorded.
  if (seed % 3 == 0) node.node.loop.packing.compressed_batch_bytes_min = 64;
  if (seed % 4 == 0) node.node.loop.packing.worker_bytes_min = 64;
  if (seed % 5 == 0) node.node.loop.gather_proposals_min = 1;
  if (HasShortJobs(seed)) node.node.producer_bytes_max = 4U << 10U;
  node.node.loop.disk_free_bytes_min = 512u << 10;
  node.node.log.segment_bytes = 64u << 10;
  node.node.state.cache_bytes = 256u << 10;
  node.node.state.memtable_bytes_max = 16u << 20;
  FrontEndOptions& front_end = node.front_end;
  front_end.read_threads = 2;
  front_end.tail_bytes_max = random.Chance(0.7) ? 1u << 20 : 8u << 10;
  front_end.broker.group_count = static_cast<uint32_t>(random.Between(3, 4));
  front_end.broker.read_from =
      random.Chance(0.7) ? ReadFrom::kLeader : ReadFrom::kNearest;
  front_end.broker.event_bytes_total_max =
      random.Chance(0.7) ? 16U << 20 : 8U << 10;
  return options;
}

class Story {
 public:
  Story(uint64_t seed, bool trace)
      : choices_(seed ^ 0x5EED),
        has_short_jobs_(HasShortJobs(seed)),
        uses_consume_(UsesConsume(seed)),
        channel_kind_(seed % 2 == 0   ? ChannelKind::kChannel
                      : seed % 4 == 1 ? ChannelKind::kHandlerToBucket
                                      : ChannelKind::kHandlerToEndpoint),
        trims_(seed % 3 == 1),
        clocks_jump_(seed % 7 == 3),
        unmounts_tier_(seed % 10 == 7),
        buckets_(seed),
        tier_(seed),
        cluster_(OptionsFor(seed, trace)),
        scene_(&cluster_),
        faults_(&cluster_, [this](int node, GroupId) { PutAt(node); }) {}

  StoryResult Run() {
    scene_.Spawn("founder", Scene::Role::kWriter,
                 [this](Scene::Actor& actor) { SetUp(actor); });
    if (Await(Scene::Role::kWriter)) Live();
    if (is_well() && Await(Scene::Role::kWriter)) Finish();
    for (const StreamLedger& stream : scene_.streams()) stream.CheckReaders();
    if (tier_.HasStrayMarker())
      scene_.Fail("tier_marker", "an empty store was taken for a new tier");
    if (tier_.requests() > 0)
      scene_.Count("requests to the tier", tier_.requests());
    scene_.Count("virtual seconds",
                 static_cast<uint64_t>(scene_.now() / kSecond));
    for (int i = 0; i < cluster_.node_count(); ++i)
      scene_.Count("node starts", cluster_.node(i).life());
    return {cluster_.history().failures(), cluster_.trace().hash(),
            scene_.counts()};
  }

 private:
  WholeClusterOptions OptionsFor(uint64_t seed, bool trace) {
    WholeClusterOptions options = ClusterFor(seed, trace, choices_);
    BrokerOptions& broker = options.node.front_end.broker;
    broker.channels = buckets_.Places();
    readers_.reads_are_fresh = broker.read_from == ReadFrom::kLeader;
    readers_.asks_log_time = seed % 2 == 1;
    if (seed % 5 == 2) {
      options.node.node.state.tier =
          tier_.Options(absl::Seconds(choices_.Between(1, 3)));
      options.node.front_end.tier_threads = 2;
    }
    return options;
  }

  bool is_well() { return cluster_.history().failures().empty(); }

  // Before the faults.
  void SetUp(Scene::Actor& actor) {
    stream_ = &CreateStream(scene_, actor, "main",
                            static_cast<int32_t>(choices_.Between(1, 3)));
    absl::StatusOr<FoundConsumer> consumer;
    const auto register_reader = [this](Broker& broker,
                                        RequestContext context) {
      return broker.consumers().Register({stream_->address(), "reader"},
                                         context);
    };
    while (!(consumer = scene_.Call(0, register_reader)).ok())
      scene_.BackOff(actor, consumer.status());
    readers_.consumer_arn = ConsumerArn(Account(), consumer->stream_name,
                                        consumer->name, consumer->created_s);
    if (choices_.Chance(0.8)) return;
    while (true) {
      const absl::Status encrypted =
          scene_.Call(0, [this](Broker& broker, RequestContext context) {
            return broker.settings().StartStreamEncryption(
                {stream_->address(), true, "alias/aws/kinesis"}, context);
          });
      if (encrypted.ok()) return scene_.Count("encrypted streams");
      scene_.BackOff(actor, encrypted);
    }
  }

  // Runs `start` at a random time in the first third of the faults.
  void Maybe(double chance, Micros duration, absl::AnyInvocable<void()> start) {
    if (choices_.Chance(chance))
      scene_.machine().After(static_cast<Micros>(choices_.Below(duration / 3)),
                             std::move(start));
  }

  void StartActors(Micros duration) {
    for (uint64_t key = choices_.Between(2, 4); key > 0; --key)
      StartProducer(scene_, *stream_, absl::StrCat("key", key));
    if (has_short_jobs_) StartShortJobs(scene_, *stream_);
    StartShardReaders(scene_, *stream_, readers_);
    if (choices_.Chance(0.9)) StartResharder(scene_, *stream_);
    Maybe(uses_consume_ ? 0.7 : 0.4, duration, [this] {
      StartConsumerGroup(scene_, *stream_, "billing", uses_consume_);
    });
    if (uses_consume_) {
      Maybe(0.7, duration, [this] { StartLoneConsumers(scene_, *stream_); });
      Maybe(0.7, duration, [this] { StartRelay(scene_, *stream_); });
    }
    Maybe(0.6, duration, [this] { StartQueue(scene_, *stream_, "work"); });
    Maybe(0.4, duration, [this] {
      StartChannel(scene_, *stream_, buckets_, "lake", channel_kind_);
    });
    Maybe(0.2, duration, [this] { StartShortLivedStreams(scene_, readers_); });
    Maybe(0.2, duration, [this] { StartBackup(scene_, *stream_, readers_); });
    if (trims_) StartTrimmer(scene_, *stream_);
    if (choices_.Chance(0.1)) buckets_.set_failure_chance(0.1);
  }

  void RunFor(Micros duration) {
    cluster_.RunUntil([this] { return !is_well(); }, duration);
  }

  // A day passes, so all records so far expire. The cluster relies on clocks
  // that agree within a minute, so the faults pause until every node has heard
  // the new time from all others.
  void SkipADay() {
    constexpr Micros kQuietTime = 3 * kSecond;
    faults_.Stop();
    cluster_.EndFaults();
    cluster_.AdvanceClocks(absl::Hours(25));
    quiet_until_ = scene_.now() + kQuietTime;
    scene_.set_expired_before(cluster_.latest_wall_time() +
                              absl::Microseconds(kQuietTime));
    scene_.Count("runs in which records expire");
    RunFor(kQuietTime);
    faults_.Start();
  }

  // All clocks jump two days ahead, for so long that the cluster's time follows
  // them. No record may expire. Nodes that all start during a jump cannot tell
  // it from downtime, so the faults pause.
  void JumpAllClocks() {
    constexpr Micros kQuietTime = 3 * kSecond;
    faults_.Stop();
    cluster_.EndFaults();
    quiet_until_ = scene_.now() + 3 * kQuietTime;
    RunFor(kQuietTime);
    for (int i = 0; i < cluster_.node_count(); ++i)
      cluster_.node(i).clock().JumpWall(absl::Hours(48));
    RunFor(kQuietTime);
    cluster_.AdvanceClocks(2 * kDowntimeProbation);
    scene_.Count("runs in which all clocks jump");
    RunFor(kQuietTime);
    faults_.Start();
  }

  // For a few requests of an upload or a sweep, or for seconds.
  void MaybeUnmountTier() {
    if (!unmounts_tier_ || !scene_.has_faults() ||
        scene_.now() < next_unmount_ || !scene_.random().Chance(0.1) ||
        !tier_.HasRecords())
      return;
    const Micros duration = scene_.random().Chance(0.6)
                                ? scene_.Between(20, 60) * kMillisecond
                                : scene_.Between(kSecond, 6 * kSecond);
    next_unmount_ = scene_.now() + duration + kSecond;
    tier_.set_mounted(false);
    cluster_.events().After(duration, [this] { tier_.set_mounted(true); });
    scene_.Count("unmounts of the tier");
  }

  void Live() {
    const auto duration =
        static_cast<Micros>(choices_.Between(8 * kSecond, 20 * kSecond));
    if (choices_.Chance(0.1))
      cluster_.network().set_conditions({.encodes = true});
    if (choices_.Chance(0.2)) faults_.AlsoDrain();
    if (choices_.Chance(0.4)) faults_.AlsoTerminate();
    if (choices_.Chance(0.7)) faults_.AlsoLag();
    StartActors(duration);
    const bool expires = choices_.Chance(0.1);
    StartCellOperator(scene_, expires, readers_);
    tier_.set_failure_chance(0.05);
    tier_.OnStep([this] {
      MaybeUnmountTier();
      if (!scene_.has_faults() || scene_.now() < quiet_until_ ||
          !scene_.random().Chance(0.02))
        return;
      faults_.Strike(cluster_.CurrentNode());
      scene_.Count("faults during a step of tiering");
    });
    faults_.Start();
    RunFor(duration / 3);
    if (expires) SkipADay();
    if (!expires && clocks_jump_) JumpAllClocks();
    RunFor(duration / 3 * 2);
    faults_.Stop();
    cluster_.EndFaults();
    cluster_.AdvanceClocks(absl::ZeroDuration());
    cluster_.set_chunk_delay_max(10 * kMillisecond);
    buckets_.set_failure_chance(0);
    tier_.set_failure_chance(0);
    scene_.set_phase(Scene::Phase::kSettling);
  }

  void Finish() {
    scene_.set_phase(Scene::Phase::kFinishing);
    cluster_.trace().Add("writers have finished");
    for (StreamLedger& stream : scene_.streams()) {
      if (!stream.is_deleted()) StartFinalReaders(scene_, stream, readers_);
    }
    Await(Scene::Role::kReader);
  }

  // Runs until all actors of the role have finished; false after a failure.
  bool Await(Scene::Role role) {
    const auto has_role = [role](const Scene::Actor& actor) {
      return actor.role == role;
    };
    const auto& actors = scene_.actors();
    if (cluster_.RunUntil(
            [&] {
              return !is_well() ||
                     std::none_of(actors.begin(), actors.end(), has_role);
            },
            kProgressLimit))
      return is_well();
    for (const Scene::Actor& actor : actors) {
      if (!has_role(actor)) continue;
      scene_.Fail(
          "progress",
          absl::StrCat(actor.name,
                       " never finished; it waits for: ", actor.waits_for,
                       "; its last error was: ", actor.last_error.message()));
    }
    return false;
  }

  // A put that a stranded leader takes, and that is not retried. It may be
  // written, and then every reader must get it.
  void PutAt(int node) {
    if (!scene_.random().Chance(0.2)) return;
    scene_.Spawn(
        "careless producer", Scene::Role::kWriter, [this, node](Scene::Actor&) {
          const std::string data = absl::StrCat("stray-", ++strays_);
          const Micros put_at = scene_.now();
          const auto put =
              scene_.Call(node, [&](Broker& broker, RequestContext context) {
                return broker.puts().PutRecord(
                    {stream_->address(), {data, data}}, context);
              });
          if (put.ok())
            stream_->Acknowledge(put->sequence_number, data, put_at,
                                 scene_.now());
        });
  }

  Random choices_;
  const bool has_short_jobs_;
  const bool uses_consume_;
  const ChannelKind channel_kind_;
  const bool trims_;
  const bool clocks_jump_;
  const bool unmounts_tier_;
  SimBuckets buckets_;
  SimTier tier_;
  ReaderOptions readers_;
  WholeCluster cluster_;
  Scene scene_;
  SimFaults faults_;
  StreamLedger* stream_ = nullptr;
  uint64_t strays_ = 0;
  Micros quiet_until_ = 0;
  Micros next_unmount_ = 0;
};

}  // namespace

StoryResult RunStory(uint64_t seed, bool trace) {
  static Story* const story = new Story(seed, trace);
  return story->Run();
}

}  // namespace trireme::sim
