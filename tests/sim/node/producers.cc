#include <limits>
#include <string>

#include "absl/strings/str_cat.h"
#include "server/streams/writing/put_operations.h"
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
    const auto put = scene.Call<PutResult>(
        scene.cluster().AnyMember(), [&](Broker& broker, auto done) {
          broker.puts().PutRecord(request, kCallTimeout, std::move(done));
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

}  // namespace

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
