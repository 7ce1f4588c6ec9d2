// Makes certificates for a cluster's TLS: an authority of its own, and what it
// vouches for. In PEM form; keys are of the curve P-256.
#ifndef TRIREME_PROTO_COMMON_CRYPTO_CERTIFICATES_H_
#define TRIREME_PROTO_COMMON_CRYPTO_CERTIFICATES_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

namespace trireme {

struct CertifiedKey {
  std::string certificate;
  std::string key;
};

// The name of each CA that `trireme cert ca` creates.
inline constexpr char kOwnAuthorityName[] = "Trireme authority";

absl::StatusOr<CertifiedKey> MakeAuthority(const std::string& name,
                                           absl::Duration life);

// `addresses`: host names and IP addresses where a node is reached; a client's
// has none, and is good for nothing but calls of the user `name`.
// InvalidArgument for an authority that cannot be read, or an address that is
// none.
absl::StatusOr<CertifiedKey> MakeCertificate(
    const CertifiedKey& authority, const std::string& name,
    const std::vector<std::string>& addresses, absl::Duration life);

// It is its own authority. `names` is OpenSSL's form, such as "DNS:localhost".
absl::StatusOr<CertifiedKey> MakeSelfSigned(const std::string& name,
                                            const std::string& names,
                                            absl::Duration life);

// Whether it is a node's: it names addresses.
bool NamesAddresses(const std::string& certificate);

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_CRYPTO_CERTIFICATES_H_
