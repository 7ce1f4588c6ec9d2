#include "server/access/policy_warnings.h"

#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "nlohmann/json.hpp"
#include "proto/common/text/closest_word.h"
#include "server/access/api_operations.h"
#include "server/access/resource_finder.h"

namespace trireme {
namespace {

using Words = std::vector<absl::string_view>;
using Problem = std::optional<std::string>;

constexpr size_t kWarningsMax = 20;
// A service whose name is further from all of ours is another service of AWS.
constexpr size_t kTypoEditsMax = 2;

const Words& Services() {
  static const auto* const services = new Words{
      "kinesis", "trireme", "dynamodb", "glue", "cloudwatch", "firehose"};
  return *services;
}

Words ResourceTypesOf(absl::string_view service) {
  if (service == "kinesis") return {"stream", "queue", "channel", "group"};
  if (service == "firehose") return {"deliverystream"};
  if (service == "dynamodb") return {"table"};
  if (service == "glue")
    return {"registry", "schema", "catalog", "database", "table"};
  return {};
}

Words Actions() {
  Words actions;
  for (const ApiOperation& operation : ApiOperations()) {
    for (const absl::string_view name :
         {operation.action, operation.former_action,
          operation.associate.name}) {
      if (!name.empty()) actions.push_back(name);
    }
  }
  return actions;
}

bool IsOtherService(absl::string_view service) {
  return FindNearestWord(service, Services()).edits > kTypoEditsMax;
}

bool MatchesAny(absl::string_view pattern, const Words& words,
                LetterCase letters = LetterCase::kMatters) {
  if (absl::StrContains(pattern, "${")) return true;
  const absl::StatusOr<PolicyText> text =
      PolicyText::Parse(pattern, Wildcards::kAllowed);
  return text.ok() && absl::c_any_of(words, [&](absl::string_view word) {
           return text->Matches(word, AccessFacts(), letters);
         });
}

std::string Suggest(absl::string_view word, const Words& valid) {
  return absl::StrCat("did you mean \"", FindNearestWord(word, valid).word,
                      "\"?");
}

bool IsActionOfOtherService(absl::string_view action) {
  const absl::string_view service = action.substr(0, action.find(':'));
  return !absl::StrContains(service, '*') && IsOtherService(service);
}

Problem CheckAction(absl::string_view action, const Words& actions) {
  if (MatchesAny(action, actions, LetterCase::kIgnored)) return std::nullopt;
  // Those of destinations are the only actions of their services here.
  if (IsActionOfOtherService(action) &&
      FindNearestWord(action, actions).edits > 1)
    return std::nullopt;
  return absl::StrCat("the action \"", action,
                      "\" matches no action of Trireme; ",
                      Suggest(action, actions));
}

Words PartsOf(absl::string_view arn) {
  return absl::StrSplit(arn, absl::MaxSplits(':', 5));
}

// `path` is the last part of an ARN, such as "stream/orders".
Problem CheckName(absl::string_view arn, absl::string_view path) {
  const Words segments = absl::StrSplit(path, '/');
  if (segments.size() < 2) return std::nullopt;
  const bool lacks_group = segments[0] == "group" && segments.size() == 2 &&
                           !absl::StrContains(segments[1], '*');
  if (lacks_group || (segments[0] == "stream" && segments.size() > 3 &&
                      segments[2] == "group")) {
    return absl::StrCat("the resource \"", arn,
                        "\" matches nothing; the ARN of a consumer group ends "
                        "with \":group/STREAM/GROUP\"");
  }
  for (const char character : segments[1]) {
    if (absl::ascii_isalnum(static_cast<unsigned char>(character)) ||
        absl::StrContains("_.-*?$#", character))
      continue;
    return absl::StrCat("the resource \"", arn,
                        "\" matches nothing, because \"", segments[1],
                        "\" contains a character that is not allowed in names");
  }
  return std::nullopt;
}

Problem CheckResource(absl::string_view arn, const Account& account) {
  const Words parts = PartsOf(arn);
  // A wildcard may stand for several parts.
  if (parts.size() < 6 || absl::StrContains(arn, "${")) return std::nullopt;
  const absl::string_view service = parts[2];
  const bool is_function = service == "lambda";
  if (absl::StrContains(service, '*') ||
      (IsOtherService(service) && !is_function))
    return std::nullopt;
  const auto check = [arn](absl::string_view what, absl::string_view word,
                           const Words& valid) -> Problem {
    if (valid.empty() || MatchesAny(word, valid)) return std::nullopt;
    return absl::StrCat("the resource \"", arn,
                        "\" matches nothing, because of its ", what, " \"",
                        word, "\"; ", Suggest(word, valid));
  };
  for (Problem problem :
       {check("partition", parts[1], {"aws"}),
        check("service", service, is_function ? Words() : Services()),
        check("region", parts[3], {account.region}),
        check("account", parts[4], {account.id}),
        check("type", parts[5].substr(0, parts[5].find('/')),
              ResourceTypesOf(service))}) {
    if (problem.has_value()) return problem;
  }
  return CheckName(arn, parts[5]);
}

// False only where that is certain.
bool MayActOn(absl::string_view action, absl::string_view arn) {
  const ApiOperation* const operation = FindApiOperation(action);
  const Words parts = PartsOf(arn);
  if (operation == nullptr || parts.size() < 6 ||
      absl::StrContains(arn, "${") || ResourceTypesOf(parts[2]).empty() ||
      absl::StartsWith(operation->action, "trireme:"))
    return true;
  // A Deny on a stream covers the delivery streams that read it.
  if (operation->acts_on == ActsOn::kDeliveryStream && parts[2] == "kinesis")
    return true;
  // A Deny on a delivery stream covers its channel and its stream.
  if (parts[2] == "firehose" && absl::StartsWith(operation->action, "kinesis:"))
    return true;
  if (!absl::StartsWith(operation->action, parts[2])) return false;
  const bool needs_stream = operation->acts_on == ActsOn::kStream ||
                            operation->acts_on == ActsOn::kListedStream ||
                            operation->acts_on == ActsOn::kIteratorStream;
  return !needs_stream || absl::c_count(parts[5], '/') < 2;
}

Problem CheckActionsFitResources(const Policy::Statement& statement) {
  if (statement.actions.negated || statement.actions.any_of.empty() ||
      !statement.resources.has_value() || statement.resources->negated ||
      statement.resources->any_of.empty())
    return std::nullopt;
  for (const PolicyText& action : statement.actions.any_of) {
    for (const PolicyText& resource : statement.resources->any_of) {
      if (MayActOn(action.written(), resource.written())) return std::nullopt;
    }
  }
  return absl::StrCat(
      "it never applies, because \"", statement.actions.any_of[0].written(),
      "\" does not act on \"", statement.resources->any_of[0].written(), "\"");
}

// A Deny on a bucket covers its objects, but an Allow does not.
Problem CheckAllowsObjects(const Policy::Statement& statement) {
  const auto puts = [](const PolicyText& action) {
    return absl::StartsWithIgnoreCase(action.written(), "s3:") &&
           MatchesAny(action.written(), {"s3:PutObject"}, LetterCase::kIgnored);
  };
  const auto is_bucket = [](const PolicyText& resource) {
    return absl::StartsWith(resource.written(), "arn:aws:s3:::") &&
           resource.written().find_first_of("/*$") == std::string::npos;
  };
  if (!statement.allows || statement.actions.negated ||
      absl::c_none_of(statement.actions.any_of, puts) ||
      !statement.resources.has_value() || statement.resources->negated ||
      statement.resources->any_of.empty() ||
      !absl::c_all_of(statement.resources->any_of, is_bucket))
    return std::nullopt;
  return absl::StrCat(
      "it allows no destination, because s3:PutObject acts on objects; did you "
      "mean \"",
      statement.resources->any_of[0].written(), "/*\"?");
}

Problem CheckNamesItsResource(const Policy::Statement& statement,
                              const AccessedResource& resource) {
  if (!statement.resources.has_value() || statement.resources->negated)
    return std::nullopt;
  Words arns = {resource.arn};
  arns.insert(arns.end(), resource.aliases.begin(), resource.aliases.end());
  for (const PolicyText& text : statement.resources->any_of) {
    const std::string& pattern = text.written();
    if (MatchesAny(pattern, arns)) return std::nullopt;
    // A stream's policy also applies to its consumer groups.
    const std::string group =
        ConsumerGroupArn(resource.arn, pattern.substr(pattern.rfind('/') + 1));
    if (absl::StrContains(group, ":group/") && MatchesAny(pattern, {group}))
      return std::nullopt;
  }
  return absl::StrCat(
      "it never applies, because its Resource is not the one that the policy "
      "is attached to; did you mean \"",
      resource.arn, "\"?");
}

Problem CheckPrincipal(absl::string_view principal, const Account& account,
                       const AccessDirectory* users) {
  if (principal == "*" || principal == account.id) return std::nullopt;
  const std::string prefix = absl::StrCat("arn:aws:iam::", account.id, ":");
  if (principal == prefix + "root") return std::nullopt;
  const Words segments = absl::StrSplit(principal, '/');
  const std::string name(segments.size() < 2 ? "NAME" : segments[1]);
  const std::string session(segments.back());
  const std::vector<std::string> forms = {
      UserArn(account, name), RoleArn(account, name),
      AssumedRoleArn(account, name, session)};
  const std::string head =
      absl::StrCat("the principal \"", principal, "\" matches nobody");
  if (!absl::c_linear_search(forms, principal))
    return absl::StrCat(head, "; ",
                        Suggest(principal, {forms.begin(), forms.end()}));
  if (principal.find_first_of("*?") != absl::string_view::npos)
    return absl::StrCat(head,
                        ", because a principal cannot have wildcards; use a "
                        "condition on aws:PrincipalArn");
  if (users == nullptr || users->knows_nobody() ||
      users->FindUser(name) != nullptr)
    return std::nullopt;
  return absl::StrCat(head, ", because there is no user or role \"", name,
                      "\" yet");
}

// The parser skips the kinds of principals other than "AWS".
Problem CheckPrincipalKinds(const Policy::Statement& statement) {
  const Words kinds = {"AWS", "Service", "Federated", "CanonicalUser"};
  const nlohmann::json principals =
      nlohmann::json::parse(statement.text->json)
          .at(statement.principals->negated ? "NotPrincipal" : "Principal");
  if (!principals.is_object()) return std::nullopt;
  for (const auto& [kind, names] : principals.items()) {
    if (absl::c_linear_search(kinds, kind)) continue;
    return absl::StrCat("the principal type \"", kind, "\" matches nobody; ",
                        Suggest(kind, kinds));
  }
  return std::nullopt;
}

Problem CheckConditionKey(absl::string_view key) {
  if (FindFact(AccessFacts(), key).has_value()) return std::nullopt;
  const size_t slash = key.find('/');
  const absl::string_view name =
      slash == absl::string_view::npos ? key : key.substr(0, slash + 1);
  return absl::StrCat("Trireme cannot evaluate the condition key \"", key,
                      "\"; ", Suggest(name, ConditionKeys()));
}

Problem CheckVersion(const nlohmann::json& policy) {
  const Words versions = {"2012-10-17", "2008-10-17"};
  const auto version = policy.find("Version");
  if (version == policy.end()) return std::nullopt;
  const std::string text =
      version->is_string() ? version->get<std::string>() : version->dump();
  if (absl::c_linear_search(versions, text)) return std::nullopt;
  return absl::StrCat("Version: \"", text,
                      "\" is not a version of the policy language; ",
                      Suggest(text, versions));
}

std::vector<Problem> CheckStatement(const Policy::Statement& statement,
                                    const Words& actions,
                                    const Account& account,
                                    const PolicyAttachment& attached) {
  std::vector<Problem> problems;
  bool is_for_trireme = statement.actions.negated;
  for (const PolicyText& action : statement.actions.any_of) {
    problems.push_back(CheckAction(action.written(), actions));
    is_for_trireme |=
        !IsActionOfOtherService(action.written()) ||
        MatchesAny(action.written(), actions, LetterCase::kIgnored);
  }
  if (!is_for_trireme) return problems;
  if (statement.resources.has_value()) {
    for (const PolicyText& resource : statement.resources->any_of)
      problems.push_back(CheckResource(resource.written(), account));
  }
  if (absl::c_none_of(problems,
                      [](const Problem& one) { return one.has_value(); })) {
    problems.push_back(
        attached.resource == nullptr
            ? CheckActionsFitResources(statement)
            : CheckNamesItsResource(statement, *attached.resource));
  }
  problems.push_back(CheckAllowsObjects(statement));
  if (statement.principals.has_value()) {
    problems.push_back(CheckPrincipalKinds(statement));
    for (const PolicyText& principal : statement.principals->any_of)
      problems.push_back(
          CheckPrincipal(principal.written(), account, attached.users));
  }
  for (const absl::string_view key : statement.conditions.Keys())
    problems.push_back(CheckConditionKey(key));
  problems.push_back(statement.conditions.FindWrongOperator());
  return problems;
}

}  // namespace

std::vector<std::string> PolicyWarnings(absl::string_view json,
                                        Policy::Kind kind,
                                        const Account& account,
                                        const PolicyAttachment& attached) {
  std::vector<std::string> warnings;
  const absl::StatusOr<Policy> policy = Policy::Parse(json, kind);
  if (!policy.ok()) return warnings;
  if (Problem problem = CheckVersion(nlohmann::json::parse(json)))
    warnings.push_back(*std::move(problem));
  const Words actions = Actions();
  for (const Policy::Statement& statement : policy->statements()) {
    for (const Problem& problem :
         CheckStatement(statement, actions, account, attached)) {
      if (!problem.has_value()) continue;
      warnings.push_back(
          absl::StrCat("Statement[", statement.text->index, "]: ", *problem));
      if (warnings.size() == kWarningsMax) return warnings;
    }
  }
  return warnings;
}

}  // namespace trireme
