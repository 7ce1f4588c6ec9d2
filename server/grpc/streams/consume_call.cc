#include <memory>
#include <utility>

#include "server/broker/served_broker.h"
#include "server/grpc/calls/api_services.h"
#include "server/streams/consuming/consume_operations.h"
#include "server/streams/consuming/consume_session.h"
#include "trireme/v1/consume.pb.h"

namespace trireme {
namespace {

// One Consume call on its gRPC stream. It deletes itself when gRPC is done with
// it, which is after the session's Finish.
class ConsumeCall : public ExchangeReactor, public ConsumeSink {
 public:
  ConsumeCall(const ServedBroker& served, grpc::CallbackServerContext& context,
              const ApiOperation& operation)
      : context_(context), id_(AnswerWithId(context)) {
    const absl::Status begun = Begin(served, operation);
    if (!begun.ok()) ExchangeReactor::Finish(ToGrpcStatus(begun, id_));
  }

  // ConsumeSink
  void Read() override { StartRead(&request_); }
  void Write(v1::ConsumeResponse response, RecordRun records) override {
    response_ = records.spans.empty()
                    ? SerializeMessage(response)
                    : ToNestedBuffer(v1::ConsumeResponse::kBatchFieldNumber,
                                     records, response.batch());
    StartWrite(&response_);
  }
  void Finish(absl::Status status) override {
    ExchangeReactor::Finish(ToGrpcStatus(status, id_));
  }
  void Abandon() override { context_.TryCancel(); }

  // ServerBidiReactor
  void OnReadDone(bool ok) override {
    if (!ok) return session()->OnRequestsEnd();
    auto request = std::make_shared<v1::ConsumeRequest>();
    absl::Status parsed = ParseMessage(request_, request.get());
    request_.Clear();
    if (!parsed.ok()) return session()->Stop(std::move(parsed));
    session()->OnRequest(std::move(request));
  }
  void OnWriteDone(bool ok) override {
    response_.Clear();
    session()->OnWritten(ok);
  }
  void OnCancel() override {
    if (session_ != nullptr)
      session()->Stop(absl::CancelledError("the call was canceled"));
  }
  void OnDone() override { delete this; }

 private:
  absl::Status Begin(const ServedBroker& served,
                     const ApiOperation& operation) {
    ASSIGN_OR_RETURN(Broker* const broker, served.Get());
    ASSIGN_OR_RETURN(
        const CallAccess access,
        CallAccess::Begin(&broker->authorizer(), context_, id_, operation));
    ASSIGN_OR_RETURN(session_, broker->consumes().Add(access.caller(), this));
    session_->Begin();
    return absl::OkStatus();
  }

  // A copy, because the session may finish this call and with it `session_`.
  std::shared_ptr<ConsumeSession> session() const { return session_; }

  grpc::CallbackServerContext& context_;
  const RequestId id_;
  std::shared_ptr<ConsumeSession> session_;  // Null if the call was rejected.
  grpc::ByteBuffer request_;
  grpc::ByteBuffer response_;
};

}  // namespace

ConsumersService::ConsumersService(const ServedBroker* served)
    : ApiService("trireme.v1.Consumers", served) {
  ServeExchange<ConsumeCall>("Consume");
}

}  // namespace trireme
