// SHA-256 and HMAC-SHA256.
#ifndef TRIREME_PROTO_COMMON_CRYPTO_SHA256_H_
#define TRIREME_PROTO_COMMON_CRYPTO_SHA256_H_

#include <openssl/types.h>

#include <array>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/strings/string_view.h"

namespace trireme {

using Sha256Digest = std::array<uint8_t, 32>;

Sha256Digest Sha256(absl::string_view bytes);
Sha256Digest HmacSha256(absl::string_view key, absl::string_view message);

inline absl::string_view AsBytes(const Sha256Digest& digest) {
  return {reinterpret_cast<const char*>(digest.data()), digest.size()};
}

// 64 digits, lower case.
std::string ToHex(const Sha256Digest& digest);

// For bytes that come in pieces.
class Sha256Sum {
 public:
  Sha256Sum();

  void Add(absl::string_view bytes);
  // Each of these two starts a new sum.
  Sha256Digest TakeDigest();
  std::string Finish() { return ToHex(TakeDigest()); }

 private:
  const std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> context_;
};

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_CRYPTO_SHA256_H_
