// Undoes the Content-Encoding of a request's body (RFC 9110 §8.4).
#ifndef TRIREME_SERVER_BASE_HTTP_CONTENT_ENCODING_H_
#define TRIREME_SERVER_BASE_HTTP_CONTENT_ENCODING_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "proto/common/http/http_exchange.h"

namespace trireme {

// What a request says of its body: a name in lower case; several, "a, b", when
// it was encoded more than once; empty when it was not.
std::string ContentEncodingOf(const HttpRequest& request);

// What `packed` was before. Errors, which name the header: Unimplemented, an
// encoding that is not known, or several; InvalidArgument, bytes that are not
// of it, or not all of them; ResourceExhausted, more than `bytes_max` come out.
absl::StatusOr<std::string> Unpack(absl::string_view encoding,
                                   absl::string_view packed,
                                   uint64_t bytes_max);

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_HTTP_CONTENT_ENCODING_H_
