#include "tests/sim/node/sim_transport.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace trireme::sim {
namespace {

constexpr Micros kConnectionCheckPeriod = 300 * kMillisecond;

absl::Status NoConnection() { return absl::UnavailableError("no connection"); }

}  // namespace

// A state transfer during which time passes.
class SimTransport::SlowSource : public StateSource {
 public:
  SlowSource(SimTransport* transport, SimTransport* from,
             std::unique_ptr<StateSource> source)
      : transport_(transport), from_(from), source_(std::move(source)) {}

  AppliedPosition position() const override { return source_->position(); }
  absl::StatusOr<std::string> Next() override {
    transport_->machine_->Sleep(
        static_cast<Micros>(transport_->world_.random->Between(
            1, transport_->directory_->chunk_delay_max)));
    return transport_->directory_->has_tier ? NextOnSource() : source_->Next();
  }

 private:
  // It may wait for the tier, which only a thread of its own machine can do.
  absl::StatusOr<std::string> NextOnSource() {
    if (from_->has_stopped_) return NoConnection();
    const auto chunk =
        std::make_shared<std::optional<absl::StatusOr<std::string>>>();
    ++from_->chunks_being_read_;
    from_->machine_->Spawn([chunk, from = from_, source = source_] {
      *chunk = source->Next();
      --from->chunks_being_read_;
    });
    while (!chunk->has_value() && from_->machine_->is_alive())
      transport_->machine_->Sleep(5 * kMillisecond);
    return chunk->value_or(NoConnection());
  }

  SimTransport* const transport_;
  SimTransport* const from_;
  const std::shared_ptr<StateSource> source_;
};

void SimTransport::Stop() {
  has_stopped_ = true;
  while (!open_.empty()) Complete(open_.begin()->first, NoConnection());
  machine_->Block([this] { return chunks_being_read_ == 0; });
}

bool SimTransport::Send(NodeId to, Envelope envelope) {
  return !has_stopped_ && world_.network->Send(self_, to, std::move(envelope));
}

absl::StatusOr<std::unique_ptr<StateSource>> SimTransport::PullState(
    NodeId from, GroupId group, absl::string_view held) {
  absl::StatusOr<std::unique_ptr<StateSource>> source =
      world_.network->PullState(self_, from, group, held);
  if (!source.ok()) return source;
  return std::make_unique<SlowSource>(this, directory_->running.at(from),
                                      *std::move(source));
}

Micros SimTransport::Delay() {
  const NetworkConditions& network = world_.network->conditions();
  return static_cast<Micros>(
      world_.random->Between(network.delay_min, network.delay_max));
}

void SimTransport::Ask(NodeId node, std::string question,
                       absl::Duration timeout, QuestionReceiver::Done done) {
  const auto running = directory_->running.find(node);
  if (has_stopped_ || running == directory_->running.end())
    return done(NoConnection());
  const uint64_t number = ++questions_;
  open_[number] = std::move(done);
  machine_->After(
      std::max<Micros>(1, absl::ToInt64Microseconds(timeout)), [this, number] {
        Complete(number, absl::DeadlineExceededError("no response in time"));
      });
  SimTransport* const asked = running->second;
  Watch(number, asked);
  asked->machine_->After(
      Delay(), [this, asked, number, question = std::move(question)]() mutable {
        asked->Receive(this, number, std::move(question));
      });
}

void SimTransport::Receive(SimTransport* asker, uint64_t number,
                           std::string question) {
  if (has_stopped_ || !world_.network->Reachable(asker->self_, self_)) return;
  receiver_->Answer(
      std::move(question),
      [this, asker, number](absl::StatusOr<std::string> result) {
        if (!world_.network->Reachable(asker->self_, self_)) return;
        if (world_.random->Chance(world_.network->conditions().break_chance))
          result = NoConnection();
        asker->machine_->After(
            Delay(), [asker, number, result = std::move(result)]() mutable {
              asker->Complete(number, std::move(result));
            });
      });
}

void SimTransport::Watch(uint64_t number, SimTransport* asked) {
  machine_->After(kConnectionCheckPeriod, [this, number, asked] {
    if (!open_.contains(number)) return;
    if (asked->machine_->is_alive() && !asked->has_stopped_ &&
        world_.network->Reachable(self_, asked->self_))
      return Watch(number, asked);
    Complete(number, NoConnection());
  });
}

void SimTransport::Complete(uint64_t number,
                            absl::StatusOr<std::string> result) {
  auto question = open_.extract(number);
  if (!question.empty()) question.mapped()(std::move(result));
}

}  // namespace trireme::sim
