// Policies and tokens that come from anywhere. A policy is refused with a
// message or taken; what was taken says the same of a call each time, and one
// that denies everything as well never allows. An input that begins with '{' is
// a policy, with 't' a token; any other is choices that make a policy.
#include <cstdint>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "proto/common/check.h"
#include "server/access/key_token.h"
#include "server/access/policy.h"
#include "server/access/policy_warnings.h"
#include "tests/fuzz/fuzz_targets.h"
#include "tests/fuzz/input.h"

namespace trireme::policy_fuzz {
namespace {

constexpr char kArn[] = "arn:aws:kinesis:us-east-1:000000000000:stream/s";
constexpr char kDenyAll[] =
    R"({"Effect":"Deny","Action":"*","Resource":"*","Principal":"*"})";

AccessFacts Facts(const Tags& tags) {
  AccessFacts facts;
  facts.action = "kinesis:PutRecord";
  facts.resource = kArn;
  facts.user = "ann";
  facts.address = "10.1.2.3";
  facts.now = absl::FromUnixSeconds(1'800'000'000);
  facts.resource_tags = &tags;
  return facts;
}

void CheckPolicy(const std::string& text, Policy::Kind kind) {
  const absl::StatusOr<Policy> policy = Policy::Parse(text, kind);
  if (!policy.ok()) {
    CHECK(absl::IsInvalidArgument(policy.status()));
    CHECK(!policy.status().message().empty());
    return;
  }
  const Tags tags = {{"team", "blue"}};
  const AccessFacts facts = Facts(tags);
  CHECK(policy->Decide(facts).effect == policy->Decide(facts).effect);
  for (const std::string& warning : PolicyWarnings(text, kind, Account()))
    CHECK(absl::StartsWith(warning, "Statement["));
}

std::string Value(Input& input) {
  static constexpr const char* kValues[] = {
      R"("*")",
      R"("kinesis:Put*")",
      R"("10.0.0.0/8")",
      R"("true")",
      R"("${*}??")",
      R"("2027-01-01")",
      R"("blue")",
      "7",
      R"("${aws:username}")",
      "[]",
      "null",
      R"(["a*","arn:aws:kinesis:*:*:stream/?"])"};
  return kValues[input.Below(12)];
}

std::string Condition(Input& input) {
  static constexpr const char* kOperators[] = {
      "StringLike",    "ForAllValues:StringEquals",
      "IpAddress",     "Null",
      "BoolIfExists",  "DateLessThan",
      "NumericEquals", "ArnNotLike"};
  static constexpr const char* kKeys[] = {"aws:SourceIp", "aws:username",
                                          "aws:ResourceTag/team",
                                          "aws:EpochTime", "none"};
  return absl::StrCat(R"({")", kOperators[input.Below(8)], R"(":{")",
                      kKeys[input.Below(5)], R"(":)", Value(input), "}}");
}

std::string Statement(Input& input, Policy::Kind kind) {
  std::string text = absl::StrCat(
      R"({"Effect":)", input.Below(2) == 0 ? R"("Allow")" : R"("Deny")",
      input.Mostly(4) ? R"(,"Action":)" : R"(,"NotAction":)", Value(input),
      R"(,"Resource":)", Value(input));
  if (kind == Policy::Kind::kOfResource) {
    absl::StrAppend(&text, R"(,"Principal":)",
                    input.Mostly(4) ? R"("*")" : Value(input));
  }
  if (input.Below(2) == 1) {
    absl::StrAppend(&text, R"(,"Condition":)", Condition(input));
  }
  return text + "}";
}

void CheckMade(Input& input) {
  const Policy::Kind kind =
      input.Below(2) == 0 ? Policy::Kind::kOfUser : Policy::Kind::kOfResource;
  const std::string statements =
      absl::StrCat(Statement(input, kind), ",", Statement(input, kind));
  CheckPolicy(absl::StrCat(R"({"Statement":[)", statements, "]}"), kind);
  const absl::StatusOr<Policy> denying = Policy::Parse(
      absl::StrCat(R"({"Statement":[)", statements, ",", kDenyAll, "]}"),
      Policy::Kind::kOfResource);
  if (denying.ok()) {
    CHECK(denying->Decide(Facts({})).effect == PolicyEffect::kDeny);
  }
}

void CheckToken(const std::string& text) {
  const std::optional<KeyToken> token = KeyToken::Parse(text);
  if (!token.has_value()) return;
  const absl::Time now = absl::FromUnixSeconds(1'800'000'000);
  CHECK(!token->HoldsAt(now) ||
        token->until <= now + kTokenSkew + kTokenLifeMax);
  CHECK(!token->IsSignedWith("a secret that no input knows"));
}

void Run(Input input) {
  Input choices = input;
  const std::string text = input.Rest();
  if (!text.empty() && text[0] == '{') {
    CheckPolicy(text, Policy::Kind::kOfUser);
    CheckPolicy(text, Policy::Kind::kOfResource);
  } else if (!text.empty() && text[0] == 't') {
    CheckToken(text);
  } else {
    CheckMade(choices);
  }
}

void Fuzz(const uint8_t* data, size_t size) { Run(Input(data, size)); }

const FuzzTarget kTarget("policy_fuzz", Fuzz);

}  // namespace
}  // namespace trireme::policy_fuzz
