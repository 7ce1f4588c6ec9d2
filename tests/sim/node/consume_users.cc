#include <limits>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "server/streams/consumers/consumer_group_operations.h"
#include "tests/sim/node/actors.h"
#include "tests/sim/node/consume_client.h"

namespace trireme::sim {
namespace {

v1::ConsumeOpen AnyOpen(Scene& scene, const StreamLedger& stream,
                        const ReadStart& start, const std::string& group) {
  Random& random = scene.random();
  v1::ConsumeOpen open;
  open.set_stream_name(stream.name());
  open.set_group_name(group);
  open.set_accepts_blocks(random.Chance(0.5));
  if (random.Chance(0.5)) open.set_window_bytes(64U << 10U);
  if (random.Chance(0.5)) open.set_checkpoint_interval_ms(300);
  if (random.Chance(0.1)) open.set_poll_interval_ms(300);
  open.set_stall_warning_ms(1000);
  open.set_stall_timeout_ms(2000);
  v1::ConsumerGroupSettings& settings = *open.mutable_settings();
  settings.set_lease_duration_ms(kGroupLeaseMs);
  settings.set_hand_off_timeout_ms(kGroupHandOffMs);
  v1::StartingPosition& position = *settings.mutable_starting_position();
  position.set_type(v1::TRIM_HORIZON);
  if (start.type == ShardIteratorType::kLatest) position.set_type(v1::LATEST);
  if (start.type != ShardIteratorType::kAtTimestamp) return open;
  position.set_type(v1::AT_TIMESTAMP);
  const timespec time = absl::ToTimespec(start.time);
  position.mutable_timestamp()->set_seconds(time.tv_sec);
  position.mutable_timestamp()->set_nanos(static_cast<int32_t>(time.tv_nsec));
  return open;
}

bool HasConsumedAll(Scene& scene, Scene::Actor& actor, ConsumeLedger& ledger) {
  if (!scene.is_finishing()) return false;
  const auto missing = ledger.stream().FirstMissing(ledger.processed());
  if (missing.has_value()) actor.waits_for = ledger.stream().Describe(*missing);
  return !missing.has_value();
}

// Unless the program says otherwise, it is done when it has every record.
void SpawnProgram(Scene& scene, const std::string& name,
                  ConsumeProgram program) {
  scene.Spawn(
      name, Scene::Role::kReader,
      [&scene, program = std::move(program)](Scene::Actor& actor) mutable {
        if (program.is_done == nullptr) {
          program.is_done = [&, ledger = program.ledger] {
            return HasConsumedAll(scene, actor, *ledger);
          };
        }
        RunConsumeProgram(scene, actor, program);
      });
}

// It makes the group skip some of the stream's newest records.
void StartSkipper(Scene& scene, const std::shared_ptr<ConsumeLedger>& ledger,
                  const std::string& group) {
  const auto skip_one = [&scene, ledger, group] {
    StreamLedger& stream = ledger->stream();
    const absl::StatusOr<StreamPtr> described =
        scene.Describe(stream.address());
    if (!described.ok() || stream.records().empty()) return;
    const auto& [place, record] = *stream.records().rbegin();
    const Shard* const shard = (*described)->FindShard(place.first);
    if (shard == nullptr) return;
    const std::string number =
        SequenceNumber{shard->created_s, place.first, place.second,
                       static_cast<uint64_t>(record.arrival_s)}
            .ToString();
    const SkipRecordRequest request{{stream.address(), group}, number, {}};
    const auto skip = [&request](Broker& broker, RequestContext context) {
      return broker.consumer_groups().SkipRecord(request, context);
    };
    ledger->BeginSkip(place);
    if (!scene.Call(scene.cluster().AnyMember(), skip).ok()) return;
    ledger->EndSkip(place);
    scene.Count("records skipped on purpose");
  };
  scene.Spawn("skipper of " + group, Scene::Role::kWriter,
              [&scene, skip_one](Scene::Actor&) {
                for (; scene.has_faults(); scene.Sleep(1, 4 * kSecond))
                  skip_one();
              });
}

// One program that is alone, with or without a group, a filter and an end.
void StartLoneConsumer(Scene& scene, StreamLedger& stream,
                       const std::string& name) {
  Random& random = scene.random();
  const bool is_group = random.Chance(0.4);
  ReadStart start = AnyStart(scene, stream, std::nullopt);
  if (scene.cluster().clocks_have_jumped() ||
      (is_group && start.type == ShardIteratorType::kLatest))
    start = {};
  start.asked_at = scene.now();
  start.answered_at = std::numeric_limits<Micros>::max();
  Receipts& processed = stream.AddReader(name, start);
  ConsumeProgram program{
      AnyOpen(scene, stream, start, is_group ? name : ""),
      std::make_shared<ConsumeLedger>(&scene, &stream, &processed, is_group)};
  if (random.Chance(0.4)) {
    program.open.mutable_filter()->add_partition_keys("key1");
    processed.data_prefix = "key1-";
  }
  const uint64_t end = random.Below(3);
  if (end == 1) program.open.set_until_end(true);
  if (end == 2) {
    program.open.mutable_until()->set_seconds(
        absl::ToUnixSeconds(scene.cluster().latest_wall_time()) - 2 +
        static_cast<int64_t>(random.Below(6)));
  }
  if (end != 0) program.is_done = [] { return false; };
  SpawnProgram(scene, name, std::move(program));
}

// A relay, and the readers that check what it has written.
class Relay : public std::enable_shared_from_this<Relay> {
 public:
  Relay(Scene* scene, StreamLedger* input)
      : scene_(*scene),
        input_(*input),
        ledger_(std::make_shared<ConsumeLedger>(
            scene, input, &input->AddReader("group relay", {}), true)) {}

  void Start(Scene::Actor& actor) {
    StreamLedger& outputs = CreateStream(scene_, actor, "outputs", 2);
    StreamLedger& dead_letters = CreateStream(scene_, actor, "dead-letters", 1);
    StartResharder(scene_, outputs);
    if (scene_.random().Chance(0.3)) StartSkipper(scene_, ledger_, "relay");
    for (uint64_t i = scene_.random().Between(1, 3); i > 0; --i) StartWorker(i);
    StartChecker(outputs);
    StartChecker(dead_letters);
  }

 private:
  static constexpr int kDeadLetter = -1;
  // An input, and the index of one of its outputs.
  using OutputOf = std::pair<Place, int>;

  // The indexes of an input's outputs, of which there are up to four.
  static std::vector<int> OutputsOf(absl::string_view data) {
    const uint64_t hash = absl::Uint128Low64(HashPartitionKey(data));
    std::vector<int> indexes = {0, 1, 2};
    indexes.resize(hash % 4);
    if (hash % 7 == 0) indexes.push_back(kDeadLetter);
    return indexes;
  }

  void StartWorker(uint64_t number) {
    ConsumeProgram program{AnyOpen(scene_, input_, {}, "relay"), ledger_,
                           /*is_alone=*/false};
    program.open.set_output_stream_name("outputs");
    program.open.set_dead_letter_stream_name("dead-letters");
    program.handle = [this](const EncodedRecord& record,
                            v1::ShardProgress& report) {
      AddOutputs(record, report);
    };
    ++worker_count_;
    scene_.Spawn(
        absl::StrCat("relay-", number), Scene::Role::kReader,
        [self = shared_from_this(), program](Scene::Actor& actor) mutable {
          program.is_done = [&] { return self->IsComplete(actor); };
          RunConsumeProgram(self->scene_, actor, program);
          --self->worker_count_;
        });
  }

  void AddOutputs(const EncodedRecord& record, v1::ShardProgress& report) {
    const SequenceNumber input = *SequenceNumber::Parse(record.sequence_number);
    for (const int index : OutputsOf(record.data)) {
      v1::Output& output = *report.add_outputs();
      output.set_sequence_number(std::string(record.sequence_number));
      output.set_partition_key(std::string(record.partition_key));
      // A second run of the handler gives other data.
      output.set_data(absl::StrCat("output", sent_.size()));
      if (index == kDeadLetter) output.set_error("it is malformed");
      sent_[output.data()] = {{input.shard, input.counter}, index};
    }
  }

  // After the workers have left, it reads once more to the stream's end.
  void StartChecker(StreamLedger& stream) {
    const std::string name = "checker of " + stream.name();
    ConsumeProgram program{
        AnyOpen(scene_, stream, {}, ""),
        std::make_shared<ConsumeLedger>(&scene_, &stream,
                                        &stream.AddReader(name, {}), false)};
    scene_.Spawn(
        name, Scene::Role::kReader,
        [self = shared_from_this(), program](Scene::Actor& actor) mutable {
          program.handle = [&](const EncodedRecord& record,
                               v1::ShardProgress&) {
            self->CheckOutput(record);
          };
          program.is_done = [&] { return self->worker_count_ == 0; };
          RunConsumeProgram(self->scene_, actor, program);
          program.open.set_until_end(true);
          program.is_done = [] { return false; };
          RunConsumeProgram(self->scene_, actor, program);
        });
  }

  void CheckOutput(const EncodedRecord& record) {
    const OutputOf& output = sent_.at(std::string(record.data));
    const Place& input = output.first;
    scene_.Count(output.second == kDeadLetter ? "dead letters" : "outputs");
    if (!written_.insert(output).second) {
      scene_.Fail("relayed_once",
                  absl::StrCat("output ", output.second, " of ",
                               input_.Describe(input), " was written twice"));
    }
    // A delayed put may bring the outputs of an input that the group has left
    // out since.
    if (ledger_->MayBeSkipped(input) ||
        input_.MayHaveExpired(input_.records().at(input)))
      return;
    OutputOf& last = newest_[{std::string(record.partition_key),
                              output.second == kDeadLetter}];
    if (output < std::exchange(last, output)) {
      scene_.Fail("relayed_in_order",
                  absl::StrCat("output ", output.second, " of ",
                               input_.Describe(input), " is out of order"));
    }
  }

  bool IsComplete(Scene::Actor& actor) {
    if (!scene_.is_finishing()) return false;
    for (const auto& [place, record] : input_.records()) {
      if (ledger_->MayBeSkipped(place) || input_.MayHaveExpired(record))
        continue;
      for (const int index : OutputsOf(record.data)) {
        if (written_.contains({place, index})) continue;
        actor.waits_for =
            absl::StrCat("output ", index, " of ", input_.Describe(place));
        return false;
      }
    }
    return true;
  }

  Scene& scene_;
  StreamLedger& input_;
  const std::shared_ptr<ConsumeLedger> ledger_;
  int worker_count_ = 0;
  std::map<std::string, OutputOf> sent_;  // By their data.
  std::set<OutputOf> written_;
  // For each key, among the dead letters and among the other outputs.
  std::map<std::pair<std::string, bool>, OutputOf> newest_;
};

}  // namespace

void StartConsumeWorkers(Scene& scene,
                         const std::shared_ptr<ConsumeLedger>& ledger,
                         const std::string& group) {
  if (scene.random().Chance(0.3)) StartSkipper(scene, ledger, group);
  for (uint64_t i = scene.random().Between(1, 3); i > 0; --i) {
    SpawnProgram(
        scene, absl::StrCat("consumer-", i, "-of-", group),
        {AnyOpen(scene, ledger->stream(), ledger->processed().start, group),
         ledger, /*is_alone=*/false});
  }
}

void StartLoneConsumers(Scene& scene, StreamLedger& stream) {
  scene.Spawn("starter of consumers", Scene::Role::kWriter,
              [&scene, &stream](Scene::Actor&) {
                for (int i = 1; i <= 3 && scene.has_faults(); ++i) {
                  StartLoneConsumer(scene, stream, absl::StrCat("lone-", i));
                  scene.Sleep(kSecond, 6 * kSecond);
                }
              });
}

void StartRelay(Scene& scene, StreamLedger& stream) {
  scene.Spawn("starter of a relay", Scene::Role::kWriter,
              [&scene, &stream](Scene::Actor& actor) {
                std::make_shared<Relay>(&scene, &stream)->Start(actor);
              });
}

}  // namespace trireme::sim
