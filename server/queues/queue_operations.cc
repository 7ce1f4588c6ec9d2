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

struct QueueOperations::Call {
  v1::QueueCall message;
  absl::Duration until;  // Monotonic. When it may be answered with nothing.
  absl::Duration deadline;
  QueueKeeper::Replied done;
  bool has_refreshed = false;  // The table of queues, on this node.
};

void QueueOperations::Create(const CreateQueueRequest& request,
                             absl::Duration timeout, Done<FoundQueue> done) {
  Violations violations;
  if (!request.tags.empty()) CheckTags(request.tags, &violations);
  absl::Status checked = CheckResourceName("queueName", request.name);
  if (checked.ok()) checked = violations.ToStatus();
  if (checked.ok()) checked = CheckTagTexts(request.tags);
  if (checked.ok() && request.timestamp.has_value() !=
                          (request.start == QueueStartKind::kAtTimestamp)) {
    checked = MakeError(ErrorReason::kValidation,
                        "the starting position AT_TIMESTAMP requires a "
                        "timestamp, and the other positions do not allow one");
  }
  if (checked.ok() && request.timestamp.has_value())
    checked = CheckQueueStart(*request.timestamp, parts_.clock->WallNow());
  if (!checked.ok()) return done(std::move(checked));

  Queue queue{NewOutletId(), {}};
  queue.row.set_name(std::string(request.name));
  queue.row.mutable_start()->set_kind(static_cast<uint32_t>(request.start));
  if (request.timestamp.has_value()) {
    queue.row.mutable_start()->set_timestamp_ms(
        absl::ToUnixMillis(*request.timestamp));
  }
  *queue.row.mutable_settings() = request.settings;
  for (const auto& [key, value] : request.tags)
    (*queue.row.mutable_tags())[key] = value;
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
  Add(std::move(queue), request.stream,
      request.start == QueueStartKind::kLatest, check, timeout,
      std::move(done));
}

void QueueOperations::Update(const UpdateQueueRequest& request,
                             absl::Duration timeout, Done<FoundQueue> done) {
  Change(
      request.arn,
      [timeout_s = request.visibility_timeout_s,
       receives_max = request.receives_max](v1::QueueRow* row) {
        v1::QueueSettings& settings = *row->mutable_settings();
        if (timeout_s.has_value())
          settings.set_visibility_timeout_s(*timeout_s);
        if (receives_max.has_value()) settings.set_receives_max(*receives_max);
        return absl::OkStatus();
      },
      timeout, std::move(done));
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

void QueueOperations::Receive(const ReceiveRequest& request,
                              Done<std::vector<QueueRecord>> done) {
  const absl::StatusOr<std::string> id = Resolve(request.arn);
  if (!id.ok()) return done(id.status());
  const absl::Duration now = parts_.clock->MonotonicNow();
  auto call = std::make_shared<Call>();
  call->until = now + request.wait;
  call->deadline = call->until + kKeeperPatience;
  call->message.set_queue(*id);
  v1::ReceiveCall& receive = *call->message.mutable_receive();
  receive.set_dead(request.dead);
  receive.set_records_max(static_cast<uint32_t>(
      request.limit == 0 ? kQueueBatchMax : request.limit));
  if (request.visibility_timeout_s.has_value())
    receive.set_visibility_timeout_s(*request.visibility_timeout_s);
  call->done = [this, id = *id, dead = request.dead,
                done = std::move(done)](v1::QueueReply reply) mutable {
    absl::Status failed = FromMessage(reply.error());
    if (!failed.ok()) return done(std::move(failed));
    std::vector<QueueRecord> records;
    for (v1::ReceivedRecord& record : *reply.mutable_records()) {
      std::string handle = HandleOf(id, dead, record.delivery());
      records.push_back({std::move(handle), std::move(record)});
    }
    done(std::move(records));
  };
  Send(call);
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
  // If it fails, they are given again after their time.
  Settle(request, kKeeperPatience,
         [](const absl::StatusOr<std::vector<absl::Status>>&) {});
}

void QueueOperations::Settle(const DeliveriesRequest& request,
                             absl::Duration timeout,
                             Done<std::vector<absl::Status>> done) {
  const absl::StatusOr<std::string> id = Resolve(request.arn);
  if (!id.ok()) return done(id.status());
  auto call = std::make_shared<Call>();
  call->until = call->deadline = parts_.clock->MonotonicNow() + timeout;
  call->message.set_queue(*id);
  v1::DeliveriesCall& deliveries = *call->message.mutable_deliveries();
  deliveries.set_kind(request.kind);
  deliveries.set_dead(request.dead);
  std::vector<absl::Status> outcomes;
  for (const DeliveryEntry& entry : request.entries) {
    const auto delivery = ReadHandle(*id, request.dead, entry);
    outcomes.push_back(delivery.status());
    if (delivery.ok()) *deliveries.add_deliveries() = *delivery;
  }
  call->done = [outcomes = std::move(outcomes),
                done = std::move(done)](const v1::QueueReply& reply) mutable {
    absl::Status failed = FromMessage(reply.error());
    if (!failed.ok()) return done(std::move(failed));
    int next = 0;
    for (absl::Status& outcome : outcomes) {
      if (outcome.ok()) outcome = FromMessage(reply.outcomes(next++));
    }
    done(std::move(outcomes));
  };
  Send(call);
}

void QueueOperations::MeasureBacklog(absl::string_view arn,
                                     absl::Duration timeout,
                                     Done<v1::MeasuredBacklog> done) {
  const absl::StatusOr<std::string> id = Resolve(arn);
  if (!id.ok()) return done(id.status());
  auto call = std::make_shared<Call>();
  call->until = call->deadline = parts_.clock->MonotonicNow() + timeout;
  call->message.set_queue(*id);
  call->message.mutable_backlog();
  call->done = [done = std::move(done)](v1::QueueReply reply) mutable {
    absl::Status failed = FromMessage(reply.error());
    if (!failed.ok()) return done(std::move(failed));
    done(std::move(*reply.mutable_backlog()));
  };
  Send(call);
}

void QueueOperations::Send(const std::shared_ptr<Call>& call) {
  if (call->message.has_receive() && parts_.kept->has_stopped())
    return call->done(ShuttingDownReply());
  const std::optional<Queue> queue = parts_.queues->Find(call->message.queue());
  // It may have been created a moment ago, through another node.
  if (!queue && !std::exchange(call->has_refreshed, true)) {
    return router_->Refresh(call->deadline - parts_.clock->MonotonicNow(),
                            [this, call](const absl::Status& fresh) {
                              if (!fresh.ok())
                                return call->done(QueueErrorReply(fresh));
                              Send(call);
                            });
  }
  if (!queue || queue->status() == OutletStatus::kDeleting) {
    return call->done(QueueErrorReply(OutletNotFound(
        kQueueKind,
        OutletArn(kQueueKind, router_->account(), call->message.queue()))));
  }
  const absl::Duration now = parts_.clock->MonotonicNow();
  if (call->message.has_receive()) {
    call->message.mutable_receive()->set_wait_ms(absl::ToInt64Milliseconds(
        std::max(call->until - now, absl::ZeroDuration())));
  }
  const GroupId home = parts_.kept->HomeOf(queue->row);
  if (parts_.kept->IsKeptHere(home) || parts_.nodes == nullptr) {
    return parts_.kept->Call(call->message, [this, call](v1::QueueReply reply) {
      OnReply(call, std::move(reply));
    });
  }
  v1::NodeCall forwarded;
  forwarded.set_group(home.value());
  *forwarded.mutable_queue_call() = call->message;
  const bool is_part = call->message.receive().wait_ms() > kForwardedWaitMsMax;
  if (is_part) {
    forwarded.mutable_queue_call()->mutable_receive()->set_wait_ms(
        kForwardedWaitMsMax);
  }
  parts_.nodes->Send(
      forwarded, call->deadline - now,
      [this, call, is_part](absl::StatusOr<v1::NodeReply> sent) {
        if (!sent.ok()) return call->done(QueueErrorReply(sent.status()));
        v1::QueueReply reply = QueueReplyIn(*std::move(sent), call->message);
        if (is_part && reply.records().empty() && !reply.has_error())
          return Send(call);
        OnReply(call, std::move(reply));
      });
}

void QueueOperations::OnReply(const std::shared_ptr<Call>& call,
                              v1::QueueReply reply) {
  const bool has_no_keeper =
      reply.error().reason() == static_cast<uint32_t>(ErrorReason::kNoLeader);
  if (has_no_keeper && parts_.kept->has_stopped())
    return call->done(ShuttingDownReply());
  if (!has_no_keeper ||
      parts_.clock->MonotonicNow() + kKeeperPause >= call->deadline)
    return call->done(std::move(reply));
  parts_.timers->After(kKeeperPause, [this, call] { Send(call); });
}

}  // namespace trireme
