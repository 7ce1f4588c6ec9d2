// A response of S3 or of a credentials service, and what its errors mean.
#ifndef TRIREME_STORAGE_OBJECTS_S3_ANSWER_H_
#define TRIREME_STORAGE_OBJECTS_S3_ANSWER_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace trireme {

struct S3Answer {
  int http_status = 0;
  std::map<std::string, std::string> headers;  // Names are in lower case.
  std::string body;  // XML, or the bytes of an object.

  // Empty if the response has no such header.
  std::string Header(const std::string& name) const;
};

// The header "Content-Range: bytes FIRST-LAST/TOTAL".
struct ContentRange {
  static std::optional<ContentRange> Parse(absl::string_view header);

  uint64_t first = 0;
  uint64_t size = 0;
  uint64_t total = 0;
};

// OK for a status of 2xx, and otherwise ErrorOf.
absl::Status StatusOf(const S3Answer& answer);
// The error in a response, which may have the status 200:
//   Unavailable         The request should be retried.
//   NotFound            The object does not exist.
//   OutOfRange          The object ends before the range begins.
//   Aborted             The request's condition does not hold.
//   Unimplemented       The service does not support the request.
//   PermissionDenied    The credentials are invalid or lack a permission.
//   FailedPrecondition  Any other fault of the request or the bucket.
absl::Status ErrorOf(const S3Answer& answer);

// Whether new credentials could fix an error with this code.
bool IsStaleCredentialsCode(absl::string_view code);
// The bucket's region according to an error response, or an empty string.
std::string BucketRegionOf(const S3Answer& answer);

// Shortens a service's text and removes control characters, for messages.
std::string PrintableText(absl::string_view text);

}  // namespace trireme

#endif  // TRIREME_STORAGE_OBJECTS_S3_ANSWER_H_
