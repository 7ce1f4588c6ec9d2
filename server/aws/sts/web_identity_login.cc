#include "server/aws/sts/web_identity_login.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "server/access/access.h"
#include "server/access/access_facts.h"

namespace trireme {
namespace {

constexpr size_t kLoginNameBytesMax = 64;
// How far the issuer's clock may be ahead of ours.
constexpr absl::Duration kIssuerSkew = absl::Minutes(1);

bool IsLoginName(absl::string_view name) {
  return !name.empty() && name.size() <= kLoginNameBytesMax &&
         absl::c_all_of(name, [](char c) {
           return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
                  absl::StrContains("_+=,.@-", c);
         });
}

AwsError InvalidField(absl::string_view name, const std::string& value,
                      absl::string_view rule) {
  return {400, "ValidationError",
          absl::StrCat(name, " is '", value.substr(0, 200), "'; it must be ",
                       rule)};
}

AwsError InvalidToken(absl::string_view why) {
  return {400, "InvalidIdentityToken",
          absl::StrCat("the web identity token is invalid: ", why)};
}

}  // namespace

AwsOr<LoginRequest> ParseLogin(FormFields form, const Account& account) {
  for (const auto& [name, value] : form) {
    // Ignoring them would grant more than the caller asked for.
    if (!absl::StartsWith(name, "Policy") || value.empty()) continue;
    return AwsError{400, "ValidationError",
                    "Trireme does not support session policies (Policy and "
                    "PolicyArns); use a role with a narrower policy"};
  }
  const std::string& arn = form["RoleArn"];
  const std::string prefix = RoleArn(account, "");
  // An ARN may have a path before the name.
  LoginRequest request{arn.substr(arn.rfind('/') + 1), form["RoleSessionName"],
                       std::move(form["WebIdentityToken"])};
  if (!absl::StartsWith(arn, prefix) || !IsLoginName(request.role))
    return InvalidField("RoleArn", arn, absl::StrCat(prefix, "NAME"));
  if (request.session_name.size() < 2 || !IsLoginName(request.session_name))
    return InvalidField("RoleSessionName", request.session_name,
                        "2 to 64 letters, digits and _+=,.@-");
  if (!form.contains("DurationSeconds")) return request;
  uint32_t seconds = 0;
  if (!absl::SimpleAtoi(form["DurationSeconds"], &seconds) ||
      seconds < kSessionSecondsMin || seconds > kSessionSecondsMax)
    return InvalidField(
        "DurationSeconds", form["DurationSeconds"],
        absl::StrCat(kSessionSecondsMin, " to ", kSessionSecondsMax));
  request.seconds = seconds;
  return request;
}

AwsOr<IdentityToken> VerifyToken(const std::string& text, TokenIssuers& issuers,
                                 absl::Time now) {
  absl::StatusOr<IdentityToken> token = IdentityToken::Parse(text);
  if (!token.ok()) return InvalidToken(token.status().message());
  const absl::Status verified = issuers.Verify(*token, now);
  if (absl::IsUnavailable(verified))
    return AwsError{400, "IDPCommunicationError",
                    std::string(verified.message())};
  if (!verified.ok()) return InvalidToken(verified.message());
  if (now >= token->expires) {
    return AwsError{
        400, "ExpiredTokenException",
        absl::StrCat("the web identity token expired at ",
                     absl::FormatTime(token->expires, absl::UTCTimeZone()),
                     "; get a new one from its issuer")};
  }
  if (now + kIssuerSkew < token->not_before)
    return InvalidToken(
        absl::StrCat("it is not valid before ",
                     absl::FormatTime(token->not_before, absl::UTCTimeZone())));
  return *std::move(token);
}

AwsOr<RoleSession> AssumeRole(const LoginRequest& request,
                              const IdentityToken& token,
                              const AccessDirectory& known, absl::Time now) {
  const AwsError denied{
      403, "AccessDenied",
      absl::StrCat("Not authorized to perform sts:AssumeRoleWithWebIdentity: "
                   "there is no role ",
                   request.role, " that trusts the subject '", token.subject,
                   "' of ", token.issuer, ".")};
  const auto role = known.FindUser(request.role);
  if (role == nullptr) return denied;
  bool trusts_subject = false;
  for (const TrustRule& rule : role->trust_rules) {
    const WebIdentity identity{token.issuer, rule.audience, token.subject};
    if (!rule.Matches(identity)) continue;
    trusts_subject = true;
    if (!absl::c_linear_search(token.audiences, rule.audience)) continue;
    if (role->is_locked()) return ToAwsError(LockedSecret(role->stored));
    const uint32_t seconds = request.seconds.value_or(
        std::min(kSessionSecondsDefault, role->session_seconds_max));
    if (seconds > role->session_seconds_max) {
      return InvalidField("DurationSeconds", absl::StrCat(seconds),
                          absl::StrCat("at most ", role->session_seconds_max,
                                       ", the MaxSessionDuration of the role"));
    }
    return StartSession(*role, request.session_name, identity, now,
                        absl::Seconds(seconds));
  }
  if (!trusts_subject) return denied;
  return InvalidToken(absl::StrCat("the role does not accept its audience '",
                                   absl::StrJoin(token.audiences, "', '"),
                                   "'"));
}

}  // namespace trireme
