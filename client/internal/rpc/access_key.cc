#include "client/access_key.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <array>
#include <cstdlib>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace trireme::client {
namespace {

// A clock that is so much behind the servers' does no harm.
constexpr absl::Duration kTokenLife = absl::Minutes(30);
constexpr absl::Duration kTokenUse = absl::Minutes(10);

std::string HexHmac(const std::string& key, const std::string& text) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> mac = {};
  unsigned size = 0;
  HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
       reinterpret_cast<const unsigned char*>(text.data()), text.size(),
       mac.data(), &size);
  return absl::BytesToHexString(
      {reinterpret_cast<const char*>(mac.data()), size});
}

}  // namespace

std::optional<AccessKey> AccessKeyOfEnvironment() {
  const char* const id = std::getenv("AWS_ACCESS_KEY_ID");
  const char* const secret = std::getenv("AWS_SECRET_ACCESS_KEY");
  if (id == nullptr || secret == nullptr || *id == '\0' || *secret == '\0') {
    return std::nullopt;
  }
  // A token from AWS itself means nothing to Trireme.
  const char* const token = std::getenv("AWS_SESSION_TOKEN");
  const bool is_ours =
      token != nullptr && absl::StartsWith(token, "trireme-session.");
  return AccessKey{id, secret, is_ours ? token : ""};
}

std::string MakeKeyToken(const AccessKey& key, absl::Time now,
                         absl::Duration life) {
  const std::string said =
      absl::StrCat("trireme-v1.", key.id, ".", absl::ToUnixSeconds(now), ".",
                   absl::ToInt64Seconds(life));
  return absl::StrCat(said, ".", HexHmac(key.secret, said),
                      key.session_token.empty() ? "" : "~", key.session_token);
}

std::string KeyTokens::TokenAt(absl::Time now) {
  absl::MutexLock lock(&mu_);
  if (now >= renew_at_ || now < renew_at_ - 2 * kTokenUse) {
    token_ = MakeKeyToken(key_, now, kTokenLife);
    renew_at_ = now + kTokenUse;
  }
  return token_;
}

}  // namespace trireme::client
