// Authorizer admits or rejects each call, and writes the audit log. Every front
// end gives it the declared operation and the parsed request before the
// operation does anything (docs/reference/policies.md#actions-and-resources).
//
// Owned by the Broker; thread-safe; nothing blocks.
#ifndef TRIREME_SERVER_ACCESS_AUTHORIZER_H_
#define TRIREME_SERVER_ACCESS_AUTHORIZER_H_

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "server/access/access.h"
#include "server/access/api_operations.h"
#include "server/access/caller.h"
#include "server/access/policy_evaluator.h"
#include "server/access/resource_finder.h"
#include "storage/base/clock.h"

namespace trireme {

class AuditLog;

// An authorized call of JoinConsumerGroup.
struct GroupJoin {
  std::optional<GroupUser> user;  // Nothing: unauthenticated.
  bool owners_only = false;       // It may not join a group of other users.
  std::string group_arn;
};

class Authorizer {
 public:
  // All pointers must outlive it.
  Authorizer(const Access* access, AuditLog* audit, ResourceFinder resources,
             Clock* clock)
      : access_(access),
        audit_(audit),
        resources_(std::move(resources)),
        clock_(clock) {}

  const Access& access() const { return *access_; }
  const ResourceFinder& resources() const { return resources_; }
  const Account& account() const { return resources_.account(); }
  absl::Time Now() const { return clock_->WallNow(); }

  // Nobody needs to be asked who he is: all may do everything.
  bool IsOpenToAll() const {
    // A node that is catching up may not know yet that users exist.
    if (!access_->is_current()) return false;
    const auto known = access_->directory();
    return !known->closed() && known->knows_nobody();
  }

  // `action` as in policies: "kinesis:PutRecord". kUnauthenticated when nobody
  // knows who calls, and it matters.
  absl::Status CheckKnown(const Caller& caller, absl::string_view action);
  // The same, and kAccessDenied, and the errors of ResourceFinder::Find.
  absl::Status Check(const Caller& caller, const ApiOperation& operation,
                     const AccessTarget& target);
  // The same, but it does not decide on a resource that this node does not
  // know. The front end then waits for a read barrier and calls Check: the
  // operation would catch up and find a resource whose Deny was never seen.
  std::optional<absl::Status> TryCheck(const Caller& caller,
                                       const ApiOperation& operation,
                                       const AccessTarget& target);
  // The same for a resource that the front end has resolved.
  absl::Status Check(const Caller& caller, const ApiOperation& operation,
                     const AccessedResource& resource,
                     const RequestValues& values);
  // The decision alone, without authentication and without the audit log.
  AccessDecision Decide(const AccessUser& user, const Caller& caller,
                        const ApiOperation& operation,
                        const AccessedResource& resource,
                        const RequestValues& values);
  // For optional parts of a response: whether the caller may run `action`. The
  // denial of a known user is not audited.
  bool Allows(const Caller& caller, absl::string_view action,
              const AccessedResource& resource);

  // The meta group checks a join again, because a group can get its owner
  // between the authorization and the join.
  GroupJoin BeginJoin(const Caller& caller, const AccessTarget& target);
  // Audits a denied join, and the first join of each key to each group.
  void EndJoin(const Caller& caller, const GroupJoin& join,
               const absl::StatusOr<ConsumerGroupId>& joined);

  // Of a caller who could not prove who he is: noted, and given back. Its key
  // ID is the one that the request claimed.
  absl::Status Refuse(const Caller& caller, absl::string_view action,
                      absl::Status why);
  // Null: nobody knows who it is.
  std::shared_ptr<const AccessUser> UserOf(const Caller& caller) const;
  std::string CallerArn(const Caller& caller, const AccessUser& user) const;
  // The warnings about a policy for the resource that has this ARN.
  std::vector<std::string> ResourcePolicyWarnings(
      const StreamAddress& resource, absl::string_view policy) const;
  void AuditLogin(const Caller& caller, absl::string_view role,
                  const absl::Status& outcome);

 private:
  std::optional<absl::Status> CheckTarget(const Caller& caller,
                                          const ApiOperation& operation,
                                          const AccessTarget& target,
                                          bool may_wait);
  absl::Status CheckAnonymous(const Caller& caller, absl::string_view action);
  absl::Status CheckUser(const AccessUser& user, const Caller& caller,
                         const ApiOperation& operation,
                         const AccessedResource& resource,
                         const RequestValues& values, bool is_current);

  // Set at construction.
  const Access* const access_;
  AuditLog* const audit_;
  const ResourceFinder resources_;
  Clock* const clock_;

  PolicyEvaluator evaluator_;  // Thread-safe.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_ACCESS_AUTHORIZER_H_
