#include "server/access/resource_policy.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "nlohmann/json.hpp"
#include "server/access/policy.h"
#include "server/access/policy_json.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/base/validation.h"

namespace trireme {
namespace {

// IAM's fields take one value, or a list of them.
absl::Span<nlohmann::json> OneOrMany(nlohmann::json& object, const char* name) {
  const auto field = object.find(name);
  if (field == object.end()) return {};
  if (!field->is_array()) return {&*field, 1};
  return absl::MakeSpan(field->get_ref<nlohmann::json::array_t&>());
}

}  // namespace

absl::Status CheckPolicy(const PutPolicyRequest& request) {
  const absl::string_view policy = request.policy;
  Violations violations;
  violations.CheckLength("policy", policy, policy.size(), 1, policy.size());
  RETURN_IF_ERROR(violations.ToStatus());
  return CheckPolicyText(policy, Policy::Kind::kOfResource);
}

std::optional<std::string> WithoutGrants(absl::string_view policy,
                                         const Account& account,
                                         absl::string_view user) {
  if (!absl::StrContains(policy, user) && !absl::StrContains(policy, "\\u"))
    return std::nullopt;
  absl::StatusOr<nlohmann::json> document = ReadPolicyJson(policy);
  if (!document.ok()) return std::nullopt;
  bool has_changed = false;
  for (nlohmann::json& statement : OneOrMany(*document, "Statement")) {
    const auto effect = statement.find("Effect");
    if (effect == statement.end()) continue;
    // An exemption from a Deny is a grant too.
    const auto granted =
        statement.find(*effect == "Allow" ? "Principal" : "NotPrincipal");
    if (granted == statement.end()) continue;
    for (nlohmann::json& principal : OneOrMany(*granted, "AWS")) {
      if (!principal.is_string()) continue;
      const auto arn = principal.get<std::string>();
      if (arn != UserArn(account, user) && arn != RoleArn(account, user) &&
          !absl::StartsWith(arn, AssumedRoleArn(account, user, "")))
        continue;
      principal = absl::StrCat("arn:aws:iam::", account.id, ":deleted/", user);
      has_changed = true;
    }
  }
  if (!has_changed) return std::nullopt;
  return document->dump();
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
