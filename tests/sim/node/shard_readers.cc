#include <algorithm>
#include <iterator>
#include <limits>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "server/base/api/type_names.h"
#include "storage/base/errors.h"
#include "tests/sim/node/actors.h"
#include "tests/sim/node/shard_clients.h"

namespace trireme::sim {
namespace {

// How one reader of a shard behaves.
struct ReaderPlan {
  ShardIndex shard;
  ReadStart start;
  int node = 0;
  bool subscribes = false;
  bool roams = false;    // It takes another node for each call.
  Micros quits_at = 0;   // 0: it reads until it has everything.
  Micros pause_max = 1;  // Between pages.
  int32_t limit = 0;     // Of a page.
  ReaderOptions options;
};

void StartReader(Scene& scene, StreamLedger& stream, const ReaderPlan& plan);

// Reads one shard, and continues after its last record when a call fails.
class ShardFollower {
 public:
  ShardFollower(Scene* scene, Scene::Actor* actor, StreamLedger* stream,
                ReaderPlan plan)
      : scene_(*scene),
        actor_(*actor),
        stream_(*stream),
        plan_(std::move(plan)),
        receipts_(stream->AddReader(actor->name, plan_.start, plan_.shard)) {
    receipts_.start.asked_at = scene_.now();
    receipts_.start.answered_at = std::numeric_limits<Micros>::max();
  }

  void Run() {
    while (!IsDone()) {
      if (plan_.roams || !scene_.cluster().node(plan_.node).is_member())
        plan_.node = scene_.cluster().AnyMember();
      const absl::Status status = plan_.subscribes ? Subscribe() : Poll();
      if (status.ok() || scene_.IsGone(stream_, actor_, status)) return;
      if (ReasonOf(status) == ErrorReason::kInternalFailure)
        scene_.Fail("no_gap",
                    absl::StrCat(actor_.name, " was told: ", status.message()));
      // Nothing tells where the position of this iterator was.
      if (ReasonOf(status) == ErrorReason::kExpiredIterator &&
          !has_resume_point_)
        return;
      // The clocks have gone back behind its timestamp.
      if (ReasonOf(status) == ErrorReason::kInvalidArgument &&
          plan_.start.type == ShardIteratorType::kAtTimestamp)
        return;
      if (ReasonOf(status) == ErrorReason::kExpiredIterator) iterator_.clear();
      scene_.BackOff(actor_, status);
    }
  }

 private:
  bool IsDone() {
    if (has_ended_ || (plan_.quits_at != 0 && scene_.now() >= plan_.quits_at))
      return true;
    if (!scene_.is_finishing()) return false;
    const std::optional<Place> missing = stream_.FirstMissing(receipts_);
    if (stream_.is_deleted() || !missing.has_value()) return true;
    actor_.waits_for = stream_.Describe(*missing);
    // CheckReaders reports a record that it has passed.
    return !receipts_.received.empty() &&
           *missing < *receipts_.received.rbegin();
  }

  void NotePosition() {
    Micros& answered_at = receipts_.start.answered_at;
    answered_at = std::min(answered_at, scene_.now());
  }

  void ResumeAfter(const SequenceNumber& number) {
    plan_.start = {ShardIteratorType::kAfterSequenceNumber, number};
    has_resume_point_ = true;
  }

  absl::Status Poll() {
    if (iterator_.empty()) {
      auto iterator =
          GetIterator(scene_, plan_.node, stream_, plan_.shard, plan_.start);
      if (!iterator.ok()) return iterator.status();
      iterator_ = *std::move(iterator);
      NotePosition();
    }
    while (!IsDone()) {
      const Micros asked_at = scene_.now();
      const absl::StatusOr<Page> page =
          GetPage(scene_, plan_.node, iterator_, plan_.limit,
                  plan_.options.asks_log_time && ++polls_ % 4 == 0);
      if (!page.ok()) return page.status();
      Take(*page, asked_at, "records polled");
      iterator_ = page->next;
      if (page->log_time_ms && page->records.record_count == 0 &&
          page->millis_behind == 0) {
        complete_until_ms_ = std::max(complete_until_ms_, *page->log_time_ms);
        scene_.Count("log times");
      }
      if (page->millis_behind == 0) CheckIsFresh(asked_at);
      if (plan_.roams) plan_.node = scene_.cluster().AnyMember();
      if (page->records.record_count == 0)
        scene_.Sleep(50 * kMillisecond, 300 * kMillisecond);
      if (scene_.has_faults()) scene_.Sleep(1, plan_.pause_max);
    }
    return absl::OkStatus();
  }

  void CheckIsFresh(Micros asked_at) {
    if (!plan_.options.reads_are_fresh) return;
    const auto missing = stream_.FirstMissing(receipts_, plan_.shard, asked_at);
    if (!missing.has_value()) return;
    scene_.Fail("fresh",
                absl::StrCat(actor_.name, " was told by node ", plan_.node + 1,
                             " that it has everything, and lacks ",
                             stream_.Describe(*missing)));
  }

  absl::Status Subscribe() {
    const Micros asked_at = scene_.now();
    Subscriber subscriber(&scene_, plan_.node, stream_, plan_.shard,
                          plan_.start, plan_.options.consumer_arn);
    while (!IsDone()) {
      const auto event = subscriber.Next(500 * kMillisecond);
      if (!event.ok()) return event.status();
      if (!event->has_value()) continue;
      NotePosition();
      Take(**event, asked_at, "records pushed");
      if ((*event)->millis_behind == 0) CheckIsFresh(asked_at);
      if (!has_ended_) ResumeAfter(*SequenceNumber::Parse((*event)->next));
      if (scene_.has_faults()) scene_.Sleep(1, plan_.pause_max);
    }
    return absl::OkStatus();
  }

  void Take(const Page& page, Micros asked_at, const std::string& counted) {
    receipts_.is_told |= page.follows_skip;
    if (page.follows_skip) scene_.Count("skips reported");
    const int64_t trimmed_before_ms =
        plan_.options.reads_are_fresh ? stream_.TrimmedBeforeMs(asked_at) : 0;
    ForEachRecord(page, [&](const EncodedRecord& record) {
      if (record.arrival_ms < trimmed_before_ms) {
        scene_.Fail("trimmed",
                    absl::StrCat(actor_.name, " got record ",
                                 record.data.substr(0, 20), " from node ",
                                 plan_.node + 1, " after it was trimmed"));
      }
      ResumeAfter(stream_.Receive(receipts_, record));
      if (record.arrival_ms < complete_until_ms_ &&
          !scene_.cluster().clocks_have_jumped()) {
        scene_.Fail("log_time",
                    absl::StrCat(actor_.name, " got a record ",
                                 complete_until_ms_ - record.arrival_ms,
                                 " ms before a log time that it had"));
      }
    });
    scene_.Count(counted, page.records.record_count);
    if (!page.next.empty()) return;
    has_ended_ = receipts_.is_complete = true;
    scene_.Count("shard ends reached");
    if (page.children.empty())
      return scene_.Fail(
          "ends", absl::StrCat(actor_.name, " got an end without children"));
    if (scene_.is_finishing()) return;
    ReaderPlan child = plan_;
    child.shard =
        page.children[scene_.random().Below(page.children.size())].shard;
    child.start = {};
    StartReader(scene_, stream_, child);
  }

  Scene& scene_;
  Scene::Actor& actor_;
  StreamLedger& stream_;
  ReaderPlan plan_;  // Its start moves on with what is read.
  Receipts& receipts_;
  std::string iterator_;
  bool has_resume_point_ = false;
  bool has_ended_ = false;
  int polls_ = 0;
  int64_t complete_until_ms_ = 0;
};

void StartReader(Scene& scene, StreamLedger& stream, const ReaderPlan& plan) {
  scene.Count("shard readers");
  std::string name = absl::StrCat(
      plan.subscribes ? "subscriber " : "poller ",
      scene.counts().at("shard readers"), " of ", stream.name(), "/",
      plan.shard.value(), " from ", ShardIteratorTypeName(plan.start.type),
      plan.roams ? "" : absl::StrCat(" at node ", plan.node + 1));
  scene.cluster().trace().Add(name);
  scene.Spawn(std::move(name), Scene::Role::kReader,
              [&scene, &stream, plan](Scene::Actor& actor) {
                ShardFollower(&scene, &actor, &stream, plan).Run();
              });
}

ReaderPlan AnyPlan(Scene& scene, const StreamLedger& stream,
                   const Stream& described, const ReaderOptions& options) {
  Random& random = scene.random();
  // Mostly shards that have records, or are getting some.
  const Shard* shard = &described.shards[random.Below(described.shards.size())];
  if (!stream.records().empty() && random.Chance(0.7)) {
    const auto record = std::next(stream.records().begin(),
                                  random.Below(stream.records().size()));
    if (const Shard* const busy = described.FindShard(record->first.first))
      shard = busy;
  }
  ReaderPlan plan{.shard = shard->index,
                  .start = AnyStart(scene, stream, shard->index),
                  .options = options};
  plan.start.number.shard_created_s = shard->created_s;
  plan.node = scene.focus().value_or(scene.cluster().AnyMember());
  plan.subscribes = random.Chance(0.55);
  plan.roams = random.Chance(0.25);
  if (random.Chance(0.75))
    plan.quits_at = scene.now() + scene.Between(kSecond, 6 * kSecond);
  plan.pause_max = random.Chance(0.1) ? 4 * kSecond : 30 * kMillisecond;
  plan.limit =
      static_cast<int32_t>(random.Chance(0.5) ? random.Between(2, 10) : 0);
  // A registered consumer has one subscription to a shard, so these must end.
  if (plan.quits_at == 0 || random.Chance(0.7))
    plan.options.consumer_arn.clear();
  return plan;
}

}  // namespace

ReadStart AnyStart(Scene& scene, const StreamLedger& stream,
                   std::optional<ShardIndex> shard) {
  const uint64_t kind = scene.random().Below(shard.has_value() ? 6 : 4);
  if (kind == 0) return {ShardIteratorType::kLatest};
  const auto& records = stream.records();
  const auto begin = shard ? records.lower_bound({*shard, 0}) : records.begin();
  const auto end =
      shard ? records.upper_bound({*shard, kCounterMax}) : records.end();
  if (kind <= 2 || begin == end) return {ShardIteratorType::kTrimHorizon};
  const auto& [place, record] =
      *std::next(begin, scene.random().Below(std::distance(begin, end)));
  if (kind == 3) {
    return {.type = ShardIteratorType::kAtTimestamp,
            .time = absl::FromUnixMillis(
                record.arrival_ms.value_or(record.arrival_s * 1000))};
  }
  return {
      kind == 4 ? ShardIteratorType::kAtSequenceNumber
                : ShardIteratorType::kAfterSequenceNumber,
      {0, place.first, place.second, static_cast<uint64_t>(record.arrival_s)}};
}

void StartShardReaders(Scene& scene, StreamLedger& stream,
                       const ReaderOptions& options) {
  scene.Spawn("starter of readers", Scene::Role::kWriter,
              [&scene, &stream, options](Scene::Actor& actor) {
                // The last description serves, so that readers start during
                // outages too.
                StreamPtr described;
                while (scene.has_faults() && !stream.is_deleted()) {
                  const absl::StatusOr<StreamPtr> now =
                      scene.Describe(stream.address());
                  if (now.ok()) described = *now;
                  if (scene.IsGone(stream, actor, now.status())) return;
                  for (int i = 0; i < 2 && described != nullptr; ++i) {
                    StartReader(scene, stream,
                                AnyPlan(scene, stream, *described, options));
                    scene.Sleep(1,
                                scene.focus() ? 200 * kMillisecond : kSecond);
                  }
                  scene.Sleep(1, 100 * kMillisecond);
                }
              });
}

void StartFinalReaders(Scene& scene, StreamLedger& stream,
                       const ReaderOptions& options) {
  std::set<ShardIndex> shards;
  for (const auto& [place, record] : stream.records())
    shards.insert(place.first);
  for (const ShardIndex shard : shards) {
    for (int node = 0; node < scene.cluster().node_count(); ++node) {
      if (!scene.cluster().node(node).is_member()) continue;
      StartReader(scene, stream,
                  {.shard = shard,
                   .node = node,
                   .subscribes = scene.random().Chance(0.3),
                   .limit = static_cast<int32_t>(scene.random().Between(5, 40)),
                   .options = {options.reads_are_fresh}});
    }
  }
}

}  // namespace trireme::sim
