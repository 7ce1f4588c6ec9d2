// PolicyEvaluator decides whether a user may run an operation on a resource
// (docs/reference/policies.md). An explicit Deny in any policy wins. Otherwise
// the user's policy or the resource's policy must allow the operation.
//
// Owned by the Authorizer; thread-safe.
#ifndef TRIREME_SERVER_ACCESS_POLICY_EVALUATOR_H_
#define TRIREME_SERVER_ACCESS_POLICY_EVALUATOR_H_

#include <memory>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "server/access/access_directory.h"
#include "server/access/accessed_resource.h"
#include "server/access/api_operations.h"
#include "server/access/policy.h"

namespace trireme {

struct AccessDecision {
  enum class Outcome {
    kAllow,
    kImplicitDeny,
    kExplicitDeny,
    kUnreadablePolicy
  };

  Outcome outcome = Outcome::kAllow;
  // What was decided on. A denial may be of an action that the operation only
  // implies. `resource` is a view into the AccessedResource.
  absl::string_view action;
  absl::string_view resource;
  // Null for root, and when no statement applies.
  std::shared_ptr<const StatementText> statement;
  bool is_from_resource_policy = false;
  // It is denied only because the consumer group belongs to other users.
  bool is_others_group = false;
};

class PolicyEvaluator {
 public:
  // The number of parsed resource policies that are cached.
  static constexpr size_t kPoliciesMax = 1'000;

  // `facts` describes the caller and the request. Its action and resource are
  // ignored.
  AccessDecision Decide(const AccessUser& user, const ApiOperation& operation,
                        const AccessedResource& resource,
                        const AccessFacts& facts);

 private:
  AccessDecision DecideOnGroup(const AccessUser& user,
                               const AccessedResource& group,
                               AccessFacts facts);
  AccessDecision DecideAction(const AccessUser& user,
                              const AccessedResource& resource,
                              const AccessFacts& facts);
  // Null if the policy does not parse.
  std::shared_ptr<const Policy> PolicyOf(absl::string_view text);

  absl::Mutex mu_;
  // By their text.
  absl::flat_hash_map<std::string, std::shared_ptr<const Policy>> policies_
      ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_SERVER_ACCESS_POLICY_EVALUATOR_H_
