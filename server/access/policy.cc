#include "server/access/policy.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "nlohmann/json.hpp"
#include "proto/common/text/closest_word.h"
#include "server/access/policy_json.h"
#include "server/access/policy_values.h"
#include "server/base/limits/limits.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

using nlohmann::json;

constexpr char kPrincipal[] = "Principal";
constexpr size_t kArnParts = 6;

// InvalidArgument names a member that is none of `known`: a word that is
// misspelt would mean nothing, and allow too much.
absl::Status CheckMembers(const json& object, absl::string_view what,
                          const std::vector<absl::string_view>& known) {
  for (const auto& [name, value] : object.items()) {
    if (absl::c_linear_search(known, name)) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        "unknown field ", json(name).dump(), " in ", what, "; did you mean \"",
        FindNearestWord(name, known).word, "\"?"));
  }
  return absl::OkStatus();
}

// A name that is misspelt would mean nothing, and a Deny of it deny nothing.
absl::Status CheckSpelling(const std::string& member, absl::string_view text) {
  if (absl::StartsWith(text, "*")) return absl::OkStatus();
  const std::vector<absl::string_view> parts = absl::StrSplit(text, ':');
  if (absl::EndsWith(member, "Action")) {
    if (parts.size() == 2 && !parts[0].empty() && !parts[1].empty()) {
      return absl::OkStatus();
    }
    return absl::InvalidArgumentError(absl::StrCat(
        member, " is ", json(text).dump(),
        R"(; it must be "*" or SERVICE:NAME, as in "kinesis:PutRecord")"));
  }
  if (parts[0] == "arn" &&
      (parts.size() >= kArnParts || absl::EndsWith(text, "*"))) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(
      absl::StrCat(member, " is ", json(text).dump(),
                   R"(; it must be "*" or an ARN, as in )"
                   R"("arn:aws:kinesis:*:*:stream/orders")"));
}

// What a statement's Principal is written as: "*", {"AWS": ...}, and others,
// whom nobody here is.
absl::StatusOr<std::vector<PolicyText>> ReadPrincipals(
    const json& value, const std::string& path) {
  if (!value.is_object()) {
    if (value == "*") return ReadPolicyTexts(value, path, Wildcards::kAllowed);
    return absl::InvalidArgumentError(
        absl::StrCat(path, R"( must be "*" or {"AWS": ...})"));
  }
  std::vector<PolicyText> principals;
  for (const auto& [kind, names] : value.items()) {
    ASSIGN_OR_RETURN(const std::vector<PolicyText> read,
                     ReadPolicyTexts(names, absl::StrCat(path, ".", kind),
                                     Wildcards::kNone));
    if (kind != "AWS") continue;
    for (const PolicyText& name : read) {
      if (name.written() == "*") return ReadPrincipals("*", path);
      if (!absl::StartsWith(name.written(), "arn:aws") &&
          !absl::c_all_of(name.written(), absl::ascii_isdigit)) {
        return absl::InvalidArgumentError(
            absl::StrCat(path, ".AWS is ", json(name.written()).dump(),
                         R"(; it must be "*", an account ID or an ARN, as in )"
                         R"("arn:aws:iam::000000000000:user/ann")"));
      }
      principals.push_back(name);
    }
  }
  return principals;
}

bool IsAny(const std::vector<PolicyText>& texts, absl::string_view value,
           const AccessFacts& facts,
           LetterCase letters = LetterCase::kMatters) {
  return absl::c_any_of(texts, [&](const PolicyText& text) {
    return text.Matches(value, facts, letters);
  });
}

bool ListsAction(const Policy::Statement& statement, const AccessFacts& facts) {
  // A Deny of "trireme:*" has never covered the actions of Glue.
  const bool restricts = statement.allows == statement.actions.negated;
  return absl::c_any_of(statement.actions.any_of, [&](const PolicyText& text) {
    if (text.Matches(facts.action, facts, LetterCase::kIgnored)) return true;
    return !facts.former_action.empty() &&
           !(restricts && text.written() == "trireme:*") &&
           text.Matches(facts.former_action, facts, LetterCase::kIgnored);
  });
}

bool ListsResource(const Policy::Texts& resources, const AccessFacts& facts) {
  return IsAny(resources.any_of, facts.resource, facts) ||
         absl::c_any_of(facts.resource_aliases, [&](const std::string& alias) {
           return IsAny(resources.any_of, alias, facts);
         });
}

bool CoversAction(const Policy::Statement& statement,
                  const AccessFacts& facts) {
  if (!statement.actions.negated) return ListsAction(statement, facts);
  return !ListsAction(statement, facts) &&
         (facts.implied_by == nullptr ||
          !ListsAction(statement, *facts.implied_by));
}

// An Allow on a stream does not reach the consumer groups of other users. In a
// resource policy, "*" means the stream too.
bool GrantsOthersGroup(const Policy::Statement& statement,
                       const AccessFacts& facts) {
  if (!statement.resources.has_value()) return false;
  const Policy::Texts& resources = *statement.resources;
  const bool is_of_user = !statement.principals.has_value();
  if (resources.negated) return is_of_user && !ListsResource(resources, facts);
  return absl::c_any_of(resources.any_of, [&](const PolicyText& text) {
    return (is_of_user || absl::StrContains(text.written(), ":group/")) &&
           text.Matches(facts.resource, facts);
  });
}

bool CoversResource(const Policy::Statement& statement,
                    const AccessFacts& facts) {
  if (facts.is_others_group && statement.allows)
    return GrantsOthersGroup(statement, facts);
  if (!statement.resources.has_value()) return true;
  const Policy::Texts& resources = *statement.resources;
  if (!resources.negated) return ListsResource(resources, facts);
  return !ListsResource(resources, facts) &&
         (facts.implied_by == nullptr ||
          !ListsResource(resources, *facts.implied_by));
}

bool CoversPrincipal(const Policy::Statement& statement,
                     const AccessFacts& facts) {
  if (!statement.principals.has_value()) return true;
  const Policy::Texts& principals = *statement.principals;
  bool is_listed =
      IsAny(principals.any_of, UserArn(facts.account, facts.user), facts);
  if (facts.is_role) {
    is_listed |=
        IsAny(principals.any_of, RoleArn(facts.account, facts.user), facts) ||
        IsAny(principals.any_of,
              AssumedRoleArn(facts.account, facts.user, facts.session_name),
              facts);
  }
  // Listing the account stands for all its users only where that restricts
  // them. It neither grants them access nor exempts them from a Deny.
  if (statement.allows == principals.negated) {
    is_listed |=
        IsAny(principals.any_of, facts.account.id, facts) ||
        IsAny(principals.any_of,
              absl::StrCat("arn:aws:iam::", facts.account.id, ":root"), facts);
  }
  return is_listed != principals.negated;
}

bool Covers(const Policy::Statement& statement, const AccessFacts& facts) {
  return CoversAction(statement, facts) && CoversResource(statement, facts) &&
         CoversPrincipal(statement, facts);
}

}  // namespace

absl::StatusOr<Policy> Policy::Parse(absl::string_view text, Kind kind) {
  ASSIGN_OR_RETURN(const json document, ReadPolicyJson(text));
  RETURN_IF_ERROR(
      CheckMembers(document, "the policy", {"Version", "Id", "Statement"}));
  const auto statements = document.find("Statement");
  if (statements == document.end()) {
    // "{}" is what GetResourcePolicy answers for a resource that has none.
    if (kind == Kind::kOfResource) return Policy();
    return absl::InvalidArgumentError("the policy has no Statement");
  }
  Policy policy;
  const auto add = [&](const json& statement,
                       absl::string_view path) -> absl::Status {
    absl::StatusOr<Statement> parsed = ParseStatement(statement, kind);
    if (!parsed.ok()) {
      return absl::InvalidArgumentError(
          absl::StrCat(path, ": ", parsed.status().message()));
    }
    parsed->text = std::make_shared<StatementText>(
        StatementText{policy.statements_.size(), statement.dump()});
    policy.statements_.push_back(*std::move(parsed));
    return absl::OkStatus();
  };
  if (!statements->is_array()) {
    RETURN_IF_ERROR(add(*statements, "Statement"));
    return policy;
  }
  for (size_t i = 0; i < statements->size(); ++i) {
    RETURN_IF_ERROR(add((*statements)[i], absl::StrCat("Statement[", i, "]")));
  }
  return policy;
}

absl::StatusOr<Policy::Statement> Policy::ParseStatement(const json& object,
                                                         Kind kind) {
  if (!object.is_object()) {
    return absl::InvalidArgumentError("a statement must be a JSON object");
  }
  RETURN_IF_ERROR(
      CheckMembers(object, "the statement",
                   {"Sid", "Effect", "Action", "NotAction", "Resource",
                    "NotResource", kPrincipal, "NotPrincipal", "Condition"}));
  Statement statement;
  const json effect = object.value("Effect", json());
  if (effect != "Allow" && effect != "Deny") {
    return absl::InvalidArgumentError(absl::StrCat(
        "Effect is ",
        effect.dump(-1, ' ', false, json::error_handler_t::replace),
        R"(; it must be "Allow" or "Deny")"));
  }
  statement.allows = effect == "Allow";
  ASSIGN_OR_RETURN(std::optional<Texts> actions, ParseTexts(object, "Action"));
  if (!actions.has_value()) {
    return absl::InvalidArgumentError("Action or NotAction is required");
  }
  statement.actions = *std::move(actions);
  ASSIGN_OR_RETURN(statement.resources, ParseTexts(object, "Resource"));
  ASSIGN_OR_RETURN(statement.principals, ParseTexts(object, kPrincipal));
  if (kind == Kind::kOfUser && statement.principals.has_value()) {
    return absl::InvalidArgumentError(
        "Principal and NotPrincipal are allowed only in resource policies");
  }
  if (kind == Kind::kOfUser && !statement.resources.has_value()) {
    return absl::InvalidArgumentError("Resource or NotResource is required");
  }
  if (kind == Kind::kOfResource && !statement.principals.has_value()) {
    return absl::InvalidArgumentError(
        "Principal or NotPrincipal is required in a resource policy");
  }
  if (const auto block = object.find("Condition"); block != object.end()) {
    ASSIGN_OR_RETURN(statement.conditions, PolicyConditions::Parse(*block));
  }
  return statement;
}

absl::StatusOr<std::optional<Policy::Texts>> Policy::ParseTexts(
    const json& statement, const std::string& name) {
  const std::string negated = absl::StrCat("Not", name);
  if (statement.contains(name) && statement.contains(negated)) {
    return absl::InvalidArgumentError(
        absl::StrCat(name, " and ", negated, " cannot be used together"));
  }
  Texts texts;
  texts.negated = statement.contains(negated);
  const std::string& member = texts.negated ? negated : name;
  if (!statement.contains(member)) return std::optional<Texts>();
  const json& value = statement[member];
  if (name == kPrincipal) {
    ASSIGN_OR_RETURN(texts.any_of, ReadPrincipals(value, member));
  } else {
    ASSIGN_OR_RETURN(texts.any_of,
                     ReadPolicyTexts(value, member, Wildcards::kAllowed));
    for (const PolicyText& text : texts.any_of) {
      RETURN_IF_ERROR(CheckSpelling(member, text.written()));
    }
  }
  return std::optional<Texts>(std::move(texts));
}

bool Policy::AllowsAlways(const AccessFacts& facts) const {
  bool allows = false;
  for (const Statement& statement : statements_) {
    if (!Covers(statement, facts)) continue;
    if (!statement.allows) return false;
    allows |= statement.conditions.empty();
  }
  return allows;
}

PolicyDecision Policy::Decide(const AccessFacts& facts) const {
  PolicyDecision decision;
  for (const Statement& statement : statements_) {
    if (!Covers(statement, facts)) continue;
    const PolicyConditions::Outcome outcome = statement.conditions.Check(facts);
    if (outcome == PolicyConditions::Outcome::kFail) continue;
    if (!statement.allows) return {PolicyEffect::kDeny, statement.text};
    if (outcome == PolicyConditions::Outcome::kHold &&
        decision.statement == nullptr) {
      decision = {PolicyEffect::kAllow, statement.text};
    }
  }
  return decision;
}

absl::Status CheckPolicyText(absl::string_view policy, Policy::Kind kind) {
  if (policy.size() > kPolicyBytesMax) {
    return MakeError(ErrorReason::kInvalidArgument,
                     absl::StrCat("the policy is ", policy.size(),
                                  " bytes; the limit is ", kPolicyBytesMax));
  }
  const absl::StatusOr<Policy> parsed = Policy::Parse(policy, kind);
  if (parsed.ok()) return absl::OkStatus();
  return MakeError(ErrorReason::kInvalidArgument, parsed.status().message());
}

}  // namespace trireme
