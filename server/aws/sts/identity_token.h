// An OpenID Connect token: a signed JSON Web Token (RFC 7519).
#ifndef TRIREME_SERVER_AWS_STS_IDENTITY_TOKEN_H_
#define TRIREME_SERVER_AWS_STS_IDENTITY_TOKEN_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"

namespace trireme {

// None of it is verified.
struct IdentityToken {
  static constexpr size_t kBytesMax = 20'000;

  // InvalidArgument names what is missing or malformed.
  static absl::StatusOr<IdentityToken> Parse(absl::string_view text);

  std::string algorithm;
  std::string key_id;  // May be empty.
  std::string issuer;
  std::string subject;
  std::vector<std::string> audiences;
  absl::Time expires;
  absl::Time not_before = absl::InfinitePast();
  std::string signed_text;  // The encoded header and claims.
  std::string signature;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_STS_IDENTITY_TOKEN_H_
