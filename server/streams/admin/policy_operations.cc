#include "server/streams/admin/policy_operations.h"

#include <utility>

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

void PolicyOperations::Put(const PutPolicyRequest& request,
                           absl::Duration timeout, StatusDone done) {
  absl::Status checked = CheckPolicy(request);
  if (!checked.ok()) return done(std::move(checked));
  changes_->Apply(
      request.resource, timeout,
      [policy = std::string(request.policy)](const Stream& stream) {
        return SetPolicy(stream, policy);
      },
      std::move(done));
}

void PolicyOperations::Get(const StreamAddress& resource,
                           absl::Duration timeout, Done<std::string> done) {
  const absl::StatusOr<StreamRef> ref =
      ResolveStream(resource, router_->account());
  if (!ref.ok()) return done(ref.status());
  router_->FindFresh(
      *ref, timeout,
      [done = std::move(done)](absl::StatusOr<StreamPtr> found) mutable {
        if (!found.ok()) return done(found.status());
        done(PolicyOrNone((*found)->policy));
      });
}

void PolicyOperations::Delete(const StreamAddress& resource,
                              absl::Duration timeout, StatusDone done) {
  changes_->Apply(
      resource, timeout,
      [arn = std::string(resource.arn)](
          const Stream& stream) -> absl::StatusOr<v1::Command> {
        if (stream.policy.empty()) return NoPolicy(arn);
        return SetPolicy(stream, "");
      },
      std::move(done));
}

}  // namespace trireme
