#include "server/aws/sts/identity_token.h"

#include <jansson.h>

#include <cstdint>
#include <optional>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "server/aws/sts/json_claims.h"

namespace trireme {
namespace {

constexpr size_t kSubjectBytesMax = 255;

// cjose aborts the process on such a token.
bool HasMisplacedPadding(absl::string_view token) {
  return absl::c_any_of(absl::StrSplit(token, '.'), [](absl::string_view part) {
    return part.substr(0, part.find('=')).size() % 4 == 1;
  });
}

// Null unless the payload is a JSON object.
nlohmann::json ClaimsOf(const cjose_jws_t* jws) {
  uint8_t* payload = nullptr;
  size_t size = 0;
  if (!cjose_jws_get_plaintext(jws, &payload, &size, nullptr)) return {};
  return ParseJsonObject({reinterpret_cast<const char*>(payload), size});
}

std::string StringHeader(const json_t* header, const char* name) {
  const char* const value = json_string_value(json_object_get(header, name));
  return value == nullptr ? "" : value;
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
  IdentityToken token;
  if (!HasMisplacedPadding(text))
    token.jws = {cjose_jws_import(text.data(), text.size(), nullptr),
                 cjose_jws_release};
  const nlohmann::json claims = ClaimsOf(token.jws.get());
  if (claims.is_null())
    return absl::InvalidArgumentError(
        "it is not a JSON Web Token with the algorithm RS256 or ES256");
  const json_t* const header = cjose_jws_get_protected(token.jws.get());
  token.algorithm = StringHeader(header, "alg");
  if (token.algorithm != "RS256" && token.algorithm != "ES256")
    return absl::InvalidArgumentError(
        absl::StrCat("its algorithm is '", token.algorithm.substr(0, 16),
                     "'; it must be RS256 or ES256"));
  if (json_object_get(header, "crit") != nullptr)
    return absl::InvalidArgumentError(
        "it requires extensions (crit), which are not supported");
  token.key_id = StringHeader(header, "kid");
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
