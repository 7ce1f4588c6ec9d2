// The headers that a plain HTTP put gives to all of its records: those of its
// X-Record-Header-NAME headers, and its W3C trace context. No other request
// header is stored (docs/guides/http.md#add-headers).
#ifndef TRIREME_SERVER_AWS_INTAKE_INTAKE_HEADERS_H_
#define TRIREME_SERVER_AWS_INTAKE_INTAKE_HEADERS_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "proto/common/http/http_exchange.h"

namespace trireme {

// Both are encoded as in proto/common/records/record_headers.h.
struct IntakeHeaders {
  // Of all records of a request together. Each record stores its own copy.
  static constexpr uint64_t kTotalBytesMax = 64U << 20;

  std::string named;
  // The same, followed by the trace context. Proxies and instrumented clients
  // add that unasked, so it is left out wherever it would fail the put.
  std::string with_trace;  // Empty: there is none to store.
};

// Errors: InvalidArgument if the named headers exceed a limit.
absl::StatusOr<IntakeHeaders> ReadIntakeHeaders(const HttpRequest& request,
                                                size_t record_count);

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_INTAKE_INTAKE_HEADERS_H_
