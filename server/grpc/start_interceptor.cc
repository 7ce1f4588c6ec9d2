#include "server/grpc/start_interceptor.h"

#include <grpcpp/support/server_interceptor.h>

#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "proto/call_metadata.h"
#include "server/grpc/messages/grpc_status.h"

namespace trireme {
namespace {

namespace hooks = grpc::experimental;

class StartInterceptor : public hooks::Interceptor {
 public:
  StartInterceptor(StartGate* gate, absl::Duration timeout)
      : gate_(gate), timeout_(timeout) {}

  void Intercept(hooks::InterceptorBatchMethods* batch) override {
    if (!batch->QueryInterceptionHookPoint(
            hooks::InterceptionHookPoints::POST_RECV_INITIAL_METADATA)) {
      return batch->Proceed();
    }
    gate_->Hold(timeout_, [batch] { batch->Proceed(); });
  }

 private:
  StartGate* const gate_;
  const absl::Duration timeout_;
};

class StartInterceptors : public hooks::ServerInterceptorFactoryInterface {
 public:
  explicit StartInterceptors(StartGate* gate) : gate_(gate) {}

  hooks::Interceptor* CreateServerInterceptor(
      hooks::ServerRpcInfo* call) override {
    if (gate_->is_open()) return nullptr;
    const absl::string_view method = call->method();
    const grpc::ServerContextBase& context = *call->server_context();
    if (!absl::StartsWith(method, "/trireme.v1.") ||
        method == "/trireme.v1.Cluster/GetClusterStatus" ||
        context.client_metadata().contains(kFailFastKey)) {
      return nullptr;
    }
    // The client must learn before its deadline that nothing was done.
    return new StartInterceptor(gate_, TimeLeft(context) / 2);
  }

 private:
  StartGate* const gate_;
};

}  // namespace

void HoldCallsAt(StartGate* gate, grpc::ServerBuilder* builder) {
  std::vector<std::unique_ptr<hooks::ServerInterceptorFactoryInterface>> all;
  all.push_back(std::make_unique<StartInterceptors>(gate));
  builder->experimental().SetInterceptorCreators(std::move(all));
}

}  // namespace trireme
