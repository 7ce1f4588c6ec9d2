#include <utility>

#include "server/broker/served_broker.h"
#include "server/grpc/calls/api_services.h"
#include "server/grpc/calls/unary_call.h"
#include "server/grpc/messages/grpc_status.h"
#include "server/grpc/messages/record_messages.h"
#include "server/grpc/records/put_records_stream.h"
#include "server/grpc/records/subscribe_call.h"
#include "server/streams/reading/read_operations.h"
#include "server/streams/writing/producer_releases.h"
#include "server/streams/writing/put_operations.h"
#include "trireme/v1/records.pb.h"

namespace trireme {
namespace {

struct RecordOperations {
  const ApiOperation& put_records = DeclaredOperation("kinesis:PutRecords");
  const ApiOperation& get_records = DeclaredOperation("kinesis:GetRecords");
  const ApiOperation& subscribe = DeclaredOperation("kinesis:SubscribeToShard");
};

const RecordOperations& Declared() {
  static const RecordOperations operations;
  return operations;
}

using PutRecordCall = UnaryCall<v1::PutRecordRequest, v1::PutRecordResponse>;
using PutRecordsCall = UnaryCall<v1::PutRecordsRequest, v1::PutRecordsResponse>;
using ReleaseProducerCall =
    UnaryCall<v1::ReleaseProducerRequest, v1::ReleaseProducerResponse>;
using IteratorCall =
    UnaryCall<v1::GetShardIteratorRequest, v1::GetShardIteratorResponse>;

void OnPutRecord(std::unique_ptr<PutRecordCall> call, absl::Duration timeout) {
  const v1::PutRecordRequest& message = call->request();
  call->broker().puts().PutRecord(
      FromMessage(message), timeout,
      [call = std::move(call)](absl::StatusOr<PutResult> put) {
        call->Answer(put);
      });
}

void OnPutRecords(std::unique_ptr<PutRecordsCall> call,
                  absl::Duration timeout) {
  const absl::StatusOr<PutRecordsRequest> puts = FromMessage(call->request());
  if (!puts.ok()) return call->Reply(puts.status());
  call->broker().puts().PutRecords(
      *puts, timeout,
      [call = std::move(call)](absl::StatusOr<PutRecordsResponse> put) {
        if (!put.ok()) return call->Reply(put.status());
        call->Reply(ToMessage(*put, call->request()));
      });
}

void OnReleaseProducer(std::unique_ptr<ReleaseProducerCall> call,
                       absl::Duration timeout) {
  const v1::ReleaseProducerRequest& message = call->request();
  call->broker().producer_releases().Release(
      FromMessage(message), timeout,
      [call = std::move(call)](const absl::Status& status) {
        call->Acknowledge(status);
      });
}

void OnGetShardIterator(std::unique_ptr<IteratorCall> call,
                        absl::Duration timeout) {
  const v1::GetShardIteratorRequest& message = call->request();
  call->broker().reads().GetShardIterator(
      FromMessage(message), timeout,
      [call = std::move(call)](absl::StatusOr<GetShardIteratorResponse> found) {
        call->Answer(found);
      });
}

// A GetRecords call: holds its place among the reads until it is sent.
class GetRecordsCall : public grpc::ServerUnaryReactor {
 public:
  GetRecordsCall(const ServedBroker& served,
                 grpc::CallbackServerContext& context,
                 OperationMetrics* metrics, const grpc::ByteBuffer& request,
                 grpc::ByteBuffer* response)
      : id_(AnswerWithId(context)), timer_(metrics) {
    const absl::StatusOr<BegunCall> begun = BeginCall(
        served, context, id_, Declared().get_records, request, &request_);
    if (!begun.ok()) {
      End(begun.status());
      return;
    }
    begun->broker->reads().GetRecords(
        FromMessage(request_), TimeLeft(context),
        [this, response](absl::StatusOr<GetRecordsResponse> read) {
          if (!read.ok()) return End(read.status());
          *response = ToBuffer(*read);
          ticket_ = std::move(read->ticket);
          End(absl::OkStatus());
        });
  }

  void OnDone() override { delete this; }

 private:
  void End(const absl::Status& status) {
    timer_.End(ErrorNameOf(status), id_.text());
    Finish(ToGrpcStatus(status, id_));
  }

  const RequestId id_;
  const CallTimer timer_;
  v1::GetRecordsRequest request_;
  Ticket ticket_;
};

// A call that ends at once, with an error.
template <typename Reactor>
class Refusal : public Reactor {
 public:
  Refusal(const absl::Status& status, const RequestId& id) {
    this->Finish(ToGrpcStatus(status, id));
  }
  void OnDone() override { delete this; }
};

ExchangeReactor* StartPutRecordsStream(const ServedBroker& served,
                                       grpc::CallbackServerContext* context) {
  const RequestId id = AnswerWithId(*context);
  const absl::StatusOr<Broker*> broker = served.Get();
  if (!broker.ok()) return new Refusal<ExchangeReactor>(broker.status(), id);
  absl::StatusOr<CallAccess> access = CallAccess::Begin(
      &(*broker)->authorizer(), *context, id, Declared().put_records);
  if (!access.ok()) return new Refusal<ExchangeReactor>(access.status(), id);
  return new PutRecordsStream(*broker, *std::move(access), context);
}

StreamReactor* StartSubscription(const ServedBroker& served,
                                 grpc::CallbackServerContext* context,
                                 const grpc::ByteBuffer& request) {
  const RequestId id = AnswerWithId(*context);
  v1::SubscribeToShardRequest message;
  absl::StatusOr<BegunCall> begun =
      BeginCall(served, *context, id, Declared().subscribe, request, &message);
  if (!begun.ok()) return new Refusal<StreamReactor>(begun.status(), id);
  return new SubscribeCall(*std::move(begun), context, std::move(message));
}

}  // namespace

RecordsService::RecordsService(const ServedBroker* served)
    : ApiService("trireme.v1.Records", served) {
  Serve("PutRecord", OnPutRecord);
  Serve("PutRecords", OnPutRecords);
  AddExchange("PutRecordsStream",
              [served](grpc::CallbackServerContext* context) {
                return StartPutRecordsStream(*served, context);
              });
  Serve("ReleaseProducer", OnReleaseProducer);
  Serve("GetShardIterator", OnGetShardIterator);
  AddUnary("GetRecords", [served, metrics = served->calls().Of("GetRecords")](
                             grpc::CallbackServerContext* context,
                             const grpc::ByteBuffer* request,
                             grpc::ByteBuffer* response) {
    return new GetRecordsCall(*served, *context, metrics, *request, response);
  });
  AddStream("SubscribeToShard", [served](grpc::CallbackServerContext* context,
                                         const grpc::ByteBuffer* request) {
    return StartSubscription(*served, context, *request);
  });
}

}  // namespace trireme
