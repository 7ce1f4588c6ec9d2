#include "server/access/policy.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "server/access/policy_warnings.h"
#include "server/access/resource_finder.h"

namespace trireme {
namespace {

using testing::HasSubstr;

constexpr char kOrders[] =
    "arn:aws:kinesis:us-east-1:000000000000:stream/orders";

AccessFacts Facts(absl::string_view action,
                  absl::string_view resource = kOrders) {
  AccessFacts facts;
  facts.action = action;
  facts.resource = resource;
  facts.user = "ann";
  facts.address = "10.1.2.3";
  facts.now = absl::FromUnixSeconds(1'800'000'000);  // 2027-01-15.
  return facts;
}

PolicyEffect Decide(const std::string& json, const AccessFacts& facts,
                    Policy::Kind kind = Policy::Kind::kOfUser) {
  const absl::StatusOr<Policy> policy = Policy::Parse(json, kind);
  EXPECT_TRUE(policy.ok()) << policy.status();
  return policy.ok() ? policy->Decide(facts).effect : PolicyEffect::kNone;
}

// One statement that allows everything under a condition.
std::string When(const std::string& condition,
                 const std::string& effect = "Allow") {
  return absl::StrCat(R"({"Statement":{"Effect":")", effect,
                      R"(","Action":"*","Resource":"*","Condition":)",
                      condition, "}}");
}

std::string PolicyErrorOf(const std::string& json,
                          Policy::Kind kind = Policy::Kind::kOfUser) {
  return std::string(Policy::Parse(json, kind).status().message());
}

TEST(PolicyTest, AllowsWhatItsActionsAndResourcesCover) {
  const std::string policy = R"({"Version": "2012-10-17", "Statement": [{
      "Effect": "Allow", "Action": ["kinesis:Put*", "kinesis:getrecords"],
      "Resource": "arn:aws:kinesis:*:*:stream/ord?rs"}]})";
  EXPECT_EQ(Decide(policy, Facts("kinesis:PutRecord")), PolicyEffect::kAllow);
  EXPECT_EQ(Decide(policy, Facts("kinesis:GetRecords")), PolicyEffect::kAllow);
  EXPECT_EQ(Decide(policy, Facts("kinesis:DeleteStream")), PolicyEffect::kNone);
  EXPECT_EQ(
      Decide(policy, Facts("kinesis:PutRecord", absl::StrCat(kOrders, "-2"))),
      PolicyEffect::kNone);
}

TEST(PolicyTest, ADenyCountsWhereverItStands) {
  const std::string policy = R"({"Statement": [
      {"Effect": "Deny", "NotAction": "kinesis:Get*", "Resource": "*"},
      {"Effect": "Allow", "Action": "*", "Resource": "*"}]})";
  EXPECT_EQ(Decide(policy, Facts("kinesis:GetRecords")), PolicyEffect::kAllow);
  EXPECT_EQ(Decide(policy, Facts("kinesis:PutRecord")), PolicyEffect::kDeny);
}

TEST(PolicyTest, VariablesAreFilledInAndTakenAsTheyStand) {
  const std::string policy = R"({"Statement": {"Effect": "Allow",
      "Action": "*", "Resource": "*:stream/${aws:username}-*"}})";
  AccessFacts facts = Facts("kinesis:PutRecord", "a:stream/ann-x");
  EXPECT_EQ(Decide(policy, facts), PolicyEffect::kAllow);
  facts.user = "*";
  EXPECT_EQ(Decide(policy, facts), PolicyEffect::kNone);
  EXPECT_THAT(PolicyErrorOf(R"({"Statement": {"Effect": "Allow", "Action": "*",
                         "Resource": "${aws:nobody}"}})"),
              HasSubstr("the unknown variable ${aws:nobody}"));
}

struct ConditionCase {
  const char* condition;
  bool holds;
};

class PolicyConditionTest : public testing::TestWithParam<ConditionCase> {};

TEST_P(PolicyConditionTest, IsDecidedAsIamDoes) {
  const Tags resource_tags = {{"team", "blue"}};
  const RequestValues request{{{"team", "red"}, {"env", "prod"}}};
  AccessFacts facts = Facts("kinesis:PutRecord");
  facts.resource_tags = &resource_tags;
  facts.request = &request;
  facts.secure = true;
  EXPECT_EQ(Decide(When(GetParam().condition), facts),
            GetParam().holds ? PolicyEffect::kAllow : PolicyEffect::kNone)
      << GetParam().condition;
}

INSTANTIATE_TEST_SUITE_P(
    All, PolicyConditionTest,
    testing::Values(
        ConditionCase{R"({"IpAddress": {"aws:SourceIp": "10.0.0.0/8"}})", true},
        ConditionCase{R"({"IpAddress": {"aws:sourceip": "10.1.2.0/31"}})",
                      false},
        ConditionCase{R"({"IpAddress": {"aws:SourceIp": "::/0"}})", true},
        ConditionCase{R"({"NotIpAddress": {"aws:SourceIp":
                          ["10.1.2.3", "1.1.1.1"]}})",
                      false},
        ConditionCase{R"({"Bool": {"aws:SecureTransport": true}})", true},
        ConditionCase{R"({"Bool": {"aws:SecureTransport": "false"}})", false},
        ConditionCase{R"({"DateLessThan": {"aws:CurrentTime":
                          "2027-01-16T00:00:00Z"}})",
                      true},
        ConditionCase{R"({"DateGreaterThan": {"aws:CurrentTime":
                          "2027-01-16"}})",
                      false},
        ConditionCase{R"({"NumericLessThanEquals": {"aws:EpochTime":
                          1800000000}})",
                      true},
        ConditionCase{R"({"StringEquals": {"aws:ResourceTag/team": "blue"}})",
                      true},
        ConditionCase{R"({"StringEquals": {"aws:ResourceTag/team": "blu*"}})",
                      false},
        ConditionCase{R"({"StringLike": {"aws:ResourceTag/team": "blu*"}})",
                      true},
        ConditionCase{R"({"StringEquals": {"aws:ResourceTag/none": "x"}})",
                      false},
        ConditionCase{R"({"StringNotEquals": {"aws:ResourceTag/none": "x"}})",
                      true},
        ConditionCase{
            R"({"StringEqualsIfExists": {"aws:ResourceTag/none": "x"}})", true},
        ConditionCase{R"({"Null": {"aws:ResourceTag/none": "true"}})", true},
        ConditionCase{R"({"Null": {"aws:ResourceTag/team": "true"}})", false},
        ConditionCase{R"({"StringEquals": {"aws:ResourceTag/TEAM": "blue"}})",
                      true},
        ConditionCase{R"({"StringEquals": {"aws:ResourceTag/team": "BLUE"}})",
                      false},
        ConditionCase{R"({"StringEqualsIfExists": {"any:Key": "x"}})", true},
        ConditionCase{R"({"Null": {"any:Key": "true"}})", true},
        ConditionCase{R"({"StringEquals": {"aws:SourceVpc": "v"}})", false},
        ConditionCase{R"({"StringNotEquals": {"aws:SourceVpc": "v"}})", true},
        ConditionCase{R"({"StringEquals": {"aws:ResourceTag/team":
                          "${aws:PrincipalTag/team, 'blue'}"}})",
                      true},
        ConditionCase{R"({"StringEquals": {"aws:ResourceTag/team":
                          "${aws:username, 'blue'}"}})",
                      false},
        ConditionCase{R"({"ForAllValues:StringEquals": {"aws:TagKeys":
                          ["team", "env", "cost"]}})",
                      true},
        ConditionCase{R"({"ForAllValues:StringEquals": {"aws:TagKeys":
                          ["team"]}})",
                      false},
        ConditionCase{R"({"ForAnyValue:StringEquals": {"aws:TagKeys":
                          "env"}})",
                      true},
        ConditionCase{R"({"StringEquals": {"aws:username": "ann"},
                          "Bool": {"aws:SecureTransport": "false"}})",
                      false},
        ConditionCase{R"({"ArnLike": {"aws:PrincipalArn":
                          "arn:aws:iam::*:user/a*"}})",
                      true}));

TEST(PolicyTest, WhatNobodyKnowsAllowsNothingAndDeniesAll) {
  const AccessFacts facts = Facts("kinesis:PutRecord");
  for (const char* const unknown :
       {R"({"Bool": {"aws:SecureTransprot": "false"}})",
        R"({"StringEqualsIfExists": {"dynamodb:Select": "COUNT"}})"}) {
    EXPECT_EQ(Decide(When(unknown), facts), PolicyEffect::kNone);
    EXPECT_EQ(Decide(When(unknown, "Deny"), facts), PolicyEffect::kDeny);
  }
}

TEST(PolicyTest, ASecondTagKeyDoesNotEvadeADeny) {
  const RequestValues request{.removed_tag_keys = {"Other", "Env"}};
  AccessFacts facts = Facts("kinesis:UntagResource");
  facts.request = &request;
  const std::string guard = R"({"StringEquals": {"aws:TagKeys": "Env"}})";
  EXPECT_EQ(Decide(When(guard, "Deny"), facts), PolicyEffect::kDeny);
  EXPECT_EQ(Decide(When(guard), facts), PolicyEffect::kNone);
}

TEST(PolicyTest, NotPrincipalExemptsOnlyTheUsersThatItLists) {
  const std::string policy = R"({"Statement": {"Effect": "Deny", "Action": "*",
      "NotPrincipal": {"AWS": ["arn:aws:iam::000000000000:user/bob",
                               "arn:aws:iam::000000000000:root"]}}})";
  AccessFacts facts = Facts("kinesis:GetRecords");
  EXPECT_EQ(Decide(policy, facts, Policy::Kind::kOfResource),
            PolicyEffect::kDeny);
  facts.user = "bob";
  EXPECT_EQ(Decide(policy, facts, Policy::Kind::kOfResource),
            PolicyEffect::kNone);
}

TEST(PolicyTest, AFormerNameCountsButADenyOfAllTriremeActionsSparesGlue) {
  AccessFacts facts = Facts("glue:DeleteSchema");
  facts.former_action = "trireme:DeleteSchema";
  const auto decide = [&](const char* effect, const char* action) {
    return Decide(absl::StrCat(R"({"Statement": {"Resource": "*", "Effect": ")",
                               effect, R"(", "Action": ")", action, R"("}})"),
                  facts);
  };
  EXPECT_EQ(decide("Allow", "trireme:*"), PolicyEffect::kAllow);
  EXPECT_EQ(decide("Deny", "trireme:DeleteSchema"), PolicyEffect::kDeny);
  EXPECT_EQ(decide("Deny", "trireme:*"), PolicyEffect::kNone);
}

TEST(PolicyTest, WarningsLeaveOtherServicesAndWildcardsAlone) {
  const auto warnings = [](const char* action, const char* resource) {
    return PolicyWarnings(
        absl::StrCat(R"({"Statement": {"Effect": "Deny", "Action": ")", action,
                     R"(", "Resource": ")", resource, R"("}})"),
        Policy::Kind::kOfUser, Account());
  };
  using testing::ElementsAre;
  EXPECT_THAT(warnings("iam:PassRole", "arn:aws:iam::1:role/x"), ElementsAre());
  EXPECT_THAT(warnings("kinesis:put*", "arn:aws:kinesis:*:*:*"), ElementsAre());
  EXPECT_THAT(warnings("kinesis:AssociateStreamsWithChannel", kOrders),
              ElementsAre());
  EXPECT_THAT(warnings("kinesys:PutRecord", "*"),
              ElementsAre(HasSubstr(R"(mean "kinesis:PutRecord"?)")));
  EXPECT_THAT(
      warnings("*", "arn:aws:kinesis:eu-west-1:*:stream/a"),
      ElementsAre(HasSubstr(R"("eu-west-1"; did you mean "us-east-1"?)")));
  for (const char* name : {"orders ", "a,b", "{aws:username}"}) {
    const std::string arn = absl::StrCat("arn:aws:kinesis:*:*:stream/", name);
    EXPECT_THAT(
        warnings("*", arn.c_str()),
        ElementsAre(HasSubstr("a character that is not allowed in names")));
  }
  for (const char* arn :
       {"arn:aws:kinesis:*:*:stream/a/*", "arn:aws:dynamodb:*:*:table/a"}) {
    EXPECT_THAT(warnings("kinesis:PutRecord", arn),
                ElementsAre(HasSubstr("does not act on")));
  }
  EXPECT_THAT(
      warnings("kinesis:SubscribeToShard", "arn:aws:kinesis:*:*:stream/a/*"),
      ElementsAre());
}

TEST(PolicyTest, AStreamsPermissionsDoNotReachTheGroupsOfOthers) {
  const std::string group = ConsumerGroupArn(kOrders, "billing");
  const std::vector<std::string> stream = {kOrders};
  AccessFacts facts = Facts("trireme:Checkpoint", group);
  facts.resource_aliases = stream;
  facts.is_others_group = true;
  const auto decide = [&](absl::string_view effect, absl::string_view field,
                          absl::string_view path, Policy::Kind kind) {
    return Decide(
        absl::StrCat(
            R"({"Statement": {"Action": "*", "Effect": ")", effect, R"(", )",
            kind == Policy::Kind::kOfUser ? "" : R"("Principal": "*", )", "\"",
            field, R"(": ")", path == "*" ? "" : "arn:aws:kinesis:*:*:", path,
            R"("}})"),
        facts, kind);
  };
  using enum PolicyEffect;
  for (const auto kind : {Policy::Kind::kOfUser, Policy::Kind::kOfResource}) {
    for (const char* path : {"stream/orders", "stream/orders/*", "stream/*"})
      EXPECT_EQ(decide("Allow", "Resource", path, kind), kNone) << path;
    for (const char* path : {"group/orders/billing", "group/*"})
      EXPECT_EQ(decide("Allow", "Resource", path, kind), kAllow) << path;
    EXPECT_EQ(decide("Allow", "Resource", "*", kind),
              kind == Policy::Kind::kOfUser ? kAllow : kNone);
    EXPECT_EQ(decide("Allow", "NotResource", "stream/orders", kind), kNone);
    EXPECT_EQ(decide("Deny", "Resource", "stream/orders", kind), kDeny);
    EXPECT_EQ(decide("Deny", "NotResource", "stream/orders", kind), kNone);
  }
}

TEST(PolicyTest, WarningsKnowTheArnsOfConsumerGroups) {
  const auto warnings = [](absl::string_view path) {
    const AccessedResource orders{kOrders};
    return PolicyWarnings(
        absl::StrCat(R"({"Statement": {"Effect": "Deny", "Action": "*", )",
                     R"("Principal": "*", "Resource": "arn:aws:kinesis:*:*:)",
                     path, R"("}})"),
        Policy::Kind::kOfResource, Account(), {&orders});
  };
  for (const char* path : {"group/orders/a", "group/orders/a*", "group/*"})
    EXPECT_THAT(warnings(path), testing::IsEmpty()) << path;
  for (const char* path : {"group/orders", "stream/orders/group/a"}) {
    EXPECT_THAT(warnings(path),
                testing::ElementsAre(HasSubstr("group/STREAM/GROUP")));
  }
  EXPECT_THAT(warnings("group/clicks/a"),
              testing::ElementsAre(HasSubstr("never applies")));
}

TEST(PolicyTest, AnAllowOfABucketWithoutItsObjectsGivesAWarning) {
  const auto warnings = [](const char* effect, const char* resource) {
    return PolicyWarnings(
        absl::StrCat(R"({"Statement": {"Action": "s3:*", "Effect": ")", effect,
                     R"(", "Resource": "arn:aws:s3:::)", resource, R"("}})"),
        Policy::Kind::kOfUser, Account());
  };
  EXPECT_THAT(warnings("Allow", "lake"),
              testing::ElementsAre(HasSubstr(R"("arn:aws:s3:::lake/*"?)")));
  EXPECT_THAT(warnings("Allow", "lake/red/*"), testing::IsEmpty());
  EXPECT_THAT(warnings("Deny", "lake"), testing::IsEmpty());
}

TEST(PolicyTest, AnUnknownVersionGivesAWarning) {
  const auto warnings = [](absl::string_view version) {
    return PolicyWarnings(
        absl::StrCat(R"({"Statement": [], "Version": )", version, "}"),
        Policy::Kind::kOfUser, Account());
  };
  EXPECT_THAT(warnings(R"("2012-10-17")"), testing::IsEmpty());
  for (const char* version : {R"("2012-10-71")", "2012"}) {
    EXPECT_THAT(warnings(version),
                testing::ElementsAre(HasSubstr(R"(mean "2012-10-17"?)")));
  }
}

TEST(PolicyTest, WarningsFindPrincipalsAndConditionsThatNeverMatch) {
  const auto warnings = [](absl::string_view more) {
    const AccessedResource orders{kOrders};
    return PolicyWarnings(
        absl::StrCat(R"({"Statement": {"Effect": "Deny", "Action": "*", )",
                     more, "}}"),
        Policy::Kind::kOfResource, Account(), {&orders});
  };
  const std::pair<const char*, const char*> mistakes[] = {
      {R"("Principal": {"aws": "*"})", R"(did you mean "AWS"?)"},
      {R"("Principal": {"AWS": "arn:aws:iam::000000000000:users/a"})",
       R"(did you mean "arn:aws:iam::000000000000:user/a"?)"},
      {R"("NotPrincipal": {"AWS": "arn:aws:iam::123456789012:role/a"})",
       R"(did you mean "arn:aws:iam::000000000000:role/a"?)"},
      {R"("Principal": {"AWS": "arn:aws:iam::000000000000:user/a-*"})",
       "cannot have wildcards"},
      {R"("Principal": "*", "Resource": "arn:aws:kinesis:*:*:stream/order")",
       kOrders},
      {R"("Principal": "*",
          "Condition": {"StringEquals": {"aws:username": "a*"}})",
       R"(did you mean "StringLike"?)"},
      {R"("Principal": "*",
          "Condition": {"StringNotLike": {"aws:SourceIp": "10.0.0.0/8"}})",
       R"(did you mean "NotIpAddress"?)"}};
  for (const auto& [text, warning] : mistakes)
    EXPECT_THAT(warnings(text), testing::ElementsAre(HasSubstr(warning)));
  EXPECT_THAT(warnings(R"("Resource": "*", "NotPrincipal": {"AWS": [
      "000000000000", "arn:aws:iam::000000000000:root",
      "arn:aws:sts::000000000000:assumed-role/a/pod"]})"),
              testing::IsEmpty());
}

TEST(PolicyTest, AResourceNamesWhoMay) {
  const auto decide = [](const std::string& effect,
                         const std::string& principal) {
    return Decide(
        absl::StrCat(R"({"Statement": {"Effect": ")", effect,
                     R"(", "Action": "*", "Principal": )", principal, "}}"),
        Facts("kinesis:GetRecords"), Policy::Kind::kOfResource);
  };
  EXPECT_EQ(decide("Allow", R"("*")"), PolicyEffect::kAllow);
  EXPECT_EQ(decide("Allow", R"({"AWS": "*"})"), PolicyEffect::kAllow);
  const std::string ann = R"({"AWS": "arn:aws:iam::000000000000:user/ann"})";
  EXPECT_EQ(decide("Allow", ann), PolicyEffect::kAllow);
  EXPECT_EQ(decide("Allow", R"({"Service": "firehose.amazonaws.com"})"),
            PolicyEffect::kNone);
  // An account's users need policies of their own.
  EXPECT_EQ(decide("Allow", R"({"AWS": "000000000000"})"), PolicyEffect::kNone);
  EXPECT_EQ(decide("Deny", R"({"AWS": "000000000000"})"), PolicyEffect::kDeny);
}

TEST(PolicyTest, ErrorsNameWhatCannotBeRead) {
  EXPECT_THAT(PolicyErrorOf("[]"), HasSubstr("not a JSON object"));
  EXPECT_THAT(PolicyErrorOf("{}"), HasSubstr("has no Statement"));
  EXPECT_THAT(PolicyErrorOf(R"({"Statement": [{}, 1]})"),
              HasSubstr("Statement[0]: Effect is null"));
  EXPECT_THAT(PolicyErrorOf(R"({"Statement": {"Effect": "allow"}})"),
              HasSubstr(R"(Effect is "allow"; it must be "Allow" or "Deny")"));
  EXPECT_THAT(
      PolicyErrorOf(R"({"Statement": {"Effect": "Allow", "Effect": "Deny",
                         "Action": "*", "Resource": "*"}})"),
      HasSubstr(R"(duplicate field "Effect")"));
  EXPECT_THAT(
      PolicyErrorOf(R"({"Statement": {"Effect": "Deny", "Aktion": "*"}})"),
      HasSubstr(R"(unknown field "Aktion")"));
  EXPECT_THAT(PolicyErrorOf(When(R"({"StringEqual": {"aws:username": "a"}})")),
              HasSubstr("unknown condition operator 'StringEqual'"));
  EXPECT_THAT(
      PolicyErrorOf(When(R"({"IpAddress": {"aws:SourceIp": "10.0.0.0/33"}})")),
      HasSubstr("'10.0.0.0/33', which is not a valid value for IpAddress"));
  EXPECT_THAT(PolicyErrorOf(R"({"Statement": {"Effect": "Allow", "Action": "*",
                         "Resource": "*", "Principal": "*"}})"),
              HasSubstr("allowed only in resource policies"));
  EXPECT_THAT(
      PolicyErrorOf(R"({"Statement": {"Effect": "Allow", "Action": "*"}})",
                    Policy::Kind::kOfResource),
      HasSubstr("Principal or NotPrincipal is required"));
  EXPECT_THAT(PolicyErrorOf(std::string(10'000, '[')),
              HasSubstr("nested too deeply"));
}

TEST(PolicyTest, WhatIsNoJsonIsToldWithItsPlace) {
  EXPECT_EQ(PolicyErrorOf("{\n  \"Statement\": [\n    {\"Effect\" 1}]}"),
            "the policy is not valid JSON: syntax error at line 3, byte 15");
  EXPECT_EQ(PolicyErrorOf("{\"Statement\": []\n"),
            "the policy is not valid JSON: syntax error at line 2, byte 1");
  EXPECT_EQ(PolicyErrorOf(""),
            "the policy is not valid JSON: syntax error at line 1, byte 1");
  EXPECT_EQ(PolicyErrorOf(R"({"Statement": 1e999})"),
            "the policy contains a number that is out of range");
}

}  // namespace
}  // namespace trireme
