#include "tests/sim/node/shard_clients.h"

#include <utility>

#include "server/streams/consumers/subscribe_operations.h"
#include "server/streams/reading/read_operations.h"
#include "storage/base/shard_id.h"
#include "tests/unit/server/base/api/read_blocks.h"

namespace trireme::sim {
namespace {

// A reader that changes nodes also changes between the two forms of reads.
bool GetsBlocksFrom(int node) { return node % 3 != 0; }

// Its views are of `number`, which this fills in.
StartingPosition PositionOf(const ReadStart& start, std::string* number) {
  StartingPosition position{start.type};
  if (start.type == ShardIteratorType::kAtTimestamp)
    position.timestamp = start.time;
  if (start.type == ShardIteratorType::kAtSequenceNumber ||
      start.type == ShardIteratorType::kAfterSequenceNumber) {
    *number = start.number.ToString();
    position.sequence_number = *number;
  }
  return position;
}

// It runs on the node, where the response's ticket must stay.
Task<absl::StatusOr<Page>> ReadPage(Broker& broker, GetRecordsRequest request,
                                    RequestContext context) {
  CO_ASSIGN_OR_RETURN(GetRecordsResponse got,
                      co_await broker.reads().GetRecords(request, context));
  Page page{InRecordForm(std::move(got.records)),
            std::move(got.next_shard_iterator),
            got.millis_behind_latest,
            std::move(got.child_shards),
            got.log_time_ms,
            got.skipped_expired};
  co_return page;
}

}  // namespace

void ForEachRecord(const Page& page,
                   absl::FunctionRef<void(const EncodedRecord&)> take) {
  for (const EncodedSpan& span : page.records.spans) {
    for (absl::string_view rest = span.bytes; !rest.empty();)
      take(TakeRecord(&rest));
  }
}

absl::StatusOr<std::string> GetIterator(Scene& scene, int node,
                                        const StreamLedger& stream,
                                        ShardIndex shard,
                                        const ReadStart& start) {
  std::string number;
  const std::string shard_id = ShardIdToString(shard);
  const GetShardIteratorRequest request{stream.address(), shard_id,
                                        PositionOf(start, &number)};
  const auto response =
      scene.Call(node, [&](Broker& broker, RequestContext context) {
        return broker.reads().GetShardIterator(request, context);
      });
  if (!response.ok()) return response.status();
  return response->shard_iterator;
}

absl::StatusOr<Page> GetPage(Scene& scene, int node,
                             const std::string& iterator, int32_t limit,
                             bool with_log_time) {
  const GetRecordsRequest request{.shard_iterator = iterator,
                                  .limit = limit,
                                  .stream_arn = "",
                                  .stream_id = "",
                                  .with_log_time = with_log_time,
                                  .accepts_blocks = GetsBlocksFrom(node)};
  return scene.Call(node, [&](Broker& broker, RequestContext context) {
    return ReadPage(broker, request, context);
  });
}

// The node's end of the call. Its process keeps it.
class Subscriber::Sink : public SubscriptionSink,
                         public std::enable_shared_from_this<Sink> {
 public:
  Sink(Scene* scene, SimProcess* process, bool accepts_blocks)
      : scene_(scene), process_(process), accepts_blocks_(accepts_blocks) {}

  // These run on the node.
  Task<absl::Status> Begin(SubscribeToShardRequest request,
                           RequestContext context) {
    process_->OnStop([self = shared_from_this()] { self->Cancel(); });
    auto begun =
        process_->broker().subscriptions().Subscribe(request, this, context);
    if (!begun.ok()) {
      Finish(begun.status());
    } else if (!has_finished_) {
      subscription_ = *std::move(begun);
    }
    co_return absl::OkStatus();
  }
  void EndWrite(bool ok) {
    const std::shared_ptr<Subscription> subscription = subscription_;
    if (std::exchange(is_writing_, false)) subscription->OnWritten(ok);
  }
  void Cancel() {
    if (const std::shared_ptr<Subscription> subscription = subscription_)
      subscription->Stop(absl::CancelledError("the call was cancelled"));
    EndWrite(false);
  }

  // SubscriptionSink
  void Write(SubscriptionEvent written) override {
    is_writing_ = true;
    Page page{InRecordForm(std::move(written.records)),
              std::move(written.continuation_sequence_number),
              written.millis_behind_latest,
              std::move(written.child_shards),
              std::nullopt,
              written.skipped_expired};
    scene_->machine().After(kWireDelay, [self = shared_from_this(),
                                         page = std::move(page)]() mutable {
      self->event = std::move(page);
    });
  }
  void Finish(absl::Status status) override {
    has_finished_ = true;
    subscription_ = nullptr;
    if (status.ok()) status = absl::CancelledError("the call has ended");
    scene_->machine().After(kWireDelay, [self = shared_from_this(), status] {
      self->end = status;
    });
  }
  bool accepts_blocks() const override { return accepts_blocks_; }
  void Abandon() override {
    process_->machine().After(1,
                              [self = shared_from_this()] { self->Cancel(); });
  }

  // What has reached the client.
  std::optional<Page> event;
  absl::Status end;

 private:
  // Constant, so that the end never overtakes an event.
  static constexpr Micros kWireDelay = 200;

  Scene* const scene_;
  SimProcess* const process_;
  const bool accepts_blocks_;
  std::shared_ptr<Subscription> subscription_;  // Null once finished.
  bool is_writing_ = false;
  bool has_finished_ = false;
};

Subscriber::Subscriber(Scene* scene, int node, const StreamLedger& stream,
                       ShardIndex shard, const ReadStart& start,
                       const std::string& consumer_arn)
    : scene_(scene),
      process_(scene->cluster().node(node).process()),
      sink_(std::make_shared<Sink>(scene, process_, GetsBlocksFrom(node))) {
  std::string number;
  const std::string shard_id = ShardIdToString(shard);
  const SubscribeToShardRequest request{
      stream.address(), shard_id, PositionOf(start, &number), consumer_arn};
  const absl::Status sent =
      scene_->Call(node, [&](Broker&, RequestContext context) {
        return sink_->Begin(request, context);
      });
  if (!sent.ok()) sink_->end = sent;
}

Subscriber::~Subscriber() {
  if (process_ == nullptr) return;
  process_->machine().After(scene_->Latency(),
                            [sink = sink_] { sink->Cancel(); });
}

absl::StatusOr<std::optional<Page>> Subscriber::Next(Micros timeout) {
  if (std::exchange(holds_event_, false))
    process_->machine().After(scene_->Latency(),
                              [sink = sink_] { sink->EndWrite(true); });
  scene_->machine().Block(
      [this] { return sink_->event.has_value() || !sink_->end.ok(); }, timeout);
  holds_event_ = sink_->event.has_value();
  if (holds_event_) return std::exchange(sink_->event, std::nullopt);
  if (!sink_->end.ok()) return sink_->end;
  if (!process_->machine().is_alive())
    return absl::UnavailableError("the connection broke");
  return std::optional<Page>();
}

}  // namespace trireme::sim
