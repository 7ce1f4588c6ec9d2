#include <limits>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "server/streams/writing/producer_releases.h"
#include "server/streams/writing/put_operations.h"
#include "storage/base/errors.h"
#include "tests/sim/node/actors.h"

namespace trireme::sim {
namespace {

// Retries until the record is acknowledged. Nothing: the stream is gone.
std::optional<SequenceNumber> PutOnce(Scene& scene, Scene::Actor& actor,
                                      const StreamLedger& stream,
                                      const std::string& key, uint64_t number,
                                      const std::string& data) {
  PutRecordRequest request;
  request.stream = stream.address();
  request.record = {.data = data, .partition_key = key, .number = number};
  request.producer = PutProducer{key, /*epoch=*/1, /*oldest_number=*/number};
  while (!stream.is_deleted()) {
    const auto put =
        scene.Call(scene.cluster().AnyMember(),
                   [&](Broker& broker, RequestContext context) {
                     return broker.puts().PutRecord(request, context);
                   });
    if (put.ok()) return put->sequence_number;
    if (scene.IsGone(stream, actor, put.status())) break;
    scene.BackOff(actor, put.status());
  }
  return std::nullopt;
}

void Produce(Scene& scene, Scene::Actor& actor, StreamLedger& stream,
             const std::string& key, Micros pause_max, uint64_t records) {
  Place last;
  for (uint64_t number = 1; scene.has_faults() && number <= records; ++number) {
    const size_t padding =
        scene.random().Below(scene.random().Chance(0.05) ? 6000 : 200);
    const std::string data =
        absl::StrCat(key, "-", number, " ", std::string(padding, 'x'));
    const Micros put_at = scene.now();
    const auto put = PutOnce(scene, actor, stream, key, number, data);
    if (!put.has_value()) return;
    stream.Acknowledge(*put, data, put_at, scene.now());
    scene.Count("records acknowledged");
    // Children have higher numbers than their parents.
    const Place place(put->shard, put->counter);
    if (place <= std::exchange(last, place))
      scene.Fail("in_order", absl::StrCat(stream.Describe(place),
                                          " is before its predecessor"));
    scene.Sleep(1, pause_max);
  }
}

// A producer that never advances its oldest number.
struct ShortJob {
  std::string id;
  std::vector<SequenceNumber> acknowledged = {};  // By number, from 1 on.
  bool may_be_released = false;

  // It is also the record's partition key.
  std::string DataOf(uint64_t number) const {
    return absl::StrCat(id, "-", number);
  }
};

absl::StatusOr<PutResult> TryJobPut(Scene& scene, const StreamLedger& stream,
                                    const ShortJob& job, uint64_t number) {
  const std::string data = job.DataOf(number);
  PutRecordRequest request;
  request.stream = stream.address();
  request.record = {.data = data, .partition_key = data, .number = number};
  request.producer = PutProducer{job.id, /*epoch=*/1, /*oldest_number=*/1};
  return scene.Call(scene.cluster().AnyMember(),
                    [&](Broker& broker, RequestContext context) {
                      return broker.puts().PutRecord(request, context);
                    });
}

void PutNextOfJob(Scene& scene, Scene::Actor& actor, StreamLedger& stream,
                  ShortJob& job) {
  const uint64_t number = job.acknowledged.size() + 1;
  const Micros put_at = scene.now();
  absl::StatusOr<PutResult> put;
  while (!(put = TryJobPut(scene, stream, job, number)).ok())
    scene.BackOff(actor, put.status());
  stream.Acknowledge(put->sequence_number, job.DataOf(number), put_at,
                     scene.now());
  job.acknowledged.push_back(put->sequence_number);
}

void PutLateCopy(Scene& scene, const StreamLedger& stream,
                 const ShortJob& job) {
  const uint64_t number = scene.random().Between(1, job.acknowledged.size());
  const auto put = TryJobPut(scene, stream, job, number);
  // After a day, the shard may have forgotten the job.
  if (scene.has_expired()) return;
  const ErrorReason reason = ReasonOf(put.status());
  const bool is_stale = reason == ErrorReason::kStaleProducerNumber;
  if (put.ok() || is_stale)
    scene.Count(is_stale ? "late copies rejected" : "late copies recognized");
  const bool is_wrong =
      put.ok() ? put->sequence_number != job.acknowledged[number - 1]
               : (is_stale && !job.may_be_released) ||
                     reason == ErrorReason::kReusedProducerNumber;
  if (!is_wrong) return;
  scene.Fail("exactly_once",
             absl::StrCat("a late copy of ", job.DataOf(number),
                          " was not recognized: ", put.status().ToString()));
}

void RunShortJobs(Scene& scene, Scene::Actor& actor, StreamLedger& stream) {
  Random& random = scene.random();
  std::vector<ShortJob> jobs;
  while (scene.has_faults() && !scene.has_expired()) {
    jobs.push_back({absl::StrCat("job", jobs.size())});
    PutNextOfJob(scene, actor, stream, jobs.back());
    // An earlier job goes on after its pause, or ends.
    ShortJob& job = jobs[random.Below(jobs.size())];
    if (!job.may_be_released && random.Chance(0.6)) {
      PutNextOfJob(scene, actor, stream, job);
    } else {
      job.may_be_released = true;
      const absl::Status released =
          scene.Call(scene.cluster().AnyMember(),
                     [&](Broker& broker, RequestContext context) {
                       return broker.producer_releases().Release(
                           {stream.address(), job.id, 1}, context);
                     });
      if (released.ok()) scene.Count("producers released");
    }
    PutLateCopy(scene, stream, jobs[random.Below(jobs.size())]);
    scene.Sleep(1, 200 * kMillisecond);
  }
}

}  // namespace

void StartShortJobs(Scene& scene, StreamLedger& stream) {
  scene.Spawn("short jobs", Scene::Role::kWriter,
              [&scene, &stream](Scene::Actor& actor) {
                RunShortJobs(scene, actor, stream);
              });
}

void StartProducer(Scene& scene, StreamLedger& stream, const std::string& key) {
  scene.Spawn(absl::StrCat("producer ", key), Scene::Role::kWriter,
              [&scene, &stream, key](Scene::Actor& actor) {
                Produce(scene, actor, stream, key,
                        scene.Between(100 * kMillisecond, 600 * kMillisecond),
                        std::numeric_limits<uint64_t>::max());
              });
}

void StartBurst(Scene& scene, StreamLedger& stream, const std::string& key) {
  scene.Spawn(absl::StrCat("producer ", key), Scene::Role::kWriter,
              [&scene, &stream, key](Scene::Actor& actor) {
                Produce(scene, actor, stream, key, 70 * kMillisecond,
                        /*records=*/120);
              });
}

}  // namespace trireme::sim
