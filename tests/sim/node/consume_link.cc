#include "tests/sim/node/consume_link.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "server/streams/consuming/consume_operations.h"
#include "server/streams/consuming/consume_session.h"
#include "tests/unit/server/base/api/read_blocks.h"

namespace trireme::sim {
namespace {

// One direction of a call. It runs its jobs in order on the receiving machine.
class CallWire : public std::enable_shared_from_this<CallWire> {
 public:
  // Without a machine, it drops everything.
  CallWire(Scene* scene, SimMachine* receiver)
      : scene_(scene), receiver_(receiver) {}

  void Send(SimMachine::Job job) {
    if (receiver_ == nullptr) return;
    jobs_.push_back(std::move(job));
    DeliverAfter(scene_->Latency());
  }
  void HoldFor(Micros duration) {
    held_until_ = std::max(held_until_, scene_->now() + duration);
  }

 private:
  void DeliverAfter(Micros delay) {
    receiver_->After(delay, [self = shared_from_this()] {
      const Micros left = self->held_until_ - self->scene_->now();
      if (left > 0) return self->DeliverAfter(left + self->scene_->Latency());
      SimMachine::Job job = std::move(self->jobs_.front());
      self->jobs_.pop_front();
      job();
    });
  }

  Scene* const scene_;
  SimMachine* const receiver_;
  std::deque<SimMachine::Job> jobs_;
  Micros held_until_ = 0;
};

}  // namespace

// The node's end of the call. Its process keeps it.
class ConsumeLink::Sink : public ConsumeSink,
                          public std::enable_shared_from_this<Sink> {
 public:
  Sink(Scene* scene, SimProcess* of_node)
      : process(of_node),
        to_node(std::make_shared<CallWire>(
            scene, process == nullptr ? nullptr : &process->machine())),
        to_client(std::make_shared<CallWire>(scene, &scene->machine())),
        scene_(scene) {}

  // These run on the node.
  void Begin() {
    if (!process->serves())
      return Report(absl::UnavailableError("the node is stopping"));
    auto added = process->broker().consumes().Add({}, this);
    if (!added.ok()) return Report(added.status());
    process->BeginCall();
    process->OnStop([self = shared_from_this()] {
      self->Stop(absl::UnavailableError("the node is stopping"));
    });
    session_ = *added;
    (*added)->Begin();
  }
  // Null stands for the end of the requests.
  void Receive(ConsumeRequestPtr request) {
    requests_.push_back(std::move(request));
    PassRequest();
  }
  void Stop(absl::Status status) {
    if (const auto session = session_) session->Stop(std::move(status));
  }

  // ConsumeSink
  void Read() override {
    CHECK(!std::exchange(is_reading_, true), "two reads at a time");
    process->machine().After(
        1, [self = shared_from_this()] { self->PassRequest(); });
  }
  void Write(v1::ConsumeResponse response, RecordRun records) override {
    CHECK(!std::exchange(is_writing_, true), "two writes at a time");
    Message message{std::move(response), {InRecordForm(std::move(records))}};
    to_client->Send(
        [self = shared_from_this(), message = std::move(message)]() mutable {
          self->arrived.push_back(std::move(message));
        });
    const bool is_slow = scene_->has_faults() && scene_->random().Chance(0.02);
    process->machine().After(
        scene_->Between(1, is_slow ? 300 * kMillisecond : 100),
        [self = shared_from_this()] { self->EndWrite(true); });
  }
  void Finish(absl::Status status) override {
    CHECK(!is_writing_, "a call has finished during a write");
    session_ = nullptr;
    process->EndCall();
    Report(std::move(status));
  }
  void Abandon() override {
    process->machine().After(
        1, [self = shared_from_this()] { self->EndWrite(false); });
  }

  SimProcess* const process;
  const std::shared_ptr<CallWire> to_node;
  const std::shared_ptr<CallWire> to_client;
  // What has reached the client.
  std::deque<Message> arrived;
  std::optional<absl::Status> end;

 private:
  void PassRequest() {
    const auto session = session_;
    if (session == nullptr || !is_reading_ || requests_.empty()) return;
    is_reading_ = false;
    ConsumeRequestPtr request = std::move(requests_.front());
    requests_.pop_front();
    if (request == nullptr) return session->OnRequestsEnd();
    session->OnRequest(std::move(request));
  }
  void EndWrite(bool ok) {
    const auto session = session_;
    if (std::exchange(is_writing_, false)) session->OnWritten(ok);
  }
  void Report(absl::Status status) {
    to_client->Send([self = shared_from_this(), status = std::move(status)] {
      self->end = status;
    });
  }

  Scene* const scene_;
  std::shared_ptr<ConsumeSession> session_;  // Null once finished.
  std::deque<ConsumeRequestPtr> requests_;
  bool is_reading_ = false;
  bool is_writing_ = false;
};

ConsumeLink::ConsumeLink(Scene* scene, int node)
    : scene_(scene),
      sink_(std::make_shared<Sink>(scene,
                                   scene->cluster().node(node).process())) {
  sink_->to_node->Send([sink = sink_] { sink->Begin(); });
}

ConsumeLink::~ConsumeLink() {
  sink_->to_node->Send([sink = sink_] {
    sink->Stop(absl::CancelledError("the call was canceled"));
  });
}

void ConsumeLink::Send(v1::ConsumeRequest request) {
  sink_->to_node->Send(
      [sink = sink_, message = std::make_shared<v1::ConsumeRequest>(
                         std::move(request))] { sink->Receive(message); });
}

void ConsumeLink::EndRequests() {
  sink_->to_node->Send([sink = sink_] { sink->Receive(nullptr); });
}

void ConsumeLink::Stall(Micros duration) {
  sink_->to_node->HoldFor(duration);
  sink_->to_client->HoldFor(duration);
}

void ConsumeLink::DelayRequests(Micros delay) {
  sink_->to_node->HoldFor(delay);
  // The cancellation must not undo the requests as soon as they arrive.
  sink_->to_node->Send([wire = sink_->to_node] { wire->HoldFor(3 * kSecond); });
}

void ConsumeLink::Await(Micros timeout) {
  scene_->machine().Block(
      [this] { return !sink_->arrived.empty() || sink_->end.has_value(); },
      timeout);
}

std::optional<ConsumeLink::Message> ConsumeLink::Take() {
  if (sink_->arrived.empty()) return std::nullopt;
  Message message = std::move(sink_->arrived.front());
  sink_->arrived.pop_front();
  return message;
}

std::optional<absl::Status> ConsumeLink::status() const {
  if (!sink_->arrived.empty()) return std::nullopt;
  if (sink_->end.has_value()) return sink_->end;
  if (sink_->process == nullptr || !sink_->process->machine().is_alive())
    return absl::UnavailableError("the connection broke");
  return std::nullopt;
}

}  // namespace trireme::sim
