// AllowedHosts holds the names under which a node serves requests while
// authentication is disabled (docs/reference/configuration.md#host-names). Any
// web site can make a browser send requests to the node, and can read the
// responses once the site's own name resolves to the node's address (DNS
// rebinding). The headers Host and Origin then name that site. Immutable.
#ifndef TRIREME_SERVER_BASE_CONFIG_ALLOWED_HOSTS_H_
#define TRIREME_SERVER_BASE_CONFIG_ALLOWED_HOSTS_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace trireme {

inline constexpr char kHostPatternRule[] =
    "must be a host name without a scheme or a port, such as "
    "trireme.example.com or *.example.com";
bool IsHostPattern(absl::string_view text);

class AllowedHosts {
 public:
  AllowedHosts() = default;
  // `listed` are those of `allowed_hosts`, and `own` are the other names that
  // the node knows for itself. A leading `*` matches any text.
  AllowedHosts(std::vector<std::string> listed, std::vector<std::string> own);

  // `authority` is HOST or HOST:PORT. It may be empty, because a browser always
  // sends one.
  bool AllowsHost(absl::string_view authority) const;
  // Whether the page at `origin` may send a request to `authority`. An empty
  // origin means that no page has sent it.
  bool AllowsOrigin(absl::string_view origin,
                    absl::string_view authority) const;

 private:
  std::vector<std::string> listed_;
  std::vector<std::string> own_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_CONFIG_ALLOWED_HOSTS_H_
