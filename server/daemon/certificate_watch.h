// CertificateWatch sees when the certificates of a node's configuration are
// replaced, and tells weeks before one ends. What changed holds for new
// connections; files that do not fit each other change nothing.
//
// Main thread only.
#ifndef TRIREME_SERVER_DAEMON_CERTIFICATE_WATCH_H_
#define TRIREME_SERVER_DAEMON_CERTIFICATE_WATCH_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "server/base/config/certificate.h"
#include "server/base/config/config.h"
#include "server/base/config/tls_files.h"
#include "server/daemon/front_end.h"

namespace trireme {

class CertificateWatch {
 public:
  // `front_end` must outlive it.
  CertificateWatch(const NodeConfig& config, FrontEnd* front_end);

  // Reads the files, and acts on what is new.
  void Look();

 private:
  // Gives a server what is new.
  using Replace = std::function<absl::Status(const TlsContents&)>;
  struct Watched {
    std::string key;  // Of the configuration.
    TlsFiles files;
    Replace replace;       // None: gRPC reads its files by itself.
    std::string in_use;    // The contents of the files that the server has.
    std::string rejected;  // The last problem that was logged.
    TlsValidity validity;  // Of `in_use`.
    absl::Time warned = absl::InfinitePast();
  };

  static absl::Status Reload(Watched* watched);
  static void WarnOfExpiry(Watched* watched);

  FrontEnd* const front_end_;

  std::vector<Watched> watched_;
};

// Logs a warning and returns true if the certificate has expired or expires
// within 30 days. `key` is its section of the configuration.
bool WarnIfExpiring(const std::string& key, const TlsFiles& files,
                    const TlsValidity& validity, absl::Time now);

}  // namespace trireme

#endif  // TRIREME_SERVER_DAEMON_CERTIFICATE_WATCH_H_
