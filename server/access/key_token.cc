#include "server/access/key_token.h"

#include <openssl/crypto.h>

#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "proto/common/crypto/sha256.h"

namespace trireme {
namespace {

constexpr absl::string_view kTokenVersion = "trireme-v1";
constexpr size_t kTokenBytesMax = 512;

}  // namespace

std::optional<KeyToken> KeyToken::Parse(absl::string_view text) {
  if (text.size() > kTokenBytesMax) return std::nullopt;
  const std::vector<absl::string_view> parts = absl::StrSplit(text, '.');
  int64_t made_s = 0;
  int64_t life_s = 0;
  if (parts.size() != 5 || parts[0] != kTokenVersion || parts[1].empty() ||
      !absl::SimpleAtoi(parts[2], &made_s) ||
      !absl::SimpleAtoi(parts[3], &life_s) || life_s < 1 ||
      life_s > absl::ToInt64Seconds(kTokenLifeMax)) {
    return std::nullopt;
  }
  KeyToken token;
  token.key_id = parts[1];
  token.made = absl::FromUnixSeconds(made_s);
  token.until = token.made + absl::Seconds(life_s);
  token.mac = parts[4];
  token.signed_part = text.substr(0, text.size() - token.mac.size() - 1);
  return token;
}

bool KeyToken::IsSignedWith(absl::string_view secret) const {
  const std::string right = ToHex(HmacSha256(secret, signed_part));
  return mac.size() == right.size() &&
         CRYPTO_memcmp(mac.data(), right.data(), right.size()) == 0;
}

std::string MakeKeyToken(const AccessKey& key, absl::Time now,
                         absl::Duration life) {
  const std::string said =
      absl::StrCat(kTokenVersion, ".", key.id, ".", absl::ToUnixSeconds(now),
                   ".", absl::ToInt64Seconds(life));
  return absl::StrCat(said, ".", ToHex(HmacSha256(key.secret, said)));
}

}  // namespace trireme
