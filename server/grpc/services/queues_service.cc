#include <algorithm>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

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

// Ends the call with its response's one queue.
template <typename Response, typename Call>
Done<FoundQueue> ReplyWithQueue(Call call) {
  return [call = std::move(call)](
             const absl::StatusOr<FoundQueue>& found) mutable {
    if (!found.ok()) return call->Reply(found.status());
    Response response;
    ToMessage(*found, call->broker().account(), response.mutable_queue());
    call->Reply(std::move(response));
  };
}

// Goes on with the ARN of the queue that the request names.
template <typename Call, typename Run>
void WithArn(Call call, absl::Duration timeout, Run run) {
  QueueOperations& queues = call->broker().queues();
  const std::string name = call->request().queue();
  using Request = std::decay_t<decltype(call->request())>;
  constexpr bool kIsFrequent =
      std::is_same_v<Request, v1::ReceiveQueueRecordsRequest> ||
      std::is_same_v<Request, v1::SettleQueueRecordsRequest>;
  WithOutletArn(queues, name, std::move(call), timeout, std::move(run),
                kIsFrequent);
}

void OnCreateQueue(
    UnaryCallPtr<v1::CreateQueueRequest, v1::CreateQueueResponse> call,
    absl::Duration timeout) {
  const v1::CreateQueueRequest& request = call->request();
  const absl::Status checked = CheckSettings(request);
  if (!checked.ok()) return call->Reply(checked);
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
  QueueOperations& queues = call->broker().queues();
  queues.Create(create, timeout,
                ReplyWithQueue<v1::CreateQueueResponse>(std::move(call)));
}

void OnUpdateQueue(
    UnaryCallPtr<v1::UpdateQueueRequest, v1::UpdateQueueResponse> call,
    absl::Duration timeout) {
  const absl::Status checked = CheckSettings(call->request());
  if (!checked.ok()) return call->Reply(checked);
  WithArn(std::move(call), timeout,
          [](auto found, const std::string& arn, absl::Duration left) {
            const v1::UpdateQueueRequest& request = found->request();
            UpdateQueueRequest update;
            update.arn = arn;
            if (request.has_visibility_timeout_seconds())
              update.visibility_timeout_s =
                  request.visibility_timeout_seconds();
            if (request.has_max_receive_count())
              update.receives_max = request.max_receive_count();
            QueueOperations& queues = found->broker().queues();
            queues.Update(
                update, left,
                ReplyWithQueue<v1::UpdateQueueResponse>(std::move(found)));
          });
}

void OnDeleteQueue(
    UnaryCallPtr<v1::DeleteQueueRequest, v1::DeleteQueueResponse> call,
    absl::Duration timeout) {
  WithArn(std::move(call), timeout,
          [](auto found, const std::string& arn, absl::Duration left) {
            QueueOperations& queues = found->broker().queues();
            queues.Delete(
                arn, left,
                ReplyWithNothing<v1::DeleteQueueResponse>(std::move(found)));
          });
}

using DescribeQueueCall =
    UnaryCallPtr<v1::DescribeQueueRequest, v1::DescribeQueueResponse>;

// A queue can be described while it has no owner, so a backlog that cannot be
// measured does not fail the call.
void ReplyWithBacklog(DescribeQueueCall call, const FoundQueue& queue,
                      absl::Duration timeout) {
  v1::DescribeQueueResponse response;
  ToMessage(queue, call->broker().account(), response.mutable_queue());
  const std::string arn = response.queue().queue_arn();
  QueueOperations& queues = call->broker().queues();
  queues.MeasureBacklog(
      arn, std::min(timeout / 2, kBacklogTimeout),
      [call = std::move(call), response = std::move(response)](
          const absl::StatusOr<v1::MeasuredBacklog>& measured) mutable {
        if (!measured.ok()) {
          response.set_backlog_error(std::string(measured.status().message()));
          return call->Reply(response);
        }
        v1::QueueBacklog& backlog = *response.mutable_backlog();
        backlog.set_waiting_records(measured->waiting());
        backlog.set_waiting_is_lower_bound(measured->is_lower_bound());
        backlog.set_in_flight_records(measured->in_flight());
        backlog.set_dead_letter_records(measured->dead());
        backlog.set_oldest_record_age_millis(measured->oldest_age_ms());
        backlog.set_missed_records(measured->missed());
        call->Reply(response);
      });
}

void OnDescribeQueue(DescribeQueueCall call, absl::Duration timeout) {
  WithArn(std::move(call), timeout,
          [](auto found, const std::string& arn, absl::Duration left) {
            QueueOperations& queues = found->broker().queues();
            if (!found->request().include_backlog()) {
              return queues.Describe(
                  arn, left,
                  ReplyWithQueue<v1::DescribeQueueResponse>(std::move(found)));
            }
            queues.Describe(
                arn, left,
                [found = std::move(found),
                 left](const absl::StatusOr<FoundQueue>& queue) mutable {
                  if (!queue.ok()) return found->Reply(queue.status());
                  ReplyWithBacklog(std::move(found), *queue, left);
                });
          });
}

void OnListQueues(
    UnaryCallPtr<v1::ListQueuesRequest, v1::ListQueuesResponse> call,
    absl::Duration timeout) {
  const ListOutletsRequest list = ListRequestOf(call->request());
  QueueOperations& queues = call->broker().queues();
  queues.List(
      list, timeout,
      [call = std::move(call)](
          const absl::StatusOr<ListOutletsResponse<Queue>>& found) mutable {
        if (!found.ok()) return call->Reply(found.status());
        v1::ListQueuesResponse response;
        for (const FoundQueue& queue : found->outlets)
          ToMessage(queue, call->broker().account(), response.add_queues());
        response.set_next_token(found->next_token);
        call->Reply(response);
      });
}

void ToMessage(QueueRecord& received, v1::QueueRecord* message) {
  v1::ReceivedRecord& record = received.record;
  message->set_receipt_handle(std::move(received.receipt_handle));
  message->set_sequence_number(std::move(*record.mutable_sequence_number()));
  message->set_partition_key(std::move(*record.mutable_partition_key()));
  message->set_data(std::move(*record.mutable_data()));
  ToTimestamp(absl::FromUnixMillis(record.arrival_ms()),
              message->mutable_approximate_arrival_timestamp());
  ToTimestamp(absl::FromUnixMillis(record.first_received_ms()),
              message->mutable_first_receive_timestamp());
  message->set_receive_count(record.delivery().receive());
}

template <bool kDead>
void OnReceive(UnaryCallPtr<v1::ReceiveQueueRecordsRequest,
                            v1::ReceiveQueueRecordsResponse>
                   call,
               absl::Duration timeout) {
  Violations violations;
  violations.CheckRange("limit", call->request().limit(), 0, kQueueBatchMax);
  violations.CheckRange("waitTimeSeconds", call->request().wait_time_seconds(),
                        0, kQueueWaitSecondsMax);
  absl::Status checked = violations.ToStatus();
  checked.Update(CheckSettings(call->request()));
  if (!checked.ok()) return call->Reply(checked);
  WithArn(std::move(call), timeout,
          [](auto found, const std::string& arn, absl::Duration /*left*/) {
            const v1::ReceiveQueueRecordsRequest& request = found->request();
            ReceiveRequest receive;
            receive.arn = arn;
            receive.dead = kDead;
            receive.limit = static_cast<int32_t>(request.limit());
            receive.wait = absl::Seconds(request.wait_time_seconds());
            if (request.has_visibility_timeout_seconds())
              receive.visibility_timeout_s =
                  request.visibility_timeout_seconds();
            QueueOperations& queues = found->broker().queues();
            queues.Receive(
                receive,
                [found = std::move(found), arn](
                    absl::StatusOr<std::vector<QueueRecord>> records) mutable {
                  if (!records.ok()) return found->Reply(records.status());
                  if (found->IsCancelled())
                    found->broker().queues().GiveBack(arn, kDead, *records);
                  v1::ReceiveQueueRecordsResponse response;
                  for (QueueRecord& record : *records)
                    ToMessage(record, response.add_records());
                  response.set_replication_group(
                      found->broker().queues().GroupOf(arn).value());
                  found->Reply(std::move(response));
                });
          });
}

template <v1::DeliveriesCall::Kind kKind, bool kDead>
void OnSettle(
    UnaryCallPtr<v1::SettleQueueRecordsRequest, v1::SettleQueueRecordsResponse>
        call,
    absl::Duration timeout) {
  Violations violations;
  violations.CheckRange("receiptHandles",
                        call->request().receipt_handles_size(), 1,
                        kQueueBatchMax);
  absl::Status checked = violations.ToStatus();
  checked.Update(CheckSettings(call->request()));
  if (!checked.ok()) return call->Reply(checked);
  WithArn(std::move(call), timeout,
          [](auto found, const std::string& arn, absl::Duration left) {
            const v1::SettleQueueRecordsRequest& request = found->request();
            DeliveriesRequest settle;
            settle.arn = arn;
            settle.kind = kKind;
            settle.dead = kDead;
            for (const std::string& handle : request.receipt_handles())
              settle.entries.push_back(
                  {handle, request.visibility_timeout_seconds()});
            QueueOperations& queues = found->broker().queues();
            queues.Settle(
                settle, left,
                [found = std::move(found)](
                    const absl::StatusOr<std::vector<absl::Status>>&
                        outcomes) mutable {
                  if (!outcomes.ok()) return found->Reply(outcomes.status());
                  v1::SettleQueueRecordsResponse response;
                  for (size_t i = 0; i < outcomes->size(); ++i) {
                    const absl::Status& outcome = (*outcomes)[i];
                    if (outcome.ok()) continue;
                    v1::FailedReceipt& failed = *response.add_failed();
                    failed.set_receipt_handle(
                        found->request().receipt_handles(static_cast<int>(i)));
                    failed.set_error_code(ErrorNameOf(outcome));
                    failed.set_error_message(std::string(outcome.message()));
                  }
                  found->Reply(std::move(response));
                });
          });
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
