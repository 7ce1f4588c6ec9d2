// Callers that cannot sign, webhooks and curl: HTTP's Basic authentication
// (RFC 7617) with an access key's id and secret. Only over TLS is it secret.
#ifndef TRIREME_SERVER_AWS_PROTOCOL_IDENTITY_BASIC_CREDENTIALS_H_
#define TRIREME_SERVER_AWS_PROTOCOL_IDENTITY_BASIC_CREDENTIALS_H_

#include <optional>
#include <string>

#include "proto/common/http/http_exchange.h"
#include "server/access/access_keys.h"
#include "server/aws/protocol/aws_error.h"

namespace trireme {

// Whether a request shows credentials of this kind.
bool HasBasicCredentials(const HttpRequest& request);

// As they are shown, right or wrong. Nothing: there are none.
std::optional<AccessKey> BasicCredentialsOf(const HttpRequest& request);

// The id of the access key that they are, or why they are none.
AwsOr<std::string> CheckBasicCredentials(const HttpRequest& request,
                                         const AccessKeys& keys);

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_PROTOCOL_IDENTITY_BASIC_CREDENTIALS_H_
