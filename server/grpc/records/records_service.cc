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

Task<absl::StatusOr<v1::PutRecordResponse>> OnPutRecord(
    Broker& broker, const v1::PutRecordRequest& message,
    RequestContext context) {
  CO_ASSIGN_OR_RETURN(PutRecordRequest request, FromMessage(message));
  const absl::StatusOr<PutResult> put =
      co_await broker.puts().PutRecord(std::move(request), context);
  if (!put.ok()) co_return put.status();
  v1::PutRecordResponse response;
  ToMessage(*put, &response);
  co_return response;
}

Task<absl::StatusOr<v1::PutRecordsResponse>> OnPutRecords(
    Broker& broker, const v1::PutRecordsRequest& message,
    RequestContext context) {
  CO_ASSIGN_OR_RETURN(PutRecordsRequest request, FromMessage(message));
  CO_ASSIGN_OR_RETURN(
      const PutRecordsResponse put,
      co_await broker.puts().PutRecords(std::move(request), context));
  co_return ToMessage(put, message);
}

Task<absl::Status> OnReleaseProducer(Broker& broker,
                                     const v1::ReleaseProducerRequest& message,
                                     RequestContext context) {
  co_return co_await broker.producer_releases().Release(FromMessage(message),
                                                        context);
}

Task<absl::StatusOr<v1::GetShardIteratorResponse>> OnGetShardIterator(
    Broker& broker, const v1::GetShardIteratorRequest& message,
    RequestContext context) {
  CO_ASSIGN_OR_RETURN(
      const GetShardIteratorResponse found,
      co_await broker.reads().GetShardIterator(FromMessage(message), context));
  v1::GetShardIteratorResponse response;
  ToMessage(found, &response);
  co_return response;
}

// A GetRecords call: holds its place among the reads until it is sent.
class GetRecordsCall : public grpc::ServerUnaryReactor {
 public:
  GetRecordsCall(const ServedBroker& served,
                 grpc::CallbackServerContext& context,
                 OperationMetrics* metrics, const grpc::ByteBuffer& request,
                 grpc::ByteBuffer* response)
      : id_(AnswerWithId(context)), timer_(metrics) {
    Start(Serve(served, context, request, response));
  }

  void OnDone() override { delete this; }

 private:
  Task<> Serve(const ServedBroker& served,
               const grpc::ServerContextBase& grpc_context,
               const grpc::ByteBuffer& request, grpc::ByteBuffer* response) {
    v1::GetRecordsRequest message;
    const absl::StatusOr<BegunCall> begun = BeginCall(
        served, grpc_context, id_, Declared().get_records, request, &message);
    if (!begun.ok()) co_return End(begun.status());
    Broker& broker = *begun->broker;
    const RequestContext context(broker.clock(), TimeLeft(grpc_context),
                                 &begun->access.caller());
    absl::StatusOr<GetRecordsResponse> read =
        co_await broker.reads().GetRecords(FromMessage(message), context);
    if (!read.ok()) co_return End(read.status());
    *response = ToBuffer(*read);
    ticket_ = std::move(read->ticket);
    End(absl::OkStatus());
  }

  void End(const absl::Status& status) {
    timer_.End(ErrorNameOf(status), id_.text());
    Finish(ToGrpcStatus(status, id_));
  }

  const RequestId id_;
  const CallTimer timer_;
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
