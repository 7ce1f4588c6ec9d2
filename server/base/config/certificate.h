// What is to be known of a certificate before it is used.
#ifndef TRIREME_SERVER_BASE_CONFIG_CERTIFICATE_H_
#define TRIREME_SERVER_BASE_CONFIG_CERTIFICATE_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/base/config/tls_files.h"

namespace trireme {

struct Validity {
  absl::Time from;
  absl::Time until;

  bool Contains(absl::Time time) const { return from <= time && time < until; }
};

struct TlsValidity {
  Validity certificate;
  // Of the authority that expires last, because a file holds the old and the
  // new one while authorities are rotated.
  std::optional<Validity> authority;
};

// InvalidArgument when the certificate or the authority's cannot be read, or
// the key is not its own.
absl::StatusOr<TlsValidity> CheckCertificate(const TlsContents& contents);

// The same, and InvalidArgument when `contents` would replace a certificate
// that is valid now with one that is not.
absl::StatusOr<TlsValidity> CheckReplacement(const TlsValidity& in_use,
                                             const TlsContents& contents,
                                             absl::Time now);

// Whether the certificate, in PEM, explicitly allows its use by a TLS server.
// Those of nodes do, and those of clients do not.
bool IsServerCertificate(const std::string& pem);

// The DNS names and IP addresses among the subject alternative names of the
// certificate, in PEM.
std::vector<std::string> HostsOfCertificate(const std::string& pem);

// InvalidArgument, with OpenSSL's reason, unless a CA in `contents.ca` has
// signed the certificate, directly or through the intermediate certificates
// that follow it. It ignores validity dates.
absl::Status CheckSignedByAuthority(const TlsContents& contents);

// Whether `trireme cert ca` has created all CAs in `pem`, and there is one.
// Another CA may also sign for servers that do not belong to the cluster.
bool HasOnlyOwnAuthorities(const std::string& pem);

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_CONFIG_CERTIFICATE_H_
