#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "proto/common/records/record_headers.h"
#include "server/base/limits/limits.h"
#include "server/grpc/calls/api_services.h"
#include "server/grpc/messages/outlet_calls.h"
#include "server/grpc/messages/stream_messages.h"
#include "server/queues/queue_operations.h"
#include "storage/base/errors.h"
#include "storage/base/validation.h"
#include "trireme/v1/queues.pb.h"

namespace trireme {
namespace {

constexpr absl::Duration kBacklogTimeout = absl::Seconds(5);

void ToMessage(const FoundQueue& found, const Account& account,
               v1::Queue* message) {
  const v1::QueueRow& row = found.outlet.row;
  message->set_queue_name(row.name());
  message->set_queue_arn(OutletArn(kQueueKind, account, found.outlet.id));
  message->set_queue_status(static_cast<v1::Queue::Status>(row.status()));
  ToTimestamp(absl::FromUnixMillis(row.created_ms()),
              message->mutable_queue_creation_timestamp());
  message->set_stream_name(found.stream_name);
  if (row.start().timestamp_ms() != 0) {
    ToTimestamp(absl::FromUnixMillis(row.start().timestamp_ms()),
                message->mutable_starts_at());
  }
  message->set_visibility_timeout_seconds(
      row.settings().visibility_timeout_s());
  message->set_max_receive_count(row.settings().receives_max());
}

// What AWS's front end has its shapes for.
template <typename Message>
absl::Status CheckSettings(const Message& request) {
  Violations violations;
  violations.CheckRange("visibilityTimeoutSeconds",
                        request.visibility_timeout_seconds(), 0,
                        kQueueVisibilitySecondsMax);
  if constexpr (requires { request.max_receive_count(); }) {
    violations.CheckRange("maxReceiveCount", request.max_receive_count(), 0,
                          kQueueReceivesMax);
  }
  return violations.ToStatus();
}

template <typename Response>
Response QueueResponse(const FoundQueue& found, const Account& account) {
  Response response;
  ToMessage(found, account, response.mutable_queue());
  return response;
}

Task<absl::StatusOr<v1::CreateQueueResponse>> OnCreateQueue(
    Broker& broker, const v1::CreateQueueRequest& request,
    RequestContext context) {
  CO_RETURN_IF_ERROR(CheckSettings(request));
  CreateQueueRequest create;
  create.name = request.queue_name();
  create.stream.name = request.stream_name();
  create.start = static_cast<QueueStartKind>(request.start());
  if (request.has_timestamp()) create.timestamp = TimeOf(request.timestamp());
  create.settings.set_visibility_timeout_s(
      request.has_visibility_timeout_seconds()
          ? request.visibility_timeout_seconds()
          : kQueueVisibilitySecondsDefault);
  create.settings.set_receives_max(request.has_max_receive_count()
                                       ? request.max_receive_count()
                                       : kQueueReceivesDefault);
  create.tags = Tags(request.tags().begin(), request.tags().end());
  CO_ASSIGN_OR_RETURN(const FoundQueue queue, co_await broker.queues().Create(
                                                  std::move(create), context));
  co_return QueueResponse<v1::CreateQueueResponse>(queue, broker.account());
}

Task<absl::StatusOr<v1::UpdateQueueResponse>> OnUpdateQueue(
    Broker& broker, const v1::UpdateQueueRequest& request,
    RequestContext context) {
  CO_RETURN_IF_ERROR(CheckSettings(request));
  CO_ASSIGN_OR_RETURN(const std::string arn, co_await broker.queues().FindArn(
                                                 request.queue(), context));
  UpdateQueueRequest update;
  update.arn = arn;
  if (request.has_visibility_timeout_seconds())
    update.visibility_timeout_s = request.visibility_timeout_seconds();
  if (request.has_max_receive_count())
    update.receives_max = request.max_receive_count();
  CO_ASSIGN_OR_RETURN(const FoundQueue queue,
                      co_await broker.queues().Update(update, context));
  co_return QueueResponse<v1::UpdateQueueResponse>(queue, broker.account());
}

Task<absl::Status> OnDeleteQueue(Broker& broker,
                                 const v1::DeleteQueueRequest& request,
                                 RequestContext context) {
  CO_ASSIGN_OR_RETURN(const std::string arn, co_await broker.queues().FindArn(
                                                 request.queue(), context));
  co_return co_await broker.queues().Delete(arn, context);
}

void ToMessage(const v1::MeasuredBacklog& measured, v1::QueueBacklog* message) {
  message->set_waiting_records(measured.waiting());
  message->set_waiting_is_lower_bound(measured.is_lower_bound());
  message->set_in_flight_records(measured.in_flight());
  message->set_dead_letter_records(measured.dead());
  message->set_oldest_record_age_millis(measured.oldest_age_ms());
  message->set_missed_records(measured.missed());
}

Task<absl::StatusOr<v1::DescribeQueueResponse>> OnDescribeQueue(
    Broker& broker, const v1::DescribeQueueRequest& request,
    RequestContext context) {
  CO_ASSIGN_OR_RETURN(const std::string arn, co_await broker.queues().FindArn(
                                                 request.queue(), context));
  CO_ASSIGN_OR_RETURN(const FoundQueue queue,
                      co_await broker.queues().Describe(arn, context));
  auto response =
      QueueResponse<v1::DescribeQueueResponse>(queue, broker.account());
  if (!request.include_backlog()) co_return response;
  // A queue can be described while it has no owner, so a backlog that cannot be
  // measured does not fail the call.
  const absl::Duration timeout =
      std::min(context.TimeLeft() / 2, kBacklogTimeout);
  const absl::StatusOr<v1::MeasuredBacklog> measured =
      co_await broker.queues().MeasureBacklog(response.queue().queue_arn(),
                                              context.Within(timeout));
  if (measured.ok()) {
    ToMessage(*measured, response.mutable_backlog());
  } else {
    response.set_backlog_error(std::string(measured.status().message()));
  }
  co_return response;
}

Task<absl::StatusOr<v1::ListQueuesResponse>> OnListQueues(
    Broker& broker, const v1::ListQueuesRequest& request,
    RequestContext context) {
  CO_ASSIGN_OR_RETURN(const auto found, co_await broker.queues().List(
                                            ListRequestOf(request), context));
  v1::ListQueuesResponse response;
  for (const FoundQueue& queue : found.outlets)
    ToMessage(queue, broker.account(), response.add_queues());
  response.set_next_token(found.next_token);
  co_return response;
}

void ToMessage(QueueRecord& received, v1::QueueRecord* message) {
  v1::ReceivedRecord& record = received.record;
  message->set_receipt_handle(std::move(received.receipt_handle));
  message->set_sequence_number(std::move(*record.mutable_sequence_number()));
  message->set_partition_key(std::move(*record.mutable_partition_key()));
  message->set_data(std::move(*record.mutable_data()));
  DecodeHeaders(record.headers(), message->mutable_headers());
  ToTimestamp(absl::FromUnixMillis(record.arrival_ms()),
              message->mutable_approximate_arrival_timestamp());
  ToTimestamp(absl::FromUnixMillis(record.first_received_ms()),
              message->mutable_first_receive_timestamp());
  message->set_receive_count(record.delivery().receive());
}

template <bool kDead>
Task<absl::StatusOr<v1::ReceiveQueueRecordsResponse>> OnReceive(
    Broker& broker, const v1::ReceiveQueueRecordsRequest& request,
    const grpc::ServerContextBase& grpc_context, RequestContext context) {
  Violations violations;
  violations.CheckRange("limit", request.limit(), 0, kQueueBatchMax);
  violations.CheckRange("waitTimeSeconds", request.wait_time_seconds(), 0,
                        kQueueWaitSecondsMax);
  CO_RETURN_IF_ERROR(violations.ToStatus());
  CO_RETURN_IF_ERROR(CheckSettings(request));
  QueueOperations& queues = broker.queues();
  CO_ASSIGN_OR_RETURN(const std::string arn,
                      co_await queues.FindKnownArn(request.queue(), context));
  ReceiveRequest receive;
  receive.arn = arn;
  receive.dead = kDead;
  receive.limit = static_cast<int32_t>(request.limit());
  receive.wait = absl::Seconds(request.wait_time_seconds());
  if (request.has_visibility_timeout_seconds())
    receive.visibility_timeout_s = request.visibility_timeout_seconds();
  CO_ASSIGN_OR_RETURN(std::vector<QueueRecord> records,
                      co_await queues.Receive(receive));
  if (grpc_context.IsCancelled()) queues.GiveBack(arn, kDead, records);
  v1::ReceiveQueueRecordsResponse response;
  for (QueueRecord& record : records) ToMessage(record, response.add_records());
  response.set_replication_group(queues.GroupOf(arn).value());
  co_return response;
}

template <v1::DeliveriesCall::Kind kKind, bool kDead>
Task<absl::StatusOr<v1::SettleQueueRecordsResponse>> OnSettle(
    Broker& broker, const v1::SettleQueueRecordsRequest& request,
    RequestContext context) {
  Violations violations;
  violations.CheckRange("receiptHandles", request.receipt_handles_size(), 1,
                        kQueueBatchMax);
  CO_RETURN_IF_ERROR(violations.ToStatus());
  CO_RETURN_IF_ERROR(CheckSettings(request));
  QueueOperations& queues = broker.queues();
  CO_ASSIGN_OR_RETURN(const std::string arn,
                      co_await queues.FindKnownArn(request.queue(), context));
  DeliveriesRequest settle;
  settle.arn = arn;
  settle.kind = kKind;
  settle.dead = kDead;
  for (const std::string& handle : request.receipt_handles())
    settle.entries.push_back({handle, request.visibility_timeout_seconds()});
  CO_ASSIGN_OR_RETURN(const std::vector<absl::Status> outcomes,
                      co_await queues.Settle(std::move(settle), context));
  v1::SettleQueueRecordsResponse response;
  for (size_t i = 0; i < outcomes.size(); ++i) {
    const absl::Status& outcome = outcomes[i];
    if (outcome.ok()) continue;
    v1::FailedReceipt& failed = *response.add_failed();
    failed.set_receipt_handle(request.receipt_handles(static_cast<int>(i)));
    failed.set_error_code(ErrorNameOf(outcome));
    failed.set_error_message(std::string(outcome.message()));
  }
  co_return response;
}

}  // namespace

QueuesService::QueuesService(const ServedBroker* served)
    : ApiService("trireme.v1.Queues", served) {
  using Kind = v1::DeliveriesCall;
  Serve("CreateQueue", OnCreateQueue);
  Serve("UpdateQueue", OnUpdateQueue);
  Serve("DeleteQueue", OnDeleteQueue);
  Serve("DescribeQueue", OnDescribeQueue);
  Serve("ListQueues", OnListQueues);
  Serve("ReceiveQueueRecords", OnReceive<false>);
  Serve("ReceiveDeadLetterQueueRecords", OnReceive<true>);
  Serve("AcknowledgeQueueRecords", OnSettle<Kind::KIND_ACKNOWLEDGE, false>);
  Serve("AcknowledgeDeadLetterQueueRecords",
        OnSettle<Kind::KIND_ACKNOWLEDGE, true>);
  Serve("UpdateQueueRecordsVisibility",
        OnSettle<Kind::KIND_SET_VISIBILITY, false>);
  Serve("UpdateDeadLetterQueueRecordsVisibility",
        OnSettle<Kind::KIND_SET_VISIBILITY, true>);
  Serve("RestoreDeadLetterQueueRecords", OnSettle<Kind::KIND_RESTORE, true>);
}

}  // namespace trireme
