// Temporary credentials (docs/operate/security.md#temporary-credentials). The
// session token describes the session, and the access key is derived from that
// description and the role's secret. So any node can verify a session, and a
// login writes nothing.
#ifndef TRIREME_SERVER_ACCESS_ROLE_SESSION_H_
#define TRIREME_SERVER_ACCESS_ROLE_SESSION_H_

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "server/access/access_directory.h"
#include "server/access/access_keys.h"
#include "server/access/trust_rule.h"

namespace trireme {

struct RoleSession {
  std::string role;
  std::string name;  // Chosen by the client.
  WebIdentity identity;
  absl::Time issued;
  absl::Time expires;
  AccessKey key;
  std::string token;
  std::string role_secret;  // That `key` is derived from.
};
using RoleSessionPtr = std::shared_ptr<const RoleSession>;

// Tokens from AWS itself, which clients may have in their environment, are not.
bool IsSessionToken(absl::string_view token);

// `role` must trust `identity`, and its secret must not be locked.
RoleSession StartSession(const AccessUser& role, absl::string_view name,
                         const WebIdentity& identity, absl::Time now,
                         absl::Duration duration);

// kUnauthenticated unless this cluster issued the token together with `key_id`.
// The caller still has to prove that it holds the key's secret. Unavailable if
// this node lacks the master key of the role's secret.
absl::StatusOr<RoleSessionPtr> OpenSession(const AccessDirectory& known,
                                           absl::string_view key_id,
                                           absl::string_view token);

// The session's role. kExpiredToken; kUnauthenticated when the role is gone or
// no longer trusts the identity; Unavailable as above.
absl::StatusOr<std::shared_ptr<const AccessUser>> RoleOfSession(
    const AccessDirectory& known, const RoleSession& session, absl::Time now);

}  // namespace trireme

#endif  // TRIREME_SERVER_ACCESS_ROLE_SESSION_H_
