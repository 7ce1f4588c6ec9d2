// The form of a URL that the operator allows delivery streams to call.
#ifndef TRIREME_SERVER_BASE_CONFIG_ENDPOINT_URL_H_
#define TRIREME_SERVER_BASE_CONFIG_ENDPOINT_URL_H_

#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"

namespace trireme {

inline constexpr absl::string_view kEndpointUrlRule =
    "must be https://HOST[:PORT][/PATH] or the same with http://, without a "
    "user name, a query or wildcards";

inline bool IsEndpointUrl(absl::string_view url) {
  return (absl::ConsumePrefix(&url, "https://") ||
          absl::ConsumePrefix(&url, "http://")) &&
         !url.empty() && url[0] != '/' &&
         url.find_first_of("@?#* ") == absl::string_view::npos;
}

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_CONFIG_ENDPOINT_URL_H_
