#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "server/aws/kinesis/descriptions.h"
#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/aws/kinesis/starting_position.h"
#include "server/aws/protocol/event_stream.h"
#include "server/streams/consumers/subscribe_operations.h"
#include "server/streams/reading/subscription.h"

namespace trireme {
namespace {

constexpr size_t kEventMembersBytes = 512;
constexpr size_t kRecordMembersBytes = 200;
constexpr int kUnavailable = 503;

absl::string_view Continuation(const SubscriptionEvent& event) {
  return event.continuation_sequence_number;
}

// An upper estimate of the event in JSON.
size_t EventJsonBytes(const RecordRun& records) {
  return records.bytes / 3 * 4 + kEventMembersBytes +
         records.record_count * kRecordMembersBytes;
}

// Its payload is JSON whatever the request was: all clients read that
// (docs/reference/contract.md#messages).
absl::Cord EncodeEvent(const SubscriptionEvent& event) {
  MessageWriter writer(MessageFormat::kJson, EventJsonBytes(event.records));
  writer.BeginMap();
  WriteRecords(event.records, event.encrypted, &writer);
  if (!Continuation(event).empty()) {
    writer.Key("ContinuationSequenceNumber").String(Continuation(event));
  }
  writer.Key("MillisBehindLatest").Integer(event.millis_behind_latest);
  WriteChildShards(event.child_shards, &writer);
  writer.EndMap();
  return EventMessage("SubscribeToShardEvent", absl::Cord(writer.Take()));
}

absl::Cord EncodeException(const AwsError& error) {
  MessageWriter writer(MessageFormat::kJson);
  writer.BeginMap();
  writer.Key("message").String(error.message);
  writer.EndMap();
  return ExceptionMessage(error.code, absl::Cord(writer.Take()));
}

// Flink's source takes three events, then waits a quarter of a second: events
// of single records would hold it to a dozen records a second.
constexpr absl::string_view kFlink = "Apache Flink";
constexpr absl::Duration kGatherForFlink = absl::Milliseconds(100);

// What the header X-Trireme-Gather-Ms asks for; what is no number asks for
// nothing.
absl::Duration GatherOf(const HttpRequest& request) {
  const absl::string_view asked = request.Header("x-trireme-gather-ms");
  int64_t millis = 0;
  if (absl::SimpleAtoi(asked, &millis)) return absl::Milliseconds(millis);
  const bool is_flink = absl::StrContains(request.Header("user-agent"), kFlink);
  return is_flink ? kGatherForFlink : absl::ZeroDuration();
}

// One SubscribeToShard call: writes the subscription's events on its exchange,
// one at a time. Until the first there is no answer, so that an error is one
// of the call, not one inside a stream.
//
// Holds itself until the subscription's Finish. Begin, OnWritten and OnClosed
// run on the connection's thread.
class ShardEventStream : public SubscriptionSink,
                         public HttpStreamWriter,
                         public std::enable_shared_from_this<ShardEventStream> {
 public:
  explicit ShardEventStream(KinesisCall call)
      : call_(std::move(call)),
        gather_(GatherOf(call_.aws().exchange()->request())) {}

  void Begin(const SubscribeToShardRequest& request) {
    self_ = shared_from_this();
    absl::StatusOr<std::shared_ptr<Subscription>> subscription =
        call_.broker().subscriptions().Subscribe(request, this,
                                                 call_.context());
    if (subscription.ok()) {
      subscription_ = *std::move(subscription);
    } else {
      Finish(subscription.status());
    }
  }

  // SubscriptionSink
  void Write(SubscriptionEvent event) override {
    if (!std::exchange(begun_, true)) {
      HttpResponse head = call_.aws().StreamHead(kEventStreamContentType);
      // nginx would hold events back until it has some kilobytes.
      head.headers.push_back({"x-accel-buffering", "no"});
      head.body = InitialResponse();
      exchange().BeginStream(std::move(head), self_);
    }
    exchange().Write(EncodeEvent(event));
  }

  void Finish(absl::Status status) override {
    const std::shared_ptr<ShardEventStream> last = std::move(self_);
    if (!begun_) return call_.Fail(status);
    if (abandoned_) return;
    const AwsError error = status.ok() ? AwsError() : ToAwsError(status);
    // What the API has no exception for only ends the stream: clients subscribe
    // again after what they have.
    if (!status.ok() && !absl::IsCancelled(status) &&
        error.http_status != kUnavailable) {
      ending_ = true;
      exchange().Write(EncodeException(error));
    }
    exchange().End();
  }

  // Flink's connector wants the end by itself.
  absl::Duration linger() const override { return absl::Seconds(5); }

  absl::Duration gather() const override { return gather_; }

  uint64_t CopiedBytes(const RecordRun& records) const override {
    return EventJsonBytes(records);
  }
  absl::Status CheckAccess() const override { return call_.CheckAccess(); }

  void Abandon() override {
    abandoned_ = true;
    exchange().Abort();
  }

  // HttpStreamWriter
  void OnWritten(bool ok) override {
    if (!ending_) subscription_->OnWritten(ok);
  }

  void OnClosed() override {
    if (subscription_ == nullptr) return;
    subscription_->Stop(absl::CancelledError("the subscriber disconnected"));
  }

 private:
  HttpExchange& exchange() { return *call_.aws().exchange(); }

  KinesisCall call_;
  const absl::Duration gather_;
  std::shared_ptr<ShardEventStream> self_;  // Null once finished.
  // Owned by the connection's thread.
  std::shared_ptr<Subscription> subscription_;
  // Owned by the subscription's step.
  bool begun_ = false;
  bool abandoned_ = false;
  std::atomic<bool> ending_{false};  // With an exception, which is written.
};

Task<absl::Status> RunSubscribeToShard(KinesisCall& call) {
  const MessageView in = call.input();
  const auto position = in.Structure("StartingPosition");
  SubscribeToShardRequest request;
  request.stream = call.Stream();
  request.shard_id = in.String("ShardId");
  request.position =
      PositionOf(position->String("Type"), position->String("SequenceNumber"),
                 position->Time("Timestamp"));
  request.consumer_arn = call.target().consumer_arn;
  request.dry_run = in.Boolean("DryRun");
  std::make_shared<ShardEventStream>(call.Detach())->Begin(request);
  co_return absl::OkStatus();
}

}  // namespace

KinesisOperation SubscribeToShardOperation() {
  return {"SubscribeToShard",
          Structure({{"ConsumerARN", ArnShape().Required()},
                     {"ShardId", ResourceNameShape().Required()},
                     {"StartingPosition",
                      Structure({{"Type", IteratorTypeShape()},
                                 {"SequenceNumber", SequenceNumberShape()},
                                 {"Timestamp", Time()}})
                          .Required()},
                     {"StreamId", StreamIdShape()},
                     {"DryRun", Boolean()}}),
          RunSubscribeToShard};
}

}  // namespace trireme
