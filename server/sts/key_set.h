// The public keys of a token issuer, from a JSON Web Key Set (RFC 7517).
#ifndef TRIREME_SERVER_STS_KEY_SET_H_
#define TRIREME_SERVER_STS_KEY_SET_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

struct evp_pkey_st;

namespace trireme {

// Immutable.
class KeySet {
 public:
  static constexpr size_t kBytesMax = 256u << 10;

  // It keeps the keys for RS256, of 2,048 bits or more, and for ES256.
  // InvalidArgument if it has only other keys. An empty set verifies nothing.
  static absl::StatusOr<KeySet> Parse(absl::string_view json);

  // An empty `key_id` stands for any key. Each key has its one algorithm, so a
  // token cannot choose a weaker one.
  bool Verifies(absl::string_view key_id, absl::string_view algorithm,
                absl::string_view message, absl::string_view signature) const;

 private:
  struct Key {
    std::string id;
    std::string algorithm;
    std::shared_ptr<evp_pkey_st> key;
  };

  std::vector<Key> keys_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STS_KEY_SET_H_
