#include "client/subscriber.h"

#include <grpcpp/client_context.h>
#include <grpcpp/completion_queue.h>
#include <grpcpp/support/async_stream.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "client/error.h"
#include "client/internal/consumer/copy_blocks.h"
#include "client/internal/rpc/backoff.h"
#include "client/internal/rpc/client_routing.h"
#include "client/status_macros.h"

namespace trireme::client {
namespace {

constexpr char kSubscribeCall[] = "SubscribeToShard";
// A shard that was subscribed to, by ourselves maybe before the connection
// broke, can be taken over after 5 seconds.
constexpr absl::Duration kHeldRetry = absl::Seconds(1);

absl::Status Stopped() {
  return MakeError(absl::StatusCode::kCancelled, kCancelled, kSubscribeCall,
                   "the subscriber was stopped");
}

// One subscription call. It is asynchronous only to be able to wait for an
// event with a time limit; there is never more than one operation under way.
class Subscription {
 public:
  Subscription(const Endpoint& endpoint,
               const v1::SubscribeToShardRequest& request, Cancellation& stop)
      : records_(endpoint.subscriptions.Take(endpoint)),
        hook_(stop, [this] { context_.TryCancel(); }) {
    endpoint.Identify(&context_);
    call_ = records_->PrepareAsyncSubscribeToShard(&context_, request, &queue_);
    call_->StartCall(this);
  }
  ~Subscription() {
    queue_.Shutdown();
    void* tag = nullptr;
    bool ok = false;
    while (queue_.Next(&tag, &ok)) {
    }
  }

  // False when the call has ended or was silent for too long: then Finish.
  bool Started(absl::Duration silence_max) { return Complete(silence_max); }
  bool Read(v1::SubscribeToShardEvent& event, absl::Duration silence_max) {
    call_->Read(&event, this);
    return Complete(silence_max);
  }
  // Ends the call early. Finish must follow.
  void Cancel() { context_.TryCancel(); }
  absl::Status Finish() {
    grpc::Status status;
    call_->Finish(&status, this);
    Complete(absl::InfiniteDuration());
    if (silent_) {
      return MakeError(
          absl::StatusCode::kUnavailable, "", kSubscribeCall,
          "the subscription timed out: the node stopped sending events");
    }
    return FromGrpc(status, kSubscribeCall);
  }

 private:
  bool Complete(absl::Duration silence_max) {
    void* tag = nullptr;
    bool ok = false;
    const absl::Time deadline = absl::Now() + silence_max;
    if (queue_.AsyncNext(&tag, &ok, absl::ToChronoTime(deadline)) ==
        grpc::CompletionQueue::TIMEOUT) {
      silent_ = true;
      context_.TryCancel();
      queue_.Next(&tag, &ok);  // Comes soon now.
      return false;
    }
    return ok;
  }

  const std::shared_ptr<v1::Records::Stub> records_;
  grpc::ClientContext context_;
  grpc::CompletionQueue queue_;
  Cancellation::Hook hook_;
  std::unique_ptr<grpc::ClientAsyncReader<v1::SubscribeToShardEvent>> call_;
  bool silent_ = false;
};

}  // namespace

Subscriber::Subscriber(Client& client, SubscriberOptions options)
    : client_(client),
      options_(std::move(options)),
      position_(options_.from),
      on_cancel_(client.cancellation(), [this] { stop_.Cancel(); }) {
  thread_ = std::thread([this] { Run(); });
}

Subscriber::~Subscriber() { Stop(); }

void Subscriber::Stop() {
  stop_.Cancel();
  if (thread_.joinable()) thread_.join();
}

absl::Status Subscriber::Wait() {
  absl::MutexLock lock(&mu_);
  mu_.Await(absl::Condition(this, &Subscriber::Done));
  return result_;
}

void Subscriber::Run() {
  Backoff backoff = JitteredBackoff();
  absl::Status result;
  if (options_.silence_max <= absl::ZeroDuration()) {
    result = MakeError(absl::StatusCode::kInvalidArgument,
                       "InvalidArgumentException", kSubscribeCall,
                       "silence_max must be greater than zero");
  }
  while (result.ok() && !at_end_) {
    const Endpoint& endpoint = Source();
    progressed_ = false;
    const absl::Status status = FollowOnce(endpoint);
    if (at_end_) break;
    if (stop_.cancelled()) {
      result = Stopped();
      break;
    }
    // The node's version of zstd may take a frame that ours does not.
    if (Reason(status) == kCorruptBlock &&
        std::exchange(accepts_blocks_, false)) {
      if (options_.on_interruption) options_.on_interruption(status);
      continue;
    }
    const bool held =
        !progressed_ && Reason(status) == "ResourceInUseException";
    if (Classify(status) == Failure::kRefused && !status.ok() && !held) {
      result = status;
      break;
    }
    if (progressed_) backoff.Reset();
    if (options_.on_interruption) options_.on_interruption(status);
    if (status.ok()) continue;
    if (absl::IsUnavailable(status))
      ClientRouting::endpoints(client_).Leave(endpoint);
    stop_.WaitFor(
        held ? kHeldRetry
             : backoff.Next(RetryDelay(status).value_or(absl::ZeroDuration())));
  }
  if (options_.on_end) options_.on_end(result);
  absl::MutexLock lock(&mu_);
  result_ = result;
  done_ = true;
}

// The leader of the shard's group has its records first. Any node will do when
// that is not known.
const Endpoint& Subscriber::Source() const {
  if (options_.stream_name.empty())
    return ClientRouting::endpoints(client_).current();
  const absl::Time now = absl::Now();
  const auto shards = ClientRouting::topology(client_).ShardsOf(
      options_.stream_name, now, now + 2 * Topology::kAskingMax);
  return ClientRouting::endpoints(client_).LeaderOf(
      shards == nullptr ? std::nullopt
                        : shards->GroupOfShard(options_.shard_id));
}

// OK when the server ended the subscription as it does after 5 minutes.
absl::Status Subscriber::FollowOnce(const Endpoint& endpoint) {
  CLIENT_RETURN_IF_ERROR(endpoint.Connect(kSubscribeCall, kConnectAttempt));
  v1::SubscribeToShardRequest request;
  request.set_stream_name(options_.stream_name);
  request.set_consumer_arn(options_.consumer_arn);
  request.set_shard_id(options_.shard_id);
  *request.mutable_starting_position() = position_;
  request.set_accepts_blocks(accepts_blocks_);
  Subscription subscription(endpoint, request, stop_);
  absl::Status status;
  if (subscription.Started(options_.silence_max)) {
    // Flow control lets the node send ahead while an event is processed. The
    // message is reused, so that its blocks need no new memory.
    v1::SubscribeToShardEvent event;
    while (status.ok() && subscription.Read(event, options_.silence_max))
      status = OnEvent(event);
  }
  if (!status.ok()) subscription.Cancel();
  status.Update(subscription.Finish());
  return status;
}

absl::Status Subscriber::OnEvent(v1::SubscribeToShardEvent& event) {
  CLIENT_RETURN_IF_ERROR(views_.Assign(event));
  // An idle subscriber no longer needs the buffers of its backlog.
  if (views_.empty() && event.millis_behind_latest() == 0) views_ = {};
  progressed_ = true;
  if (event.continuation_sequence_number().empty()) {
    at_end_ = true;
  } else {
    position_ = AfterSequenceNumber(event.continuation_sequence_number());
  }
  if (options_.on_views && !stop_.cancelled()) options_.on_views(event, views_);
  if (options_.on_event && !stop_.cancelled()) {
    CopyBlocksToRecords(views_, &event);
    options_.on_event(event);
  }
  return absl::OkStatus();
}

}  // namespace trireme::client
