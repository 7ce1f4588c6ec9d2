// An issuer of OpenID Connect tokens
// (docs/operate/security.md#temporary-credentials).
#ifndef TRIREME_SERVER_BASE_CONFIG_ISSUER_CONFIG_H_
#define TRIREME_SERVER_BASE_CONFIG_ISSUER_CONFIG_H_

#include <string>

namespace trireme {

struct IssuerConfig {
  std::string issuer;  // The `iss` claim of its tokens.
  // Exactly one of these two holds its public keys.
  std::string jwks_file;
  std::string jwks_url;
  std::string ca;  // Verifies `jwks_url`. Empty: the system's authorities.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_CONFIG_ISSUER_CONFIG_H_
