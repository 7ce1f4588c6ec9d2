// gRPC's credentials of certificates that lie in files, which are read again
// when they change: of the port for clients, and between nodes.
#ifndef TRIREME_SERVER_GRPC_TLS_CREDENTIALS_H_
#define TRIREME_SERVER_GRPC_TLS_CREDENTIALS_H_

#include <grpcpp/security/credentials.h>
#include <grpcpp/security/server_credentials.h>
#include <grpcpp/server_context.h>

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "replication/transport/peer_addresses.h"
#include "server/base/config/tls_files.h"

namespace trireme {

// While what these return lives, it goes by the files as they are: what cannot
// be used is not taken.

// Callers must show a certificate of `files`.ca, if there is one. Errors name a
// file that cannot be read.
absl::StatusOr<std::shared_ptr<grpc::ServerCredentials>> ClientPortCredentials(
    const TlsFiles& files);

// Both sides show a certificate of `files`.ca. The caller's must name the host
// of one of `peers`, or be a server's certificate, as that of a new node is.
// The PeerGate lets a new node do no more than ask to join.
absl::StatusOr<std::shared_ptr<grpc::ServerCredentials>> PeerPortCredentials(
    const TlsFiles& files, std::shared_ptr<const PeerAddresses> peers);
absl::StatusOr<std::shared_ptr<grpc::ChannelCredentials>>
PeerChannelCredentials(const TlsFiles& files);

// Whether the caller's certificate names the host of HOST:PORT.
bool IsCertifiedFor(const grpc::ServerContextBase& context,
                    const std::string& address);

// Whether a name in a certificate is the host's: `*` stands for one label, the
// first.
bool NamesHost(absl::string_view name, absl::string_view host);

}  // namespace trireme

#endif  // TRIREME_SERVER_GRPC_TLS_CREDENTIALS_H_
