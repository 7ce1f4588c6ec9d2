#include "server/access/role_session.h"

#include <openssl/crypto.h>
#include <openssl/rand.h>

#include <array>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "proto/common/check.h"
#include "proto/common/crypto/sha256.h"
#include "server/access/access.h"
#include "storage/base/errors.h"
#include "trireme/internal/access_rows.pb.h"

namespace trireme {
namespace {

constexpr absl::string_view kSessionPrefix = "trireme-session.";
constexpr size_t kSessionTokenBytesMax = 2048;

AccessKey DeriveSessionKey(absl::string_view role_secret,
                           absl::string_view token) {
  constexpr size_t kIdDigits = 24;
  constexpr size_t kSecretCharacters = 40;
  const std::string id =
      ToHex(HmacSha256(role_secret, absl::StrCat("id:", token)));
  const std::string secret = absl::Base64Escape(
      AsBytes(HmacSha256(role_secret, absl::StrCat("secret:", token))));
  return {absl::StrCat("TS", absl::AsciiStrToUpper(id.substr(0, kIdDigits))),
          secret.substr(0, kSecretCharacters)};
}

RoleSession SessionOf(const v1::RoleSessionToken& claims,
                      absl::string_view token, const AccessUser& role) {
  const v1::TrustRuleRow& identity = claims.identity();
  const absl::Time expires = absl::FromUnixSeconds(claims.expires_s());
  return {
      .role = role.name,
      .name = claims.name(),
      .identity = {identity.issuer(), identity.audience(), identity.subject()},
      // Without the time, the earliest possible one keeps revocations working.
      .issued = claims.issued_ms() == 0
                    ? expires - absl::Seconds(kSessionSecondsMax)
                    : absl::FromUnixMillis(claims.issued_ms()),
      .expires = expires,
      .key = DeriveSessionKey(role.session_secret, token),
      .token = std::string(token),
      .role_secret = role.session_secret};
}

absl::Status InvalidSession(absl::string_view why) {
  return MakeError(
      ErrorReason::kUnauthenticated,
      absl::StrCat(
          "The security token included in the request is invalid: ", why, "."));
}

}  // namespace

bool IsSessionToken(absl::string_view token) {
  return absl::StartsWith(token, kSessionPrefix);
}

RoleSession StartSession(const AccessUser& role, absl::string_view name,
                         const WebIdentity& identity, absl::Time now,
                         absl::Duration duration) {
  v1::RoleSessionToken claims;
  claims.set_role(role.name);
  claims.set_name(std::string(name));
  claims.mutable_identity()->set_issuer(identity.issuer);
  claims.mutable_identity()->set_audience(identity.audience);
  claims.mutable_identity()->set_subject(identity.subject);
  claims.set_issued_ms(absl::ToUnixMillis(now));
  claims.set_expires_s(absl::ToUnixSeconds(now + duration));
  std::array<unsigned char, 12> nonce = {};
  CHECK(RAND_bytes(nonce.data(), nonce.size()) == 1,
        "no random numbers are available");
  claims.set_nonce(nonce.data(), nonce.size());
  return SessionOf(
      claims,
      absl::StrCat(kSessionPrefix,
                   absl::WebSafeBase64Escape(claims.SerializeAsString())),
      role);
}

absl::StatusOr<RoleSessionPtr> OpenSession(const AccessDirectory& known,
                                           absl::string_view key_id,
                                           absl::string_view token) {
  absl::string_view encoded = token;
  std::string bytes;
  v1::RoleSessionToken claims;
  if (token.size() > kSessionTokenBytesMax ||
      !absl::ConsumePrefix(&encoded, kSessionPrefix) ||
      !absl::WebSafeBase64Unescape(encoded, &bytes) ||
      !claims.ParseFromString(bytes))
    return InvalidSession("it is malformed");
  const std::shared_ptr<const AccessUser> role = known.FindUser(claims.role());
  if (role != nullptr && role->is_locked()) return LockedSecret(role->stored);
  if (role != nullptr && role->is_role()) {
    auto session =
        std::make_shared<const RoleSession>(SessionOf(claims, token, *role));
    if (key_id.size() == session->key.id.size() &&
        CRYPTO_memcmp(key_id.data(), session->key.id.data(), key_id.size()) ==
            0)
      return session;
  }
  return InvalidSession(
      "it does not belong to this access key, or its role has been deleted");
}

absl::StatusOr<std::shared_ptr<const AccessUser>> RoleOfSession(
    const AccessDirectory& known, const RoleSession& session, absl::Time now) {
  if (now >= session.expires) {
    return MakeError(
        ErrorReason::kExpiredToken,
        absl::StrCat("The security token included in the request expired at ",
                     absl::FormatTime(session.expires, absl::UTCTimeZone()),
                     "."));
  }
  std::shared_ptr<const AccessUser> role = known.FindUser(session.role);
  if (role != nullptr && role->is_locked()) return LockedSecret(role->stored);
  if (role == nullptr || role->session_secret != session.role_secret)
    return InvalidSession("its role has been deleted");
  if (!role->Trusts(session.identity))
    return InvalidSession(
        "its role no longer trusts its issuer, audience and subject");
  return role;
}

}  // namespace trireme
