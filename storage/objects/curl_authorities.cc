#include "storage/objects/curl_authorities.h"

#include <unistd.h>

#include <algorithm>
#include <array>

namespace trireme {
namespace {

constexpr std::array kSystemBundles = {
    "/etc/ssl/certs/ca-certificates.crt",  // Debian, Ubuntu and Arch.
    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // Red Hat, Amazon.
    "/etc/ssl/ca-bundle.pem",                             // SUSE.
};

// If there is none, libcurl's error names the first.
const char* SystemBundle() {
  const auto* const found = std::ranges::find_if(
      kSystemBundles, [](const char* path) { return access(path, F_OK) == 0; });
  return found == kSystemBundles.end() ? kSystemBundles.front() : *found;
}

}  // namespace

void TrustAuthorities(CURL* curl, const std::string& bundle) {
  static const char* const system_bundle = SystemBundle();
  curl_easy_setopt(curl, CURLOPT_CAINFO,
                   bundle.empty() ? system_bundle : bundle.c_str());
}

}  // namespace trireme
