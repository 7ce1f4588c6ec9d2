// The headers that a plain HTTP put gives to all of its records: those of its
// X-Record-Header-NAME headers. No other request header is stored
// (docs/guides/http.md#add-headers).
#ifndef TRIREME_SERVER_AWS_INTAKE_INTAKE_HEADERS_H_
#define TRIREME_SERVER_AWS_INTAKE_INTAKE_HEADERS_H_

#include <cstddef>
#include <string>

#include "absl/status/statusor.h"
#include "proto/common/http/http_exchange.h"

namespace trireme {

// The result is encoded as in proto/common/records/record_headers.h. Errors:
// InvalidArgument if the headers exceed a limit.
absl::StatusOr<std::string> ReadIntakeHeaders(const HttpRequest& request,
                                              size_t record_count);

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_INTAKE_INTAKE_HEADERS_H_
