#include "server/access/stored_secret.h"

#include <utility>

#include "absl/strings/escaping.h"

namespace trireme {

StoredSecret StoredSecret::Wrap(absl::string_view secret,
                                const MasterKeys& keys,
                                const std::string& master_key,
                                absl::string_view row) {
  if (master_key.empty()) return {std::string(secret), ""};
  return {absl::Base64Escape(keys.WrapWith(master_key, secret, row)),
          master_key};
}

std::optional<std::string> StoredSecret::Unwrap(const MasterKeys& keys,
                                                absl::string_view row) const {
  if (master_key.empty()) return text;
  std::string wrapped;
  if (!absl::Base64Unescape(text, &wrapped)) return std::nullopt;
  absl::StatusOr<std::string> secret = keys.Unwrap(wrapped, master_key, row);
  if (!secret.ok()) return std::nullopt;
  return *std::move(secret);
}

}  // namespace trireme
