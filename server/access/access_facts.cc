#include "server/access/access_facts.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace trireme {
namespace {

using Values = std::vector<std::string>;

constexpr absl::string_view kResourceTag = "aws:ResourceTag/";
constexpr absl::string_view kRequestTag = "aws:RequestTag/";
constexpr absl::string_view kPrincipalTag = "aws:PrincipalTag/";

Values OneOrNone(absl::string_view value) {
  return value.empty() ? Values() : Values{std::string(value)};
}

// As in IAM, the tag's key matches in any case.
Values TagOf(const Tags* tags, absl::string_view key) {
  Values values;
  if (tags == nullptr) return values;
  for (const auto& [name, value] : *tags) {
    if (absl::EqualsIgnoreCase(name, key)) values.push_back(value);
  }
  return values;
}

Values TagKeysOf(const AccessFacts& facts) {
  if (facts.request == nullptr) return {};
  Values keys = facts.request->removed_tag_keys;
  for (const auto& [key, value] : facts.request->tags) keys.push_back(key);
  return keys;
}

Values AccountOf(const AccessFacts& facts) { return {facts.account.id}; }
Values AlwaysFalse(const AccessFacts& /*facts*/) { return {"false"}; }
Values AlwaysAbsent(const AccessFacts& /*facts*/) { return {}; }

// The names of keys are the same in any case.
struct Fact {
  absl::string_view key;
  Values (*find)(const AccessFacts& facts);
};
constexpr Fact kFacts[] = {
    {"aws:SourceIp",
     [](const AccessFacts& facts) { return OneOrNone(facts.address); }},
    {"aws:SecureTransport",
     [](const AccessFacts& facts) {
       return Values{facts.secure ? "true" : "false"};
     }},
    {"aws:CurrentTime",
     [](const AccessFacts& facts) {
       return Values{absl::FormatTime(absl::RFC3339_full, facts.now,
                                      absl::UTCTimeZone())};
     }},
    {"aws:EpochTime",
     [](const AccessFacts& facts) {
       return Values{absl::StrCat(absl::ToUnixSeconds(facts.now))};
     }},
    {"aws:username",
     [](const AccessFacts& facts) { return OneOrNone(facts.user); }},
    {"aws:PrincipalArn",
     [](const AccessFacts& facts) {
       if (facts.user.empty()) return Values();
       return Values{
           (facts.is_role ? RoleArn : UserArn)(facts.account, facts.user)};
     }},
    {"aws:PrincipalAccount", AccountOf},
    {"aws:ResourceAccount", AccountOf},
    {"aws:userid",
     [](const AccessFacts& facts) {
       if (facts.session_name.empty()) return OneOrNone(facts.user);
       return Values{absl::StrCat(facts.user, ":", facts.session_name)};
     }},
    {"aws:TokenIssueTime",
     [](const AccessFacts& facts) {
       if (!facts.session_issued.has_value()) return Values();
       return Values{absl::FormatTime(absl::RFC3339_full, *facts.session_issued,
                                      absl::UTCTimeZone())};
     }},
    {"aws:RequestedRegion",
     [](const AccessFacts& facts) { return Values{facts.account.region}; }},
    {"aws:TagKeys", TagKeysOf},
    {"trireme:ResourceName",
     [](const AccessFacts& facts) { return OneOrNone(facts.resource_name); }},
    {"cloudwatch:namespace",
     [](const AccessFacts& facts) {
       return facts.request == nullptr
                  ? Values()
                  : OneOrNone(facts.request->metric_namespace);
     }},
    // These describe parts of AWS that no call to Trireme comes through.
    {"aws:ViaAWSService", AlwaysFalse},
    {"aws:PrincipalIsAWSService", AlwaysFalse},
    {"aws:CalledVia", AlwaysAbsent},
    {"aws:MultiFactorAuthAge", AlwaysAbsent},
    {"aws:MultiFactorAuthPresent", AlwaysAbsent},
    {"aws:PrincipalOrgID", AlwaysAbsent},
    {"aws:PrincipalOrgPaths", AlwaysAbsent},
    {"aws:PrincipalServiceName", AlwaysAbsent},
    {"aws:ResourceOrgID", AlwaysAbsent},
    {"aws:SourceAccount", AlwaysAbsent},
    {"aws:SourceArn", AlwaysAbsent},
    {"aws:SourceVpc", AlwaysAbsent},
    {"aws:SourceVpce", AlwaysAbsent},
    {"aws:VpcSourceIp", AlwaysAbsent},
};

}  // namespace

std::optional<std::vector<std::string>> FindFact(const AccessFacts& facts,
                                                 absl::string_view key) {
  if (absl::StartsWithIgnoreCase(key, kResourceTag)) {
    return TagOf(facts.resource_tags, key.substr(kResourceTag.size()));
  }
  if (absl::StartsWithIgnoreCase(key, kRequestTag)) {
    return TagOf(facts.request == nullptr ? nullptr : &facts.request->tags,
                 key.substr(kRequestTag.size()));
  }
  // Users have no tags.
  if (absl::StartsWithIgnoreCase(key, kPrincipalTag)) return Values();
  for (const Fact& fact : kFacts) {
    if (absl::EqualsIgnoreCase(fact.key, key)) return fact.find(facts);
  }
  return std::nullopt;
}

std::vector<absl::string_view> ConditionKeys() {
  std::vector<absl::string_view> keys = {kResourceTag, kRequestTag,
                                         kPrincipalTag};
  for (const Fact& fact : kFacts) keys.push_back(fact.key);
  return keys;
}

std::string UserArn(const Account& account, absl::string_view user) {
  return absl::StrCat("arn:aws:iam::", account.id, ":user/", user);
}

std::string RoleArn(const Account& account, absl::string_view role) {
  return absl::StrCat("arn:aws:iam::", account.id, ":role/", role);
}

std::string AssumedRoleArn(const Account& account, absl::string_view role,
                           absl::string_view session_name) {
  return absl::StrCat("arn:aws:sts::", account.id, ":assumed-role/", role, "/",
                      session_name);
}

}  // namespace trireme
