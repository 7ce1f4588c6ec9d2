// The public keys of a token issuer, from a JSON Web Key Set (RFC 7517).
#ifndef TRIREME_SERVER_AWS_STS_KEY_SET_H_
#define TRIREME_SERVER_AWS_STS_KEY_SET_H_

#include <openssl/types.h>

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/aws/sts/identity_token.h"

namespace trireme {

// Immutable.
class KeySet {
 public:
  static constexpr size_t kBytesMax = 256u << 10;

  // It keeps the keys for RS256, of 2,048 bits or more, and for ES256.
  // InvalidArgument if it has only other keys. An empty set verifies nothing.
  static absl::StatusOr<KeySet> Parse(absl::string_view json);

  // A token without a key ID may have any key. Each key has its one algorithm,
  // so a token cannot choose a weaker one.
  bool Verifies(const IdentityToken& token) const;

 private:
  struct Key {
    std::string id;
    std::string algorithm;
    std::shared_ptr<EVP_PKEY> key;
  };

  std::vector<Key> keys_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_STS_KEY_SET_H_
