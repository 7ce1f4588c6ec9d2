#include "server/aws/sts/identity_token.h"

#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "server/aws/sts/json_claims.h"

namespace trireme {
namespace {

constexpr size_t kSubjectBytesMax = 255;

// Null unless the part is a JSON object in base64url.
nlohmann::json ObjectOfPart(absl::string_view part) {
  std::string json;
  if (!absl::WebSafeBase64Unescape(part, &json)) return {};
  return ParseJsonObject(json);
}

std::optional<absl::Time> TimeClaim(const nlohmann::json& claims,
                                    const char* name) {
  const auto claim = claims.find(name);
  if (claim == claims.end() || !claim->is_number()) return std::nullopt;
  return absl::UnixEpoch() + absl::Seconds(claim->get<double>());
}

std::vector<std::string> AudiencesOf(const nlohmann::json& claims) {
  std::vector<std::string> audiences;
  const auto claim = claims.find("aud");
  if (claim == claims.end() || claim->is_object()) return audiences;
  // A single string iterates like a list of one.
  for (const nlohmann::json& audience : *claim) {
    if (audience.is_string()) audiences.push_back(audience.get<std::string>());
  }
  return audiences;
}

}  // namespace

absl::StatusOr<IdentityToken> IdentityToken::Parse(absl::string_view text) {
  if (text.size() > kBytesMax)
    return absl::InvalidArgumentError(absl::StrCat(
        "it has ", text.size(), " bytes; the limit is ", kBytesMax));
  // SDKs send the token's file as it is, with its last line end.
  text = absl::StripAsciiWhitespace(text);
  const std::vector<absl::string_view> parts = absl::StrSplit(text, '.');
  IdentityToken token;
  nlohmann::json header;
  nlohmann::json claims;
  if (parts.size() == 3 &&
      absl::WebSafeBase64Unescape(parts[2], &token.signature)) {
    header = ObjectOfPart(parts[0]);
    claims = ObjectOfPart(parts[1]);
  }
  if (header.is_null() || claims.is_null())
    return absl::InvalidArgumentError(
        "it is not a JSON Web Token with the algorithm RS256 or ES256");
  token.signed_text = std::string(text.substr(0, text.rfind('.')));
  token.algorithm = StringClaim(header, "alg");
  if (token.algorithm != "RS256" && token.algorithm != "ES256")
    return absl::InvalidArgumentError(
        absl::StrCat("its algorithm is '", token.algorithm.substr(0, 16),
                     "'; it must be RS256 or ES256"));
  if (header.contains("crit"))
    return absl::InvalidArgumentError(
        "it requires extensions (crit), which are not supported");
  token.key_id = StringClaim(header, "kid");
  token.issuer = StringClaim(claims, "iss");
  token.subject = StringClaim(claims, "sub");
  token.audiences = AudiencesOf(claims);
  const std::optional<absl::Time> expires = TimeClaim(claims, "exp");
  if (token.issuer.empty() || token.subject.empty() ||
      token.audiences.empty() || !expires.has_value())
    return absl::InvalidArgumentError(
        "it must have the claims iss, sub, aud and exp");
  if (token.subject.size() > kSubjectBytesMax)
    return absl::InvalidArgumentError(
        absl::StrCat("its subject has ", token.subject.size(),
                     " bytes; the limit is ", kSubjectBytesMax));
  token.expires = *expires;
  if (claims.contains("nbf"))
    token.not_before =
        TimeClaim(claims, "nbf").value_or(absl::InfiniteFuture());
  return token;
}

}  // namespace trireme
