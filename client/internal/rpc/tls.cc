#include "client/tls.h"

#include <openssl/crypto.h>

#include <fstream>
#include <sstream>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "client/status_macros.h"

namespace trireme::client {
namespace {

// gRPC's threads may still use OpenSSL after main has returned, so OpenSSL
// must not free its state at exit. Only its first initialization can say so.
[[maybe_unused]] const int kOpenSslOutlivesMain =
    OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);

absl::StatusOr<std::string> ReadPemFile(const std::string& path,
                                        const char* what) {
  if (path.empty()) return std::string();
  std::ifstream file(path, std::ios::binary);
  std::ostringstream text;
  text << file.rdbuf();
  if (!file) {
    return absl::NotFoundError(
        absl::StrCat("cannot read the TLS ", what, " ", path));
  }
  if (!absl::StrContains(text.str(), "-----BEGIN ")) {
    return absl::InvalidArgumentError(
        absl::StrCat("the TLS ", what, " ", path, " is not a PEM file"));
  }
  return text.str();
}

}  // namespace

absl::StatusOr<std::shared_ptr<grpc::ChannelCredentials>> MakeTlsCredentials(
    const TlsOptions& options) {
  if (options.certificate.empty() != options.key.empty()) {
    return absl::InvalidArgumentError(
        "a TLS client certificate and its key must be given together");
  }
  grpc::SslCredentialsOptions ssl;
  CLIENT_ASSIGN_OR_RETURN(ssl.pem_root_certs,
                          ReadPemFile(options.ca, "CA certificate"));
  CLIENT_ASSIGN_OR_RETURN(ssl.pem_cert_chain,
                          ReadPemFile(options.certificate, "certificate"));
  CLIENT_ASSIGN_OR_RETURN(ssl.pem_private_key, ReadPemFile(options.key, "key"));
  return grpc::SslCredentials(ssl);
}

}  // namespace trireme::client
