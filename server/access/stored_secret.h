// A secret as the access table stores it: plain, or wrapped by a master key.
#ifndef TRIREME_SERVER_ACCESS_STORED_SECRET_H_
#define TRIREME_SERVER_ACCESS_STORED_SECRET_H_

#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "server/base/encryption/master_keys.h"

namespace trireme {

struct StoredSecret {
  std::string text;        // In base64 if it is wrapped.
  std::string master_key;  // Its ID. Empty: `text` is the secret itself.

  // `keys` must have `master_key`, which may be empty. `row` is the key of the
  // table's row, so that a secret cannot be moved to another one.
  static StoredSecret Wrap(absl::string_view secret, const MasterKeys& keys,
                           const std::string& master_key,
                           absl::string_view row);

  // Nothing if `keys` lacks the master key, or the secret is corrupt.
  std::optional<std::string> Unwrap(const MasterKeys& keys,
                                    absl::string_view row) const;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_ACCESS_STORED_SECRET_H_
