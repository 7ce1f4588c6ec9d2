// The steps of AssumeRoleWithWebIdentity, apart from its transport.
#ifndef TRIREME_SERVER_AWS_STS_WEB_IDENTITY_LOGIN_H_
#define TRIREME_SERVER_AWS_STS_WEB_IDENTITY_LOGIN_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/time/time.h"
#include "server/access/access_directory.h"
#include "server/access/role_session.h"
#include "server/aws/protocol/aws_error.h"
#include "server/aws/sts/identity_token.h"
#include "server/aws/sts/token_issuers.h"
#include "server/base/api/resource_names.h"

namespace trireme {

using FormFields = std::map<std::string, std::string>;

struct LoginRequest {
  std::string role;
  std::string session_name;
  std::string token;
  std::optional<uint32_t> seconds;
};

// ValidationError.
AwsOr<LoginRequest> ParseLogin(FormFields form, const Account& account);

// InvalidIdentityToken, ExpiredTokenException, IDPCommunicationError. It may
// block.
AwsOr<IdentityToken> VerifyToken(const std::string& text, TokenIssuers& issuers,
                                 absl::Time now);

// For a verified token. AccessDenied; InvalidIdentityToken if only its audience
// is wrong; ValidationError if the role allows only shorter sessions.
AwsOr<RoleSession> AssumeRole(const LoginRequest& request,
                              const IdentityToken& token,
                              const AccessDirectory& known, absl::Time now);

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_STS_WEB_IDENTITY_LOGIN_H_
