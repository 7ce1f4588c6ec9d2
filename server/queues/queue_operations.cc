#include "server/queues/queue_operations.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "server/base/api/tags.h"
#include "server/base/limits/limits.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/base/validation.h"
#include "storage/catalog/account_settings.h"

namespace trireme {
namespace {

// Until a queue whose keeper is gone has another one.
constexpr absl::Duration kKeeperPatience = absl::Seconds(10);
constexpr absl::Duration kKeeperPause = absl::Milliseconds(20);
// A long poll is forwarded in parts of this length. A node that stops can then
// wait for them, and leaves none behind that would still be given records.
constexpr int64_t kForwardedWaitMsMax = 1000;
constexpr absl::string_view kHandleKind = "queue-receipt";
// The clocks of a client and a node may differ by so much.
constexpr absl::Duration kQueueStartAheadMax = absl::Seconds(1);

absl::Status FromMessage(const v1::QueueError& error) {
  if (error.code() == 0) return absl::OkStatus();
  if (IsErrorReason(error.reason()) && error.reason() != 0) {
    return MakeError(static_cast<ErrorReason>(error.reason()), error.message());
  }
  return absl::Status(static_cast<absl::StatusCode>(error.code()),
                      error.message());
}

// So that a name is not taken anew by whoever did not hear that it is his.
absl::Status CheckRoom(const std::vector<Queue>& queues, const Stream& stream,
                       uint32_t readers_max) {
  const size_t readers =
      CountQueues(queues, stream) + stream.consumers.by_name.size();
  if (readers < readers_max) return absl::OkStatus();
  return MakeError(
      ErrorReason::kLimitExceeded,
      absl::StrCat("cannot create the queue: stream '", stream.name, "' has ",
                   readers,
                   " registered consumers and queues, and the limit is ",
                   readers_max, "; delete one first"));
}

// A queue finds its position in each shard once, when it is created. With a
// time in the future, it would also deliver the records before that time.
absl::Status CheckQueueStart(absl::Time start, absl::Time now) {
  if (start <= now + kQueueStartAheadMax) return absl::OkStatus();
  return MakeError(ErrorReason::kInvalidArgument,
                   absl::StrCat("cannot create the queue: the start time ",
                                absl::FormatTime(start, absl::UTCTimeZone()),
                                " is in the future; the cluster's time is ",
                                absl::FormatTime(absl::RFC3339_sec, now,
                                                 absl::UTCTimeZone())));
}

absl::StatusOr<Queue> NewQueue(const CreateQueueRequest& request,
                               absl::Time now) {
  Violations violations;
  if (!request.tags.empty()) CheckTags(request.tags, &violations);
  RETURN_IF_ERROR(CheckResourceName("queueName", request.name));
  RETURN_IF_ERROR(violations.ToStatus());
  RETURN_IF_ERROR(CheckTagTexts(request.tags));
  if (request.timestamp.has_value() !=
      (request.start == QueueStartKind::kAtTimestamp)) {
    return MakeError(ErrorReason::kValidation,
                     "the starting position AT_TIMESTAMP requires a "
                     "timestamp, and the other positions do not allow one");
  }
  Queue queue{NewOutletId(), {}};
  queue.row.set_name(std::string(request.name));
  queue.row.mutable_start()->set_kind(static_cast<uint32_t>(request.start));
  if (request.timestamp.has_value()) {
    RETURN_IF_ERROR(CheckQueueStart(*request.timestamp, now));
    queue.row.mutable_start()->set_timestamp_ms(
        absl::ToUnixMillis(*request.timestamp));
  }
  *queue.row.mutable_settings() = request.settings;
  for (const auto& [key, value] : request.tags)
    (*queue.row.mutable_tags())[key] = value;
  return queue;
}

v1::NodeCall ForwardedQueueCall(const v1::QueueCall& call, GroupId home) {
  v1::NodeCall forwarded;
  forwarded.set_group(home.value());
  *forwarded.mutable_queue_call() = call;
  if (call.receive().wait_ms() > kForwardedWaitMsMax) {
    forwarded.mutable_queue_call()->mutable_receive()->set_wait_ms(
        kForwardedWaitMsMax);
  }
  return forwarded;
}

v1::QueueReply ShuttingDownReply() {
  return QueueErrorReply(
      MakeError(ErrorReason::kNoLeader,
                "this node is shutting down; retry on another node"));
}

}  // namespace

v1::QueueReply QueueReplyIn(v1::NodeReply response, const v1::QueueCall& call) {
  const auto malformed = [&call](absl::string_view what) {
    return QueueErrorReply(MakeError(
        ErrorReason::kInternalFailure,
        absl::StrCat("the node that owns queue ", call.queue(), " sent ", what,
                     "; retry, and check that node's log and version")));
  };
  v1::QueueReply& reply = *response.mutable_queue_reply();
  const int expected = call.deliveries().deliveries_size();
  if (reply.error().code() == 0 && reply.outcomes_size() != expected) {
    return malformed(absl::StrCat(reply.outcomes_size(), " outcomes for ",
                                  expected, " receipt handles"));
  }
  return std::move(reply);
}

Task<absl::StatusOr<FoundQueue>> QueueOperations::Create(
    CreateQueueRequest request, RequestContext context) {
  CO_ASSIGN_OR_RETURN(Queue queue, NewQueue(request, parts_.clock->WallNow()));
  const auto check = [this](const Stream& stream,
                            const std::vector<Queue>& queues) {
    if (parts_.limits.LimitsStream(stream.name) &&
        stream.mode != StreamMode::kOnDemand) {
      return MakeError(
          ErrorReason::kInvalidArgument,
          absl::StrCat("cannot create the queue: stream '", stream.name,
                       "' is provisioned, and `limits: kinesis` allows queues "
                       "only on on-demand streams"));
    }
    const bool has_commitment =
        IsOn(router_->catalog().account().commitment, parts_.clock->WallNow());
    return CheckRoom(queues, stream,
                     has_commitment ? kConsumersMaxCommitted : kConsumersMax);
  };
  co_return co_await Add(std::move(queue), request.stream,
                         request.start == QueueStartKind::kLatest, check,
                         context);
}

Task<absl::StatusOr<FoundQueue>> QueueOperations::Update(
    UpdateQueueRequest request, RequestContext context) {
  const auto change = [&request](v1::QueueRow* row) {
    v1::QueueSettings& settings = *row->mutable_settings();
    if (request.visibility_timeout_s.has_value())
      settings.set_visibility_timeout_s(*request.visibility_timeout_s);
    if (request.receives_max.has_value())
      settings.set_receives_max(*request.receives_max);
    return absl::OkStatus();
  };
  co_return co_await Change(request.arn, change, context);
}

std::string QueueOperations::HandleOf(const std::string& queue, bool dead,
                                      const v1::Delivery& delivery) const {
  return parts_.signer->Sign(
      absl::StrCat(kHandleKind, dead ? "-dead/" : "/", queue),
      delivery.SerializeAsString());
}

absl::StatusOr<v1::Delivery> QueueOperations::ReadHandle(
    const std::string& queue, bool dead, const DeliveryEntry& entry) const {
  const std::optional<std::string> opened = parts_.signer->Open(
      absl::StrCat(kHandleKind, dead ? "-dead/" : "/", queue),
      entry.receipt_handle);
  v1::Delivery delivery;
  if (!opened || !delivery.ParseFromString(*opened)) {
    return MakeError(
        ErrorReason::kInvalidArgument,
        dead ? "the receipt handle is not valid for this queue's dead letters"
             : "the receipt handle is not valid for this queue, or belongs to "
               "a dead letter");
  }
  delivery.set_visibility_timeout_s(entry.visibility_timeout_s);
  return delivery;
}

GroupId QueueOperations::GroupOf(absl::string_view arn) const {
  const absl::StatusOr<std::string> id = Resolve(arn);
  const auto queue = id.ok() ? parts_.queues->Find(*id) : std::nullopt;
  return queue ? parts_.kept->HomeOf(queue->row) : kMetaGroup;
}

Task<absl::StatusOr<std::vector<QueueRecord>>> QueueOperations::Receive(
    ReceiveRequest request) {
  CO_ASSIGN_OR_RETURN(const std::string id, Resolve(request.arn));
  v1::QueueCall call;
  call.set_queue(id);
  v1::ReceiveCall& receive = *call.mutable_receive();
  receive.set_dead(request.dead);
  receive.set_records_max(static_cast<uint32_t>(
      request.limit == 0 ? kQueueBatchMax : request.limit));
  if (request.visibility_timeout_s.has_value())
    receive.set_visibility_timeout_s(*request.visibility_timeout_s);
  const RequestContext context(parts_.clock, request.wait + kKeeperPatience);
  v1::QueueReply reply = co_await Send(std::move(call), context);
  CO_RETURN_IF_ERROR(FromMessage(reply.error()));
  std::vector<QueueRecord> records;
  for (v1::ReceivedRecord& record : *reply.mutable_records()) {
    std::string handle = HandleOf(id, request.dead, record.delivery());
    records.push_back({std::move(handle), std::move(record)});
  }
  co_return records;
}

void QueueOperations::GiveBack(absl::string_view arn, bool dead,
                               const std::vector<QueueRecord>& records) {
  DeliveriesRequest request;
  request.arn = arn;
  request.kind = v1::DeliveriesCall::KIND_RETURN;
  request.dead = dead;
  for (const QueueRecord& record : records)
    request.entries.push_back({record.receipt_handle});
  if (request.entries.empty()) return;
  // If it fails, they are given again after their time. Settle is done with the
  // request's views before it first waits.
  Start(
      Settle(std::move(request), RequestContext(parts_.clock, kKeeperPatience)),
      [](const absl::StatusOr<std::vector<absl::Status>>&) {});
}

Task<absl::StatusOr<std::vector<absl::Status>>> QueueOperations::Settle(
    DeliveriesRequest request, RequestContext context) {
  CO_ASSIGN_OR_RETURN(const std::string id, Resolve(request.arn));
  v1::QueueCall call;
  call.set_queue(id);
  v1::DeliveriesCall& deliveries = *call.mutable_deliveries();
  deliveries.set_kind(request.kind);
  deliveries.set_dead(request.dead);
  std::vector<absl::Status> outcomes;
  for (const DeliveryEntry& entry : request.entries) {
    const auto delivery = ReadHandle(id, request.dead, entry);
    outcomes.push_back(delivery.status());
    if (delivery.ok()) *deliveries.add_deliveries() = *delivery;
  }
  const v1::QueueReply reply = co_await Send(std::move(call), context);
  CO_RETURN_IF_ERROR(FromMessage(reply.error()));
  int next = 0;
  for (absl::Status& outcome : outcomes) {
    if (outcome.ok()) outcome = FromMessage(reply.outcomes(next++));
  }
  co_return outcomes;
}

Task<absl::StatusOr<v1::MeasuredBacklog>> QueueOperations::MeasureBacklog(
    absl::string_view arn, RequestContext context) {
  CO_ASSIGN_OR_RETURN(const std::string id, Resolve(arn));
  v1::QueueCall call;
  call.set_queue(id);
  call.mutable_backlog();
  v1::QueueReply reply = co_await Send(std::move(call), context);
  CO_RETURN_IF_ERROR(FromMessage(reply.error()));
  co_return std::move(*reply.mutable_backlog());
}

Task<v1::QueueReply> QueueOperations::Send(v1::QueueCall call,
                                           RequestContext context) {
  bool has_refreshed = false;  // The table of queues, on this node.
  while (true) {
    if (call.has_receive() && parts_.kept->has_stopped())
      co_return ShuttingDownReply();
    const std::optional<Queue> queue = parts_.queues->Find(call.queue());
    // It may have been created a moment ago, through another node.
    if (!queue && !std::exchange(has_refreshed, true)) {
      const absl::Status fresh = co_await router_->Refresh(context);
      if (!fresh.ok()) co_return QueueErrorReply(fresh);
      continue;
    }
    if (!queue || queue->status() == OutletStatus::kDeleting) {
      co_return QueueErrorReply(OutletNotFound(
          kQueueKind, OutletArn(kQueueKind, router_->account(), call.queue())));
    }
    // The deadline of a receive is kKeeperPatience after the end of its wait.
    if (call.has_receive()) {
      call.mutable_receive()->set_wait_ms(absl::ToInt64Milliseconds(std::max(
          context.TimeLeft() - kKeeperPatience, absl::ZeroDuration())));
    }
    const GroupId home = parts_.kept->HomeOf(queue->row);
    v1::QueueReply reply;
    if (parts_.kept->IsKeptHere(home) || parts_.nodes == nullptr) {
      reply = co_await parts_.kept->Call(call);
    } else {
      absl::StatusOr<v1::NodeReply> sent =
          co_await parts_.nodes->Send(ForwardedQueueCall(call, home), context);
      if (!sent.ok()) co_return QueueErrorReply(sent.status());
      reply = QueueReplyIn(*std::move(sent), call);
      const bool was_part = call.receive().wait_ms() > kForwardedWaitMsMax;
      if (was_part && reply.records().empty() && !reply.has_error()) continue;
    }
    if (reply.error().reason() != static_cast<uint32_t>(ErrorReason::kNoLeader))
      co_return reply;
    if (parts_.kept->has_stopped()) co_return ShuttingDownReply();
    if (context.TimeLeft() <= kKeeperPause) co_return reply;
    co_await parts_.timers->Sleep(kKeeperPause);
  }
}

}  // namespace trireme
