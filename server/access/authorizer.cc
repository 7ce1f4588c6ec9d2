#include "server/access/authorizer.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "server/access/audit_log.h"
#include "server/access/policy_warnings.h"
#include "server/access/role_session.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

// What operators ask of a node that is alone.
constexpr absl::string_view kStatus = "trireme:GetClusterStatus";
constexpr absl::string_view kJoinGroup = "trireme:JoinConsumerGroup";

// Null: nobody knows who it is. No certificate makes anybody root.
std::shared_ptr<const AccessUser> FindUser(const AccessDirectory& known,
                                           const Caller& caller, Clock* clock) {
  if (caller.session != nullptr)
    return RoleOfSession(known, *caller.session, clock->WallNow())
        .value_or(nullptr);
  if (caller.access_key_id.empty()) {
    auto user = known.FindUser(caller.certificate_name);
    return user == nullptr || user->is_root || user->is_role() ? nullptr : user;
  }
  const UserKey* const key = known.FindKey(caller.access_key_id);
  return key == nullptr || key->disabled ? nullptr : key->user;
}

// Who shows no key that is known here. A disabled one is no stranger's.
bool MayBeAnybody(const AccessDirectory& known, const Caller& caller) {
  return !known.AsksWho(caller.port) && caller.session == nullptr &&
         known.FindKey(caller.access_key_id) == nullptr;
}

absl::Status DisabledKey(absl::string_view id) {
  return MakeError(ErrorReason::kUnauthenticated,
                   absl::StrCat("access key ", id,
                                " is disabled; use another key, or ask an "
                                "administrator to enable it"));
}

// Whether it has the form of an ID that a cluster issues for a key or a
// session. Any other unknown ID may be a secret that was given in its place.
bool IsIssuedKeyId(absl::string_view id) {
  const bool has_form = (id.size() == 20 && absl::StartsWith(id, "TR")) ||
                        (id.size() == 26 && absl::StartsWith(id, "TS"));
  return has_form && absl::c_all_of(id, [](unsigned char c) {
           return absl::ascii_isupper(c) || absl::ascii_isdigit(c);
         });
}

absl::Status RefuseStranger(const AccessDirectory& known,
                            const Caller& caller) {
  const UserKey* const key = known.FindKey(caller.access_key_id);
  if (key != nullptr) return DisabledKey(caller.access_key_id);
  if (!caller.access_key_id.empty()) {
    return MakeError(ErrorReason::kUnauthenticated,
                     "unknown access key: it does not exist in this cluster, "
                     "or it has been deleted");
  }
  if (!caller.certificate_name.empty()) {
    return MakeError(
        ErrorReason::kUnauthenticated,
        absl::StrCat("the client certificate names '", caller.certificate_name,
                     "', which is not a user of this cluster; create the user, "
                     "or use an access key"));
  }
  return MakeError(ErrorReason::kUnauthenticated,
                   "authentication is required, but the request has no "
                   "credentials; use an access key");
}

std::string WhyNotOthersGroup(const AccessDecision& decision) {
  std::string why =
      "because the consumer group belongs to another user; use another group, "
      "or allow the action on this resource";
  // The built-in policy has only the actions of workers.
  if (absl::StrContains(decision.action, "Reset") ||
      absl::StrContains(decision.action, "Delete") ||
      absl::StrContains(decision.action, "Assign"))
    return why;
  return absl::StrCat(why, ", as the built-in policy consume:",
                      decision.resource.substr(decision.resource.find('/') + 1),
                      " does");
}

// In AWS's words.
absl::Status StatusOf(const AccessDecision& decision,
                      absl::string_view principal) {
  std::string why;
  switch (decision.outcome) {
    case AccessDecision::Outcome::kAllow:
      return absl::OkStatus();
    case AccessDecision::Outcome::kImplicitDeny:
      why = absl::StrCat("because no identity-based policy allows the ",
                         decision.action, " action",
                         HowToAllowDestination(decision.resource));
      if (decision.is_others_group) why = WhyNotOthersGroup(decision);
      break;
    case AccessDecision::Outcome::kExplicitDeny:
      why = absl::StrCat(
          "with an explicit deny in ",
          decision.is_from_resource_policy ? "a resource" : "an identity",
          "-based policy");
      break;
    case AccessDecision::Outcome::kUnreadablePolicy:
      why = "because the resource's policy cannot be read";
      break;
  }
  return MakeError(
      ErrorReason::kAccessDenied,
      absl::StrCat("User: ", principal,
                   " is not authorized to perform: ", decision.action,
                   " on resource: ", decision.resource, " ", why));
}

}  // namespace

std::shared_ptr<const AccessUser> Authorizer::UserOf(
    const Caller& caller) const {
  return FindUser(*access_->directory(), caller, clock_);
}

std::string Authorizer::CallerArn(const Caller& caller,
                                  const AccessUser& user) const {
  if (caller.session == nullptr) return UserArn(account(), user.name);
  return AssumedRoleArn(account(), user.name, caller.session->name);
}

std::vector<std::string> Authorizer::ResourcePolicyWarnings(
    const StreamAddress& resource, absl::string_view policy) const {
  AccessTarget target;
  target.stream = resource;
  const absl::StatusOr<AccessedResources> found =
      resources_.Find(ActsOn::kResourceArn, target, clock_->WallNow());
  // The operation itself reports that error.
  if (!found.ok()) return {};
  const std::shared_ptr<const AccessDirectory> known = access_->directory();
  return PolicyWarnings(policy, Policy::Kind::kOfResource, account(),
                        {&found->front(), known.get()});
}

void Authorizer::AuditLogin(const Caller& caller, absl::string_view role,
                            const absl::Status& outcome) {
  audit_->Add({caller, role, "sts:AssumeRoleWithWebIdentity",
               RoleArn(account(), role), outcome},
              clock_->WallNow());
}

GroupJoin Authorizer::BeginJoin(const Caller& caller,
                                const AccessTarget& target) {
  const std::shared_ptr<const AccessUser> user = UserOf(caller);
  if (user == nullptr) return {};
  GroupJoin join{.user = user->AsGroupUser(), .owners_only = true};
  absl::StatusOr<AccessedResources> found =
      resources_.Find(ActsOn::kGroup, target, clock_->WallNow());
  // The operation itself reports that error.
  if (!found.ok()) return join;
  AccessedResource& group = found->front();
  group.group_owners = {GroupUser()};  // Somebody else.
  join.owners_only = !Allows(caller, kJoinGroup, group);
  join.group_arn = std::move(group.arn);
  return join;
}

void Authorizer::EndJoin(const Caller& caller, const GroupJoin& join,
                         const absl::StatusOr<ConsumerGroupId>& joined) {
  if (!join.user.has_value()) return;
  const AuditedCall call{caller, join.user->name, kJoinGroup, join.group_arn,
                         joined.status()};
  if (joined.ok()) {
    // A later group of the same name has another number.
    audit_->AddFirst(call,
                     absl::StrCat(joined->stream.value(), "/", joined->number),
                     clock_->WallNow());
  } else if (ReasonOf(joined.status()) == ErrorReason::kAccessDenied) {
    audit_->Add(call, clock_->WallNow());
  }
}

absl::Status Authorizer::Refuse(const Caller& caller, absl::string_view action,
                                absl::Status why) {
  const std::shared_ptr<const AccessDirectory> known = access_->directory();
  const UserKey* const key = known->FindKey(caller.access_key_id);
  Caller logged = caller;
  if (key == nullptr && !IsIssuedKeyId(caller.access_key_id))
    logged.access_key_id.clear();
  // AWS's error for a disabled key is the same as for an unknown one.
  const bool is_disabled = key != nullptr && key->disabled;
  audit_->Add({logged, /*user=*/"", action, /*resource=*/"",
               is_disabled ? DisabledKey(caller.access_key_id) : why},
              clock_->WallNow());
  const absl::string_view advice = access_->ExposureAdvice();
  if (advice.empty() || ReasonOf(why) != ErrorReason::kUnauthenticated)
    return why;
  return MakeError(ErrorReason::kUnauthenticated,
                   absl::StrCat(why.message(), advice));
}

absl::Status Authorizer::CheckKnown(const Caller& caller,
                                    absl::string_view action) {
  // Before the directory is looked at: what it says then is of today.
  const bool is_current = access_->is_current();
  const std::shared_ptr<const AccessDirectory> known = access_->directory();
  if (FindUser(*known, caller, clock_) != nullptr) return absl::OkStatus();
  if (MayBeAnybody(*known, caller)) {
    if (is_current || action == kStatus) return absl::OkStatus();
    return MakeError(ErrorReason::kNodeStarting,
                     "this node is starting and does not know yet whether "
                     "authentication is enabled; nothing was done, so retry");
  }
  const bool has_identity =
      !caller.access_key_id.empty() || !caller.certificate_name.empty();
  if (has_identity && !is_current) return AccessNotCurrent();
  absl::Status why;
  if (caller.session != nullptr)
    why = RoleOfSession(*known, *caller.session, clock_->WallNow()).status();
  if (absl::IsUnavailable(why)) return why;
  why.Update(RefuseStranger(*known, caller));
  return Refuse(caller, action, std::move(why));
}

absl::Status Authorizer::Check(const Caller& caller,
                               const ApiOperation& operation,
                               const AccessTarget& target) {
  return *CheckTarget(caller, operation, target, /*may_wait=*/false);
}

std::optional<absl::Status> Authorizer::TryCheck(const Caller& caller,
                                                 const ApiOperation& operation,
                                                 const AccessTarget& target) {
  return CheckTarget(caller, operation, target, /*may_wait=*/true);
}

std::optional<absl::Status> Authorizer::CheckTarget(
    const Caller& caller, const ApiOperation& operation,
    const AccessTarget& target, bool may_wait) {
  if (IsOpenToAll()) return absl::OkStatus();
  const bool is_current = access_->is_current();
  const std::shared_ptr<const AccessUser> user = UserOf(caller);
  if (user == nullptr) return CheckAnonymous(caller, operation.action);
  ASSIGN_OR_RETURN(
      const AccessedResources found,
      resources_.Find(operation.acts_on, target, clock_->WallNow()));
  if (may_wait && absl::c_any_of(found, [](const AccessedResource& resource) {
        return resource.is_unknown;
      }))
    return std::nullopt;
  for (const AccessedResource& resource : found)
    RETURN_IF_ERROR(CheckUser(*user, caller, operation, resource, target.values,
                              is_current));
  return absl::OkStatus();
}

absl::Status Authorizer::Check(const Caller& caller,
                               const ApiOperation& operation,
                               const AccessedResource& resource,
                               const RequestValues& values) {
  const bool is_current = access_->is_current();
  const std::shared_ptr<const AccessUser> user = UserOf(caller);
  if (user == nullptr) return CheckAnonymous(caller, operation.action);
  return CheckUser(*user, caller, operation, resource, values, is_current);
}

absl::Status Authorizer::CheckAnonymous(const Caller& caller,
                                        absl::string_view action) {
  RETURN_IF_ERROR(CheckKnown(caller, action));
  // A key that has arrived in the meantime must not pass without its policy.
  return UserOf(caller) == nullptr ? absl::OkStatus() : AccessNotCurrent();
}

absl::Status Authorizer::CheckUser(const AccessUser& user, const Caller& caller,
                                   const ApiOperation& operation,
                                   const AccessedResource& resource,
                                   const RequestValues& values,
                                   bool is_current) {
  // The key or the permission may have been revoked while this node was down.
  // Operators must still be able to see why it does not catch up.
  if (!is_current && !user.is_root && operation.acts_on != ActsOn::kNothing &&
      operation.action != kStatus && operation.action != "trireme:GetMetrics")
    return AccessNotCurrent();
  const AccessDecision decision =
      Decide(user, caller, operation, resource, values);
  absl::Status status;
  if (decision.outcome != AccessDecision::Outcome::kAllow) {
    if (!is_current) return AccessNotCurrent();
    status = StatusOf(decision, CallerArn(caller, user));
  } else if (operation.acts_on == ActsOn::kDestination) {
    return status;  // The call itself has a line in the audit log.
  }
  audit_->Add({caller, user.name, decision.action, decision.resource, status,
               values.disabled},
              clock_->WallNow());
  return status;
}

bool Authorizer::Allows(const Caller& caller, absl::string_view action,
                        const AccessedResource& resource) {
  const ApiOperation& operation = DeclaredOperation(action);
  const auto user = UserOf(caller);
  if (user == nullptr)
    return Check(caller, operation, resource, RequestValues()).ok();
  return Decide(*user, caller, operation, resource, RequestValues()).outcome ==
         AccessDecision::Outcome::kAllow;
}

AccessDecision Authorizer::Decide(const AccessUser& user, const Caller& caller,
                                  const ApiOperation& operation,
                                  const AccessedResource& resource,
                                  const RequestValues& values) {
  AccessFacts facts;
  facts.user = user.name;
  facts.is_role = user.is_role();
  if (caller.session != nullptr) {
    facts.session_name = caller.session->name;
    facts.session_issued = caller.session->issued;
  }
  facts.account = account();
  facts.address = caller.address;
  facts.secure = caller.secure;
  facts.now = clock_->WallNow();
  facts.request = &values;
  return evaluator_.Decide(user, operation, resource, facts);
}

}  // namespace trireme
