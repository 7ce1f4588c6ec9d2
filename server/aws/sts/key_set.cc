#include "server/aws/sts/key_set.h"

#include <openssl/err.h>

#include <algorithm>
#include <bit>
#include <cstdint>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "server/aws/sts/json_claims.h"

namespace trireme {
namespace {

constexpr size_t kKeysOfSetMax = 32;
constexpr size_t kRsaBitsMin = 2048;

using KeyNumber = std::vector<uint8_t>;
using KeyPtr = std::shared_ptr<cjose_jwk_t>;

// Big-endian, without leading zeros. cjose_jwk_import would reject the keys of
// issuers that drop those from coordinates.
KeyNumber NumberOfKey(const nlohmann::json& key, const char* name) {
  std::string bytes;
  if (!absl::WebSafeBase64Unescape(StringClaim(key, name), &bytes)) return {};
  bytes.erase(0, bytes.find_first_not_of('\0'));
  return {bytes.begin(), bytes.end()};
}

size_t BitsOf(const KeyNumber& number) {
  return number.empty() ? 0
                        : 8 * number.size() -
                              static_cast<size_t>(std::countl_zero(number[0]));
}

KeyPtr Own(cjose_jwk_t* key) {
  return key == nullptr ? nullptr : KeyPtr(key, cjose_jwk_release);
}

KeyPtr RsaKeyOf(const nlohmann::json& json) {
  KeyNumber modulus = NumberOfKey(json, "n");
  KeyNumber exponent = NumberOfKey(json, "e");
  if (BitsOf(modulus) < kRsaBitsMin || BitsOf(exponent) < 2) return nullptr;
  cjose_jwk_rsa_keyspec spec = {};
  spec.n = modulus.data();
  spec.nlen = modulus.size();
  spec.e = exponent.data();
  spec.elen = exponent.size();
  return Own(cjose_jwk_create_RSA_spec(&spec, nullptr));
}

KeyPtr EllipticKeyOf(const nlohmann::json& json) {
  KeyNumber x = NumberOfKey(json, "x");
  KeyNumber y = NumberOfKey(json, "y");
  const cjose_jwk_ec_keyspec spec = {.crv = CJOSE_JWK_EC_P_256,
                                     .d = nullptr,
                                     .dlen = 0,
                                     .x = x.data(),
                                     .xlen = x.size(),
                                     .y = y.data(),
                                     .ylen = y.size()};
  return Own(cjose_jwk_create_EC_spec(&spec, nullptr));
}

}  // namespace

absl::StatusOr<KeySet> KeySet::Parse(absl::string_view json) {
  if (json.size() > kBytesMax)
    return absl::InvalidArgumentError(
        absl::StrCat("the key set has more than ", kBytesMax, " bytes"));
  const nlohmann::json document = ParseJsonObject(json);
  const auto keys = document.find("keys");
  if (keys == document.end() || !keys->is_array())
    return absl::InvalidArgumentError(
        R"(it is not a JSON Web Key Set, {"keys": [...]}, in UTF-8)");
  KeySet set;
  for (const nlohmann::json& one : *keys) {
    const std::string type = StringClaim(one, "kty");
    Key key{StringClaim(one, "kid"), type == "RSA" ? "RS256" : "ES256"};
    const std::string use = StringClaim(one, "use");
    const std::string algorithm = StringClaim(one, "alg");
    if ((!use.empty() && use != "sig") ||
        (!algorithm.empty() && algorithm != key.algorithm))
      continue;
    if (type == "RSA") key.key = RsaKeyOf(one);
    if (type == "EC" && StringClaim(one, "crv") == "P-256")
      key.key = EllipticKeyOf(one);
    if (key.key != nullptr) set.keys_.push_back(std::move(key));
  }
  ERR_clear_error();
  if (set.keys_.empty() && !keys->empty())
    return absl::InvalidArgumentError(
        "it has no key for ES256, or for RS256 with at least 2048 bits");
  if (set.keys_.size() > kKeysOfSetMax)
    return absl::InvalidArgumentError(absl::StrCat(
        "it has ", set.keys_.size(), " keys; the limit is ", kKeysOfSetMax));
  return set;
}

bool KeySet::Verifies(const IdentityToken& token) const {
  const bool verifies = std::ranges::any_of(keys_, [&token](const Key& key) {
    return key.algorithm == token.algorithm &&
           (token.key_id.empty() || key.id.empty() || key.id == token.key_id) &&
           cjose_jws_verify(token.jws.get(), key.key.get(), nullptr);
  });
  ERR_clear_error();
  return verifies;
}

}  // namespace trireme
