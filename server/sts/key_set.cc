#include "server/sts/key_set.h"

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>

#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "server/sts/json_claims.h"

namespace trireme {
namespace {

constexpr size_t kKeysOfSetMax = 32;
constexpr int kRsaBitsMin = 2048;
constexpr size_t kCoordinateBytes = 32;

template <auto kFree>
struct FreeWith {
  template <typename T>
  void operator()(T* object) const {
    kFree(object);
  }
};
template <typename T, auto kFree>
using Owned = std::unique_ptr<T, FreeWith<kFree>>;
using KeyPtr = Owned<EVP_PKEY, EVP_PKEY_free>;
using ParameterBuilder = Owned<OSSL_PARAM_BLD, OSSL_PARAM_BLD_free>;

const unsigned char* Unsigned(absl::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}

Owned<BIGNUM, BN_free> BigNumberOf(absl::string_view bytes) {
  return Owned<BIGNUM, BN_free>(
      BN_bin2bn(Unsigned(bytes), static_cast<int>(bytes.size()), nullptr));
}

std::string BytesOfField(const nlohmann::json& key, const char* name) {
  std::string bytes;
  return absl::WebSafeBase64Unescape(StringClaim(key, name), &bytes) ? bytes
                                                                     : "";
}

KeyPtr BuildKey(const char* type, OSSL_PARAM_BLD* builder) {
  const Owned<OSSL_PARAM, OSSL_PARAM_free> parameters(
      OSSL_PARAM_BLD_to_param(builder));
  const Owned<EVP_PKEY_CTX, EVP_PKEY_CTX_free> context(
      EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr));
  EVP_PKEY* key = nullptr;
  if (parameters == nullptr || EVP_PKEY_fromdata_init(context.get()) != 1 ||
      EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY,
                        parameters.get()) != 1)
    return nullptr;
  return KeyPtr(key);
}

KeyPtr RsaKeyOf(const nlohmann::json& json) {
  const auto modulus = BigNumberOf(BytesOfField(json, "n"));
  const auto exponent = BigNumberOf(BytesOfField(json, "e"));
  if (BN_num_bits(modulus.get()) < kRsaBitsMin ||
      BN_num_bits(exponent.get()) < 2)
    return nullptr;
  const ParameterBuilder builder(OSSL_PARAM_BLD_new());
  OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, modulus.get());
  OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, exponent.get());
  return BuildKey("RSA", builder.get());
}

KeyPtr EllipticKeyOf(const nlohmann::json& json) {
  std::string point = "\x04";  // The uncompressed form.
  for (const char* const name : {"x", "y"}) {
    const std::string coordinate = BytesOfField(json, name);
    if (coordinate.empty() || coordinate.size() > kCoordinateBytes)
      return nullptr;
    // Some libraries drop leading zeros.
    absl::StrAppend(&point,
                    std::string(kCoordinateBytes - coordinate.size(), '\0'),
                    coordinate);
  }
  const ParameterBuilder builder(OSSL_PARAM_BLD_new());
  OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME,
                                  "P-256", 0);
  OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY,
                                   point.data(), point.size());
  return BuildKey("EC", builder.get());
}

// A token has the two numbers side by side (RFC 7518, 3.4); OpenSSL wants DER.
std::string DerSignatureOf(absl::string_view numbers) {
  if (numbers.size() != 2 * kCoordinateBytes) return "";
  const Owned<ECDSA_SIG, ECDSA_SIG_free> signature(ECDSA_SIG_new());
  ECDSA_SIG_set0(signature.get(),
                 BigNumberOf(numbers.substr(0, kCoordinateBytes)).release(),
                 BigNumberOf(numbers.substr(kCoordinateBytes)).release());
  std::string der(static_cast<size_t>(i2d_ECDSA_SIG(signature.get(), nullptr)),
                  '\0');
  auto* out = reinterpret_cast<unsigned char*>(der.data());
  i2d_ECDSA_SIG(signature.get(), &out);
  return der;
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

bool KeySet::Verifies(absl::string_view key_id, absl::string_view algorithm,
                      absl::string_view message,
                      absl::string_view signature) const {
  const std::string bytes =
      algorithm == "ES256" ? DerSignatureOf(signature) : std::string(signature);
  for (const Key& key : keys_) {
    if (key.algorithm != algorithm ||
        (!key_id.empty() && !key.id.empty() && key.id != key_id))
      continue;
    const Owned<EVP_MD_CTX, EVP_MD_CTX_free> context(EVP_MD_CTX_new());
    if (EVP_DigestVerifyInit(context.get(), nullptr, EVP_sha256(), nullptr,
                             key.key.get()) == 1 &&
        EVP_DigestVerify(context.get(), Unsigned(bytes), bytes.size(),
                         Unsigned(message), message.size()) == 1)
      return true;
  }
  ERR_clear_error();
  return false;
}

}  // namespace trireme
