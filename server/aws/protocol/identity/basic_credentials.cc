#include "server/aws/protocol/identity/basic_credentials.h"

#include <openssl/crypto.h>

#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/strip.h"

namespace trireme {
namespace {

constexpr char kScheme[] = "Basic ";

}  // namespace

bool HasBasicCredentials(const HttpRequest& request) {
  return absl::StartsWithIgnoreCase(request.Header("authorization"), kScheme);
}

std::optional<AccessKey> BasicCredentialsOf(const HttpRequest& request) {
  if (!HasBasicCredentials(request)) return std::nullopt;
  std::string text;
  if (!absl::Base64Unescape(
          request.Header("authorization").substr(sizeof(kScheme) - 1), &text)) {
    return std::nullopt;
  }
  const size_t colon = text.find(':');
  if (colon == std::string::npos) return std::nullopt;
  return AccessKey{text.substr(0, colon), text.substr(colon + 1)};
}

AwsOr<std::string> CheckBasicCredentials(const HttpRequest& request,
                                         const AccessKeys& keys) {
  const std::optional<AccessKey> shown = BasicCredentialsOf(request);
  const std::string* const secret =
      shown.has_value() ? keys.FindSecret(shown->id) : nullptr;
  if (secret != nullptr && secret->size() == shown->secret.size() &&
      CRYPTO_memcmp(secret->data(), shown->secret.data(), secret->size()) ==
          0) {
    return shown->id;
  }
  return AwsError{401, "UnrecognizedClientException",
                  "The access key id or its secret is not valid."};
}

}  // namespace trireme
