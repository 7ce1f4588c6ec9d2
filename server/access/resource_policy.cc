#include "server/access/resource_policy.h"

#include "absl/strings/str_cat.h"
#include "server/access/policy.h"
#include "server/limits/limits.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/base/validation.h"

namespace trireme {

absl::Status CheckPolicy(const PutPolicyRequest& request) {
  const absl::string_view policy = request.policy;
  Violations violations;
  violations.CheckLength("policy", policy, policy.size(), 1, policy.size());
  RETURN_IF_ERROR(violations.ToStatus());
  if (policy.size() > kPolicyBytesMax) {
    return MakeError(ErrorReason::kInvalidArgument,
                     absl::StrCat("the policy is ", policy.size(),
                                  " bytes; the limit is ", kPolicyBytesMax));
  }
  const absl::StatusOr<Policy> parsed =
      Policy::Parse(policy, Policy::Kind::kOfResource);
  if (parsed.ok()) return absl::OkStatus();
  return MakeError(ErrorReason::kInvalidArgument, parsed.status().message());
}

std::string PolicyOrNone(const std::string& policy) {
  return policy.empty() ? "{}" : policy;
}

absl::Status NoPolicy(absl::string_view arn) {
  return MakeError(
      ErrorReason::kResourceNotFound,
      absl::StrCat("No resource policy found for resource ARN ", arn));
}

}  // namespace trireme
