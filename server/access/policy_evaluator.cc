#include "server/access/policy_evaluator.h"

#include <utility>

#include "absl/container/inlined_vector.h"
#include "absl/strings/match.h"

namespace trireme {
namespace {

using Outcome = AccessDecision::Outcome;

AccessFacts About(AccessFacts facts, const ActionName& action,
                  const AccessedResource& resource) {
  facts.action = action.name;
  facts.former_action = action.former;
  facts.resource = resource.arn;
  facts.resource_aliases = resource.aliases;
  facts.resource_name = resource.name;
  facts.resource_tags = resource.tags;
  return facts;
}

// These are the calls that repair a resource's policy.
bool ManagesPolicy(absl::string_view action) {
  return absl::EndsWith(action, "ResourcePolicy");
}

// As on AWS, an action on a Glue table must be allowed on its database too, and
// an action on a database must be allowed on the catalog.
bool NeedsAllowOnAncestors(ActsOn acts_on) {
  return acts_on == ActsOn::kDataCatalog || acts_on == ActsOn::kDatabase ||
         acts_on == ActsOn::kCatalogTable;
}

bool ActsOnGroup(ActsOn acts_on) {
  return acts_on == ActsOn::kGroup || acts_on == ActsOn::kWorkerGroup;
}

constexpr absl::string_view kAllOfFirehose = "firehose:*";

// What a Kinesis action on its channel or stream does to a delivery stream.
// Only a Deny of all of Firehose's actions covers those without a counterpart.
absl::string_view InFirehoseTerms(absl::string_view action) {
  static constexpr std::pair<absl::string_view, absl::string_view>
      kCounterparts[] = {
          {"kinesis:PutRecord", "firehose:PutRecord"},
          {"kinesis:PutRecords", "firehose:PutRecordBatch"},
          {"kinesis:DeleteChannel", "firehose:DeleteDeliveryStream"},
          {"kinesis:DeleteStream", "firehose:DeleteDeliveryStream"},
          {"kinesis:DescribeChannel", "firehose:DescribeDeliveryStream"},
          {"kinesis:TagResource", "firehose:TagDeliveryStream"},
          {"kinesis:UntagResource", "firehose:UntagDeliveryStream"},
          {"kinesis:ListTagsForResource", "firehose:ListTagsForDeliveryStream"},
          {"kinesis:StartStreamEncryption",
           "firehose:StartDeliveryStreamEncryption"},
          {"kinesis:StopStreamEncryption",
           "firehose:StopDeliveryStreamEncryption"}};
  for (const auto& [kinesis, firehose] : kCounterparts) {
    if (kinesis == action) return firehose;
  }
  return kAllOfFirehose;
}

using ImpliedActions =
    absl::InlinedVector<std::pair<ActionName, const AccessedResource*>, 3>;

void AddDeliveryStream(const ApiOperation& operation,
                       const AccessedResource* part, ImpliedActions* implied) {
  if (part == nullptr || part->delivery_stream == nullptr) return;
  const bool reads = operation.delivers_records ||
                     operation.associate.name == "kinesis:GetRecords";
  for (const ActionName& action :
       {ActionName{operation.action, operation.former_action},
        ActionName{InFirehoseTerms(operation.action)},
        ActionName{reads ? "kinesis:GetRecords" : ""}})
    implied->emplace_back(action, part->delivery_stream.get());
}

}  // namespace

AccessDecision PolicyEvaluator::Decide(const AccessUser& user,
                                       const ApiOperation& operation,
                                       const AccessedResource& resource,
                                       const AccessFacts& facts) {
  if (user.is_root || operation.acts_on == ActsOn::kNothing)
    return {Outcome::kAllow, operation.action, resource.arn};
  const ActionName action{operation.action, operation.former_action};
  const AccessFacts call = About(facts, action, resource);
  AccessDecision decision = ActsOnGroup(operation.acts_on)
                                ? DecideOnGroup(user, resource, call)
                                : DecideAction(user, resource, call);
  if (decision.outcome != Outcome::kAllow) return decision;

  const AccessedResource* const parent = resource.parent.get();
  for (const AccessedResource* above = parent;
       above != nullptr && NeedsAllowOnAncestors(operation.acts_on);
       above = above->parent.get()) {
    AccessDecision other =
        DecideAction(user, *above, About(facts, action, *above));
    if (other.outcome != Outcome::kAllow) return other;
  }
  const AccessedResource& source = parent == nullptr ? resource : *parent;
  const bool has_source =
      operation.acts_on != ActsOn::kDeliveryStream || parent != nullptr;
  if (!operation.associate.name.empty() && has_source) {
    AccessDecision associated =
        DecideAction(user, source, About(facts, operation.associate, source));
    if (associated.outcome != Outcome::kAllow) return associated;
  }

  // These need no Allow, but a Deny of any of them denies the call.
  const bool sets_tags =
      facts.request != nullptr && !facts.request->tags.empty();
  ImpliedActions implied = {
      {action, ManagesPolicy(action.name) ? nullptr : parent},
      {{"kinesis:GetRecords"},
       operation.delivers_records && has_source ? &source : nullptr},
      {{operation.tag_action}, sets_tags ? &resource : nullptr}};
  AddDeliveryStream(operation, &resource, &implied);
  AddDeliveryStream(operation, parent, &implied);
  for (const auto& [name, on] : implied) {
    if (name.name.empty() || on == nullptr) continue;
    AccessFacts more = About(call, name, *on);
    more.implied_by = &call;
    AccessDecision other = DecideAction(user, *on, more);
    if (name.name == kAllOfFirehose) other.action = operation.action;
    if (other.outcome == Outcome::kExplicitDeny) return other;
  }
  return decision;
}

AccessDecision PolicyEvaluator::DecideOnGroup(const AccessUser& user,
                                              const AccessedResource& group,
                                              AccessFacts facts) {
  AccessDecision decision = DecideAction(user, group, facts);
  if (group.is_deleted_group && decision.outcome == Outcome::kImplicitDeny) {
    // The group's name is gone, so a policy for that one group cannot match.
    // Its worker must still learn of the deletion, as a listing would show it.
    facts.former_action = "trireme:ListConsumerGroups";
    return DecideAction(user, group, facts);
  }
  if (decision.outcome != Outcome::kAllow || group.group_owners.empty() ||
      IsOwner(user.AsGroupUser(), group.group_owners))
    return decision;
  facts.is_others_group = true;
  decision = DecideAction(user, group, facts);
  decision.is_others_group = decision.outcome != Outcome::kAllow;
  return decision;
}

AccessDecision PolicyEvaluator::DecideAction(const AccessUser& user,
                                             const AccessedResource& resource,
                                             const AccessFacts& facts) {
  const auto by = [&](Outcome outcome, PolicyDecision& decision,
                      bool is_from_resource) {
    return AccessDecision{outcome, facts.action, resource.arn,
                          std::move(decision.statement), is_from_resource};
  };
  PolicyDecision of_user = user.policy.Decide(facts);
  if (of_user.effect == PolicyEffect::kDeny)
    return by(Outcome::kExplicitDeny, of_user, false);
  const bool user_allows = of_user.effect == PolicyEffect::kAllow;
  // A resource's policy cannot lock out those who may repair it.
  if (!resource.policy.empty() &&
      !(user_allows && ManagesPolicy(facts.action))) {
    const std::shared_ptr<const Policy> policy = PolicyOf(resource.policy);
    PolicyDecision of_resource;
    if (policy == nullptr)
      return by(Outcome::kUnreadablePolicy, of_resource, true);
    of_resource = policy->Decide(facts);
    if (of_resource.effect == PolicyEffect::kDeny)
      return by(Outcome::kExplicitDeny, of_resource, true);
    if (of_resource.effect == PolicyEffect::kAllow && !user_allows)
      return by(Outcome::kAllow, of_resource, true);
  }
  return by(user_allows ? Outcome::kAllow : Outcome::kImplicitDeny, of_user,
            false);
}

std::shared_ptr<const Policy> PolicyEvaluator::PolicyOf(
    absl::string_view text) {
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
