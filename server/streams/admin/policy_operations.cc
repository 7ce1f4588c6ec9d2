#include "server/streams/admin/policy_operations.h"

#include "server/access/resource_policy.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

v1::Command SetPolicy(const Stream& stream, const std::string& policy) {
  v1::Command command;
  v1::SetPolicyCommand& set = *command.mutable_set_policy();
  set.set_stream_id(stream.id.value());
  set.set_policy(policy);
  return command;
}

}  // namespace

Task<absl::Status> PolicyOperations::Put(PutPolicyRequest request,
                                         RequestContext context) {
  CO_RETURN_IF_ERROR(CheckPolicy(request));
  const auto plan = [&](const Stream& stream) {
    return SetPolicy(stream, std::string(request.policy));
  };
  co_return co_await changes_->Apply(request.resource, plan, context);
}

Task<absl::StatusOr<std::string>> PolicyOperations::Get(
    StreamAddress resource, RequestContext context) {
  CO_ASSIGN_OR_RETURN(const StreamRef ref,
                      ResolveStream(resource, router_->account()));
  CO_ASSIGN_OR_RETURN(const StreamPtr stream,
                      co_await router_->FindFresh(ref, context));
  co_return PolicyOrNone(stream->policy);
}

Task<absl::Status> PolicyOperations::Delete(StreamAddress resource,
                                            RequestContext context) {
  const auto plan = [&](const Stream& stream) -> absl::StatusOr<v1::Command> {
    if (stream.policy.empty()) return NoPolicy(resource.arn);
    return SetPolicy(stream, "");
  };
  co_return co_await changes_->Apply(resource, plan, context);
}

}  // namespace trireme
