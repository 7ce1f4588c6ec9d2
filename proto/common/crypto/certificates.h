// Makes certificates for a cluster's TLS: an authority of its own, and what it
// vouches for. In PEM form; keys are of the curve P-256.
#ifndef TRIREME_PROTO_COMMON_CRYPTO_CERTIFICATES_H_
#define TRIREME_PROTO_COMMON_CRYPTO_CERTIFICATES_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

namespace trireme::cli {

struct Credential {
  std::string certificate;
  std::string key;
};

absl::StatusOr<Credential> MakeAuthority(const std::string& name,
                                         absl::Duration life);

// `addresses`: host names and IP addresses where a node is reached; a client's
// has none, and is good for nothing but calls of the user `name`.
// InvalidArgument for an authority that cannot be read, or an address that is
// none.
absl::StatusOr<Credential> MakeCertificate(
    const Credential& authority, const std::string& name,
    const std::vector<std::string>& addresses, absl::Duration life);

// Whether it is a node's: it names addresses.
bool NamesAddresses(const std::string& certificate);

}  // namespace trireme::cli

#endif  // TRIREME_PROTO_COMMON_CRYPTO_CERTIFICATES_H_
