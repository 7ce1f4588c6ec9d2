// Says whose OpenID Connect tokens may assume a role.
#ifndef TRIREME_SERVER_ACCESS_TRUST_RULE_H_
#define TRIREME_SERVER_ACCESS_TRUST_RULE_H_

#include <string>

#include "absl/status/status.h"

namespace trireme {

// The verified claims of a token, for one of its audiences.
struct WebIdentity {
  std::string issuer;
  std::string audience;
  std::string subject;
};

struct TrustRule {
  std::string issuer;
  std::string audience;
  std::string subject;  // `*` and `?` are wildcards.

  // kInvalidArgument names the field that is empty, too long or malformed.
  absl::Status Check() const;
  bool Matches(const WebIdentity& identity) const;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_ACCESS_TRUST_RULE_H_
