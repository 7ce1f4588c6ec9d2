// CurlConnection sends one HTTP request at a time and keeps the connection open
// for the next. It does not retry and does not follow redirects.
//
// One owner, one thread. Calls block until they end or are cancelled.
#ifndef TRIREME_STORAGE_OBJECTS_CURL_CONNECTION_H_
#define TRIREME_STORAGE_OBJECTS_CURL_CONNECTION_H_

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "storage/objects/s3_answer.h"
#include "storage/objects/s3_retries.h"

namespace trireme {

struct CurlRequest {
  std::string method = "GET";
  std::string url;
  std::vector<std::string> headers;  // Each is "name: value".
  absl::string_view body;
  std::string authorities;  // A CA bundle. If empty, the system's is used.
  bool bypasses_proxy = false;
  // The request fails after this long without a byte in either direction.
  absl::Duration idle_timeout;
  size_t response_bytes_max = 0;
};

class CurlConnection {
 public:
  CurlConnection();
  ~CurlConnection();

  CurlConnection(const CurlConnection&) = delete;
  CurlConnection& operator=(const CurlConnection&) = delete;

  // Returns the response, whatever its status. Errors: Cancelled; Unavailable
  // if another attempt may succeed; FailedPrecondition otherwise.
  absl::StatusOr<S3Answer> Send(const CurlRequest& request,
                                const S3Retries& retries);

 private:
  struct Handles;

  const std::unique_ptr<Handles> handles_;
};

// The host of an http:// or https:// URL, as libcurl would connect to it. A URL
// that is malformed or has a user name has none.
std::optional<std::string> HostOfUrl(const std::string& url);
// Percent-encodes all but the unreserved characters and those in `kept`.
std::string UrlEncode(absl::string_view text, absl::string_view kept = "");
// False if the text has a control character, such as a line break.
bool IsValidHeaderValue(absl::string_view text);

}  // namespace trireme

#endif  // TRIREME_STORAGE_OBJECTS_CURL_CONNECTION_H_
