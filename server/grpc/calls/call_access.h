// CallAccess is who makes a gRPC call, and whether he may: by the token in its
// `authorization`, or by his certificate (docs/operate/security.md). Part of
// the call; a long one asks again as it goes on.
#ifndef TRIREME_SERVER_GRPC_CALLS_CALL_ACCESS_H_
#define TRIREME_SERVER_GRPC_CALLS_CALL_ACCESS_H_

#include <grpcpp/server_context.h>

#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/access/authorizer.h"
#include "server/access/caller.h"
#include "server/access/resource_finder.h"
#include "server/grpc/calls/access_target.h"

namespace trireme {

// The declaration of a method of the API. It CHECKs that there is one.
const ApiOperation& OperationOf(absl::string_view service,
                                absl::string_view method);

// Under one of them a call from within this process says the address of the one
// for whom it is made, who came by TLS or not.
inline constexpr char kSecureCallerKey[] = "x-trireme-secure-caller";
inline constexpr char kPlainCallerKey[] = "x-trireme-plain-caller";

class CallAccess {
 public:
  // `authorizer` must outlive it. kUnauthenticated.
  static absl::StatusOr<CallAccess> Begin(
      Authorizer* authorizer, const grpc::ServerContextBase& context,
      const RequestId& id, const ApiOperation& operation);

  // kAccessDenied, and what else Authorizer::Check says.
  template <typename Message>
  absl::Status Check(const Message& request) const {
    return CheckTarget(
        [&](ActsOn acts_on) { return AccessTargetOf(request, acts_on); });
  }
  // See Authorizer::TryCheck.
  template <typename Message>
  std::optional<absl::Status> TryCheck(const Message& request) const {
    return TryCheckTarget(
        [&](ActsOn acts_on) { return AccessTargetOf(request, acts_on); });
  }
  // The same for a request of any type. Without authentication, `target` is not
  // called.
  using FindTarget = absl::FunctionRef<AccessTarget(ActsOn)>;
  absl::Status CheckTarget(FindTarget target) const;
  std::optional<absl::Status> TryCheckTarget(FindTarget target) const;
  // The same of a call that has begun some time ago. Unavailable when the
  // cluster asks who calls since then: who calls anew can say so.
  template <typename Message>
  absl::Status CheckAgain(const Message& request) const {
    return RetryIfNewlyClosed(Check(request));
  }
  template <typename Message>
  std::optional<absl::Status> TryCheckAgain(const Message& request) const {
    const std::optional<absl::Status> checked = TryCheck(request);
    if (!checked.has_value()) return std::nullopt;
    return RetryIfNewlyClosed(*checked);
  }

  const ApiOperation& operation() const { return *operation_; }
  const Caller& caller() const { return caller_; }

 private:
  CallAccess(Authorizer* authorizer, const ApiOperation& operation)
      : authorizer_(authorizer), operation_(&operation) {}

  absl::Status RetryIfNewlyClosed(absl::Status checked) const;

  Authorizer* authorizer_;
  const ApiOperation* operation_;
  Caller caller_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_GRPC_CALLS_CALL_ACCESS_H_
