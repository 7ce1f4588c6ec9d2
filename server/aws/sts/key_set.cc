#include "server/aws/sts/key_set.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "proto/common/check.h"
#include "proto/common/crypto/openssl_ptr.h"
#include "server/aws/sts/json_claims.h"

namespace trireme {
namespace {

constexpr size_t kKeysOfSetMax = 32;
constexpr int kRsaBitsMin = 2048;
constexpr int kP256NumberBytes = 32;

using KeyPtr = std::shared_ptr<EVP_PKEY>;
using KeyNumber = OpenSslPtr<BIGNUM, BN_free>;
using KeyParameters = OpenSslPtr<OSSL_PARAM_BLD, OSSL_PARAM_BLD_free>;

const uint8_t* OctetsOf(absl::string_view bytes) {
  return reinterpret_cast<const uint8_t*>(bytes.data());
}

KeyNumber BigEndianNumber(absl::string_view bytes) {
  KeyNumber number(
      BN_bin2bn(OctetsOf(bytes), static_cast<int>(bytes.size()), nullptr));
  CHECK(number != nullptr, "out of memory");
  return number;
}

// Zero if it is missing or malformed. Some issuers add or drop leading zeros.
KeyNumber NumberOfKey(const nlohmann::json& key, const char* name) {
  std::string bytes;
  if (!absl::WebSafeBase64Unescape(StringClaim(key, name), &bytes))
    bytes.clear();
  return BigEndianNumber(bytes);
}

// Null if OpenSSL rejects it, as it does a point that is not on the curve.
KeyPtr PublicKeyOf(const char* type, const KeyParameters& builder) {
  const OpenSslPtr<OSSL_PARAM, OSSL_PARAM_free> parameters(
      OSSL_PARAM_BLD_to_param(builder.get()));
  const OpenSslPtr<EVP_PKEY_CTX, EVP_PKEY_CTX_free> context(
      EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr));
  EVP_PKEY* key = nullptr;
  if (parameters == nullptr || context == nullptr ||
      EVP_PKEY_fromdata_init(context.get()) != 1 ||
      EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY,
                        parameters.get()) != 1)
    return nullptr;
  return {key, EVP_PKEY_free};
}

KeyPtr RsaKeyOf(const nlohmann::json& json) {
  const KeyNumber n = NumberOfKey(json, "n");
  const KeyNumber e = NumberOfKey(json, "e");
  const KeyParameters key(OSSL_PARAM_BLD_new());
  if (BN_num_bits(n.get()) < kRsaBitsMin || BN_num_bits(e.get()) < 2 ||
      key == nullptr ||
      OSSL_PARAM_BLD_push_BN(key.get(), OSSL_PKEY_PARAM_RSA_N, n.get()) != 1 ||
      OSSL_PARAM_BLD_push_BN(key.get(), OSSL_PKEY_PARAM_RSA_E, e.get()) != 1)
    return nullptr;
  return PublicKeyOf("RSA", key);
}

KeyPtr EllipticKeyOf(const nlohmann::json& json) {
  std::vector<uint8_t> point = {POINT_CONVERSION_UNCOMPRESSED};
  for (const char* const coordinate : {"x", "y"}) {
    point.resize(point.size() + kP256NumberBytes);
    if (BN_bn2binpad(NumberOfKey(json, coordinate).get(),
                     &point[point.size() - kP256NumberBytes],
                     kP256NumberBytes) < 0)
      return nullptr;
  }
  const KeyParameters key(OSSL_PARAM_BLD_new());
  if (key == nullptr ||
      OSSL_PARAM_BLD_push_utf8_string(key.get(), OSSL_PKEY_PARAM_GROUP_NAME,
                                      "P-256", 0) != 1 ||
      OSSL_PARAM_BLD_push_octet_string(key.get(), OSSL_PKEY_PARAM_PUB_KEY,
                                       point.data(), point.size()) != 1)
    return nullptr;
  return PublicKeyOf("EC", key);
}

// A token has the two numbers side by side (RFC 7518, 3.4), and OpenSSL takes
// them in DER. Empty if the size is wrong.
std::string DerOfEs256(absl::string_view signature) {
  const OpenSslPtr<ECDSA_SIG, ECDSA_SIG_free> numbers(ECDSA_SIG_new());
  if (numbers == nullptr || signature.size() != size_t{2} * kP256NumberBytes)
    return "";
  ECDSA_SIG_set0(
      numbers.get(),
      BigEndianNumber(signature.substr(0, kP256NumberBytes)).release(),
      BigEndianNumber(signature.substr(kP256NumberBytes)).release());
  std::string der(
      static_cast<size_t>(std::max(0, i2d_ECDSA_SIG(numbers.get(), nullptr))),
      '\0');
  auto* end = reinterpret_cast<uint8_t*>(der.data());
  return !der.empty() && i2d_ECDSA_SIG(numbers.get(), &end) > 0 ? der : "";
}

bool IsSignedWith(const IdentityToken& token, EVP_PKEY* key) {
  const std::string signature = token.algorithm == "ES256"
                                    ? DerOfEs256(token.signature)
                                    : token.signature;
  const OpenSslPtr<EVP_MD_CTX, EVP_MD_CTX_free> context(EVP_MD_CTX_new());
  return context != nullptr &&
         EVP_DigestVerifyInit(context.get(), nullptr, EVP_sha256(), nullptr,
                              key) == 1 &&
         EVP_DigestVerify(context.get(), OctetsOf(signature), signature.size(),
                          OctetsOf(token.signed_text),
                          token.signed_text.size()) == 1;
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
           IsSignedWith(token, key.key.get());
  });
  ERR_clear_error();
  return verifies;
}

}  // namespace trireme
