// Client: queues over streams.
#include <string>
#include <utility>

#include "client/internal/rpc/client_calls.h"
#include "client/internal/rpc/topology.h"
#include "client/status_macros.h"

namespace trireme::client {
namespace {

std::vector<v1::FailedReceipt> FailedIn(
    const v1::SettleQueueRecordsResponse& response) {
  return {response.failed().begin(), response.failed().end()};
}

}  // namespace

absl::StatusOr<v1::Queue> Client::CreateQueue(
    const v1::CreateQueueRequest& request) {
  CLIENT_ASSIGN_OR_RETURN(
      auto response,
      Call(Repeat::kWhenNotDone, &v1::Queues::Stub::CreateQueue, request));
  return std::move(*response.mutable_queue());
}

absl::StatusOr<v1::Queue> Client::UpdateQueue(
    const v1::UpdateQueueRequest& request) {
  CLIENT_ASSIGN_OR_RETURN(
      auto response,
      Call(Repeat::kFreely, &v1::Queues::Stub::UpdateQueue, request));
  return std::move(*response.mutable_queue());
}

absl::Status Client::DeleteQueue(absl::string_view queue) {
  v1::DeleteQueueRequest request;
  request.set_queue(std::string(queue));
  return Call(Repeat::kFreely, &v1::Queues::Stub::DeleteQueue, request)
      .status();
}

absl::StatusOr<v1::Queue> Client::DescribeQueue(absl::string_view queue) {
  v1::DescribeQueueRequest request;
  request.set_queue(std::string(queue));
  CLIENT_ASSIGN_OR_RETURN(
      auto response,
      Call(Repeat::kFreely, &v1::Queues::Stub::DescribeQueue, request));
  return std::move(*response.mutable_queue());
}

absl::StatusOr<v1::DescribeQueueResponse> Client::DescribeQueueWithBacklog(
    absl::string_view queue) {
  v1::DescribeQueueRequest request;
  request.set_queue(std::string(queue));
  request.set_include_backlog(true);
  return Call(Repeat::kFreely, &v1::Queues::Stub::DescribeQueue, request);
}

absl::StatusOr<std::vector<v1::Queue>> Client::ListQueues(
    absl::string_view stream_name) {
  v1::ListQueuesRequest request;
  request.set_stream_name(std::string(stream_name));
  std::vector<v1::Queue> queues;
  do {
    CLIENT_ASSIGN_OR_RETURN(
        auto page,
        Call(Repeat::kFreely, &v1::Queues::Stub::ListQueues, request));
    queues.insert(queues.end(), page.queues().begin(), page.queues().end());
    request.set_next_token(page.next_token());
  } while (!request.next_token().empty());
  return queues;
}

template <typename Stub, typename Request, typename Response>
absl::Status Client::CallQueue(
    absl::string_view name, Repeat repeat,
    grpc::Status (Stub::*method)(grpc::ClientContext*, const Request&,
                                 Response*),
    const Request& request, Response* response) {
  const absl::Time now = absl::Now();
  const absl::Time deadline = now + options_.timeout;
  return CallUntil(
      deadline, name, repeat,
      [&](const Endpoint& endpoint, grpc::ClientContext* context) {
        return (StubOf<Stub>(endpoint).*method)(context, request, response);
      },
      topology_->GroupOfQueue(request.queue(), now, deadline));
}

absl::StatusOr<std::vector<v1::QueueRecord>> Client::ReceiveQueueRecords(
    const v1::ReceiveQueueRecordsRequest& request, QueueLine line) {
  v1::ReceiveQueueRecordsResponse response;
  // What is received twice is only given again later.
  CLIENT_RETURN_IF_ERROR(
      CallQueue("ReceiveQueueRecords", Repeat::kPatiently,
                line == QueueLine::kRecords
                    ? &v1::Queues::Stub::ReceiveQueueRecords
                    : &v1::Queues::Stub::ReceiveDeadLetterQueueRecords,
                request, &response));
  topology_->NoteQueue(request.queue(), response.replication_group());
  return std::vector<v1::QueueRecord>(response.records().begin(),
                                      response.records().end());
}

absl::StatusOr<std::vector<v1::FailedReceipt>> Client::AcknowledgeQueueRecords(
    const v1::SettleQueueRecordsRequest& request, QueueLine line) {
  v1::SettleQueueRecordsResponse response;
  CLIENT_RETURN_IF_ERROR(
      CallQueue("AcknowledgeQueueRecords", Repeat::kFreely,
                line == QueueLine::kRecords
                    ? &v1::Queues::Stub::AcknowledgeQueueRecords
                    : &v1::Queues::Stub::AcknowledgeDeadLetterQueueRecords,
                request, &response));
  return FailedIn(response);
}

absl::StatusOr<std::vector<v1::FailedReceipt>>
Client::UpdateQueueRecordsVisibility(
    const v1::SettleQueueRecordsRequest& request, QueueLine line) {
  v1::SettleQueueRecordsResponse response;
  CLIENT_RETURN_IF_ERROR(
      CallQueue("UpdateQueueRecordsVisibility", Repeat::kFreely,
                line == QueueLine::kRecords
                    ? &v1::Queues::Stub::UpdateQueueRecordsVisibility
                    : &v1::Queues::Stub::UpdateDeadLetterQueueRecordsVisibility,
                request, &response));
  return FailedIn(response);
}

absl::StatusOr<std::vector<v1::FailedReceipt>>
Client::RestoreDeadLetterQueueRecords(
    const v1::SettleQueueRecordsRequest& request) {
  v1::SettleQueueRecordsResponse response;
  CLIENT_RETURN_IF_ERROR(CallQueue(
      "RestoreDeadLetterQueueRecords", Repeat::kFreely,
      &v1::Queues::Stub::RestoreDeadLetterQueueRecords, request, &response));
  return FailedIn(response);
}

}  // namespace trireme::client
