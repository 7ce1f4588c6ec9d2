#include "server/access/authorizer.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "server/access/audit_log.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

// Any policy allows it.
constexpr absl::string_view kWhoAmI = "trireme:GetCallerIdentity";
constexpr absl::string_view kRegister = "kinesis:RegisterStreamConsumer";
// Whoever makes a queue decides who gets its stream's records.
constexpr absl::string_view kCreateQueue = "kinesis:CreateQueue";
constexpr absl::string_view kCreateChannel = "kinesis:CreateChannel";
constexpr absl::string_view kGetRecords = "kinesis:GetRecords";
constexpr absl::string_view kAssociate = "kinesis:AssociateStreamsWithQueue";
// What operators ask of a node that is alone.
constexpr absl::string_view kStatus = "trireme:GetClusterStatus";

// Null: nobody knows who it is. No certificate makes anybody root.
std::shared_ptr<const AccessUser> FindUser(const AccessDirectory& known,
                                           const Caller& caller) {
  if (caller.access_key_id.empty()) {
    auto user = known.FindUser(caller.certificate_name);
    return user == nullptr || user->is_root ? nullptr : user;
  }
  const UserKey* const key = known.FindKey(caller.access_key_id);
  return key == nullptr || key->disabled ? nullptr : key->user;
}

// Who shows no key that is known here. A disabled one is no stranger's.
bool MayBeAnybody(const AccessDirectory& known, const Caller& caller) {
  return !known.AsksWho(caller.port) &&
         known.FindKey(caller.access_key_id) == nullptr;
}

absl::Status RefuseStranger(const AccessDirectory& known,
                            const Caller& caller) {
  const UserKey* const key = known.FindKey(caller.access_key_id);
  if (key != nullptr) {
    return MakeError(
        ErrorReason::kUnauthenticated,
        absl::StrCat("the access key ", caller.access_key_id, " is disabled"));
  }
  if (!caller.access_key_id.empty()) {
    return MakeError(
        ErrorReason::kUnauthenticated,
        "the access key of this call is not known here, or not any more");
  }
  if (!caller.certificate_name.empty()) {
    return MakeError(
        ErrorReason::kUnauthenticated,
        absl::StrCat("the certificate is of '", caller.certificate_name,
                     "', who is no user of this cluster"));
  }
  return MakeError(ErrorReason::kUnauthenticated,
                   "this cluster asks who calls: show an access key");
}

// In AWS's words.
absl::Status Deny(const AccessFacts& facts, absl::string_view why) {
  return MakeError(ErrorReason::kAccessDenied,
                   absl::StrCat("User: ", UserArn(facts.account, facts.user),
                                " is not authorized to perform: ", facts.action,
                                " on resource: ", facts.resource, " ", why));
}

// Calls by which a policy that nobody can read is put right.
bool IsAboutPolicies(absl::string_view action) {
  return absl::EndsWith(action, "ResourcePolicy");
}

}  // namespace

std::shared_ptr<const AccessUser> Authorizer::UserOf(
    const Caller& caller) const {
  return FindUser(*access_->directory(), caller);
}

absl::Status Authorizer::Refuse(const Caller& caller, absl::string_view action,
                                absl::Status why) {
  audit_->Add({caller, /*user=*/"", action, /*resource=*/"", why},
              clock_->WallNow());
  return why;
}

absl::Status Authorizer::CheckKnown(const Caller& caller,
                                    absl::string_view action) {
  // Before the directory is looked at: what it says then is of today.
  const bool is_current = access_->is_current();
  const std::shared_ptr<const AccessDirectory> known = access_->directory();
  if (FindUser(*known, caller) != nullptr) return absl::OkStatus();
  if (MayBeAnybody(*known, caller)) {
    if (is_current || action == kStatus) return absl::OkStatus();
    return MakeError(ErrorReason::kNodeStarting,
                     "the node is starting: it has not heard yet whether this "
                     "cluster asks who calls; nothing was done");
  }
  const bool has_identity =
      !caller.access_key_id.empty() || !caller.certificate_name.empty();
  if (has_identity && !is_current) return AccessNotCurrent();
  return Refuse(caller, action, RefuseStranger(*known, caller));
}

absl::Status Authorizer::Check(const Caller& caller, absl::string_view action,
                               const AccessTarget& target) {
  const bool is_current = access_->is_current();
  const std::shared_ptr<const AccessDirectory> known = access_->directory();
  const std::shared_ptr<const AccessUser> user = FindUser(*known, caller);
  if (user == nullptr || action == kWhoAmI) return CheckKnown(caller, action);
  const absl::Time now = clock_->WallNow();
  // A consumer that is to be registered is none yet: it is the stream's matter.
  AccessTarget asked = target;
  if (action == kRegister) asked.consumer_name = "";
  if (action == kCreateQueue) asked.outlet = "*";
  ASSIGN_OR_RETURN(const AccessedResource resource,
                   resources_.Find(asked, now));
  AccessFacts facts;
  facts.action = action;
  facts.resource = resource.arn;
  facts.user = user->name;
  facts.account = account();
  facts.address = caller.address;
  facts.secure = caller.secure;
  facts.now = now;
  facts.resource_tags = resource.tags();
  facts.request_tags = target.tags.has_value() ? &*target.tags : nullptr;
  absl::Status decided = user->is_root
                             ? absl::OkStatus()
                             : Decide(*user, facts, resource.policy());
  if (!decided.ok() && !is_current) return AccessNotCurrent();
  audit_->Add({caller, user->name, action, resource.arn, decided}, now);
  if (!decided.ok()) return decided;
  // Whoever gives records out must be one who may have them.
  if (action == kCreateQueue) return Check(caller, kAssociate, target);
  if (action == kCreateChannel) return Check(caller, kGetRecords, target);
  return decided;
}

absl::Status Authorizer::Decide(const AccessUser& user,
                                const AccessFacts& facts,
                                absl::string_view resource_policy) {
  PolicyEffect of_resource = PolicyEffect::kNone;
  if (!resource_policy.empty()) {
    const std::shared_ptr<const Policy> policy = PolicyOf(resource_policy);
    if (policy != nullptr) {
      of_resource = policy->Decide(facts);
    } else if (!IsAboutPolicies(facts.action)) {
      return Deny(facts, "because the resource's policy cannot be read");
    }
  }
  const PolicyEffect of_user = user.policy.Decide(facts);
  if (of_user == PolicyEffect::kDeny) {
    return Deny(facts, "with an explicit deny in an identity-based policy");
  }
  // Who may do so by his own policy can always put the resource's right.
  const bool puts_right =
      IsAboutPolicies(facts.action) && of_user == PolicyEffect::kAllow;
  if (of_resource == PolicyEffect::kDeny && !puts_right) {
    return Deny(facts, "with an explicit deny in a resource-based policy");
  }
  if (of_user == PolicyEffect::kAllow || of_resource == PolicyEffect::kAllow) {
    return absl::OkStatus();
  }
  return Deny(facts,
              absl::StrCat("because no identity-based policy allows the ",
                           facts.action, " action"));
}

std::shared_ptr<const Policy> Authorizer::PolicyOf(absl::string_view text) {
  {
    absl::MutexLock lock(&mu_);
    const auto found = policies_.find(text);
    if (found != policies_.end()) return found->second;
  }
  const absl::StatusOr<Policy> parsed =
      Policy::Parse(text, Policy::Kind::kOfResource);
  auto policy = parsed.ok() ? std::make_shared<const Policy>(*parsed) : nullptr;
  absl::MutexLock lock(&mu_);
  if (policies_.size() >= kPoliciesMax) policies_.clear();
  policies_.emplace(text, policy);
  return policy;
}

}  // namespace trireme
