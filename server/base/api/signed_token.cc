#include "server/base/api/signed_token.h"

#include <openssl/crypto.h>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "proto/common/crypto/sha256.h"

namespace trireme {

TokenSigner::TokenSigner(absl::string_view cluster, absl::string_view secret)
    : key_(HmacSha256(absl::StrCat("trireme token key:", secret), cluster)) {}

std::string TokenSigner::Sign(absl::string_view kind,
                              absl::string_view payload) const {
  return absl::WebSafeBase64Escape(absl::StrCat(payload, Tag(kind, payload)));
}

std::optional<std::string> TokenSigner::Open(absl::string_view kind,
                                             absl::string_view token) const {
  std::string bytes;
  if (!absl::WebSafeBase64Unescape(token, &bytes) || bytes.size() < kTagBytes) {
    return std::nullopt;
  }
  const std::string tag = bytes.substr(bytes.size() - kTagBytes);
  bytes.resize(bytes.size() - kTagBytes);
  const std::string expected = Tag(kind, bytes);
  // In constant time: the answer must not tell how much of a guess was right.
  if (CRYPTO_memcmp(tag.data(), expected.data(), kTagBytes) != 0) {
    return std::nullopt;
  }
  return bytes;
}

std::string TokenSigner::Tag(absl::string_view kind,
                             absl::string_view payload) const {
  const Sha256Digest digest =
      HmacSha256(AsBytes(key_), absl::StrCat(kind, ":", payload));
  return std::string(AsBytes(digest).substr(0, kTagBytes));
}

}  // namespace trireme
