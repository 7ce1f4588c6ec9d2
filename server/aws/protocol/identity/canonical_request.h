// The canonical form of a request, which AWS's Signature Version 4 signs: what
// a proxy may change on the way without harm is brought into one form. For all
// services but S3, which encodes paths otherwise.
#ifndef TRIREME_SERVER_AWS_PROTOCOL_IDENTITY_CANONICAL_REQUEST_H_
#define TRIREME_SERVER_AWS_PROTOCOL_IDENTITY_CANONICAL_REQUEST_H_

#include <array>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "proto/common/http/http_exchange.h"
#include "server/aws/protocol/aws_error.h"

namespace trireme {

// HTTP/2's name of the host, under which some clients sign it.
inline constexpr absl::string_view kAuthority = ":authority";

// The two parts of a request's target; the query without its '?'.
absl::string_view PathOf(absl::string_view target);
absl::string_view QueryOf(absl::string_view target);

struct QueryParameter {
  std::string name;
  std::string value;
};

// In order; percent signs decoded. A '+' stands for itself, as AWS has it, and
// so does a '%' that two hex digits do not follow.
std::vector<QueryParameter> ParseQuery(absl::string_view query);

// Dot segments and double slashes resolved, then encoded once more than it was
// sent.
std::string CanonicalPath(absl::string_view path);
// How clients write a '+' of the query when they sign: encoded, as it is, or as
// the space that it stands for in forms.
inline constexpr std::array<absl::string_view, 3> kSignedPluses = {"%2B", "+",
                                                                   "%20"};
// Sorted by encoded name, then value; without the signature itself.
std::string CanonicalQuery(absl::string_view query,
                           absl::string_view plus = kSignedPluses[0]);

// `signed_headers`: names in lower case, sorted. `payload_hash`: in hex.
// InvalidSignatureException when a signed header is not there.
AwsOr<std::string> CanonicalRequest(
    const HttpRequest& request, const std::vector<std::string>& signed_headers,
    absl::string_view payload_hash, absl::string_view plus = kSignedPluses[0]);

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_PROTOCOL_IDENTITY_CANONICAL_REQUEST_H_
