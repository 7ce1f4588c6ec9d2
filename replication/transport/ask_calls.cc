#include "replication/transport/ask_calls.h"

#include <utility>
#include <vector>

#include "absl/time/clock.h"
#include "replication/transport/grpc_codes.h"

namespace trireme {

struct AskCalls::Call {
  std::shared_ptr<v1::Replication::Stub> stub;
  grpc::ClientContext context;
  v1::CellQuestion question;
  v1::CellAnswer answer;
  QuestionReceiver::Done done;
};

void AskCalls::Ask(std::shared_ptr<v1::Replication::Stub> peer,
                   const PeerCaller& self, std::string question,
                   absl::Duration timeout, QuestionReceiver::Done done) {
  const auto call = std::make_shared<Call>();
  call->stub = std::move(peer);
  self.AddTo(&call->context);
  call->context.set_deadline(absl::ToChronoTime(absl::Now() + timeout));
  call->question.set_question(std::move(question));
  call->done = std::move(done);
  if (!Add(call))
    return call->done(absl::UnavailableError("this node is shutting down"));
  // The callback must not own the call, which holds its channel, beyond Stop:
  // gRPC aborts if one of its threads destroys the process's last channel.
  call->stub->async()->Ask(
      &call->context, &call->question, &call->answer,
      [this, call = call.get()](const grpc::Status& status) {
        Finish(call, status);
      });
}

bool AskCalls::Add(const std::shared_ptr<Call>& call) {
  const absl::MutexLock lock(&mu_);
  return !stopped_ && calls_.insert(call).second;
}

void AskCalls::Finish(Call* call, const grpc::Status& status) {
  if (status.ok()) {
    call->done(std::move(*call->answer.mutable_answer()));
  } else {
    call->done(FromGrpc(status));
  }
  call->done = nullptr;
  const absl::MutexLock lock(&mu_);
  calls_.erase(call);
}

void AskCalls::Stop() {
  std::vector<std::shared_ptr<Call>> in_flight;
  {
    const absl::MutexLock lock(&mu_);
    stopped_ = true;
    in_flight.assign(calls_.begin(), calls_.end());
  }
  for (const std::shared_ptr<Call>& call : in_flight) call->context.TryCancel();
  const auto is_idle = [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    return calls_.empty();
  };
  const absl::MutexLock lock(&mu_, absl::Condition(&is_idle));
}

}  // namespace trireme
