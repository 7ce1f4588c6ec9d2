// TokenIssuers verifies tokens with the public keys of the configured issuers.
// It loads those keys when it needs them, and only from where the configuration
// says.
//
// Owned by the StsService; thread-safe.
#ifndef TRIREME_SERVER_AWS_STS_TOKEN_ISSUERS_H_
#define TRIREME_SERVER_AWS_STS_TOKEN_ISSUERS_H_

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "server/aws/sts/identity_token.h"
#include "server/aws/sts/key_set.h"
#include "server/base/config/issuer_config.h"

namespace trireme {

class TokenIssuers {
 public:
  explicit TokenIssuers(std::vector<IssuerConfig> issuers)
      : issuers_(std::move(issuers)) {}

  // Checks the issuer and the signature. It may block for a few seconds.
  // InvalidArgument if either is wrong; Unavailable if no keys can be loaded.
  absl::Status Verify(const IdentityToken& token, absl::Time now);
  // Loads the keys that are due, so that a problem shows before the next login.
  void Refresh(absl::Time now);

  // By issuer: whether the last attempt to load its keys failed.
  std::map<std::string, bool> Failures() const;

 private:
  struct Loaded {
    std::shared_ptr<const KeySet> keys;  // The last good ones; may be null.
    absl::Time attempted = absl::InfinitePast();
    absl::Status status;  // Of that attempt.
  };

  // Loads them again if the last attempt is older than `age_max`.
  Loaded KeysOf(const IssuerConfig& issuer, absl::Duration age_max,
                absl::Time now);

  const std::vector<IssuerConfig> issuers_;

  mutable absl::Mutex mu_;
  std::map<std::string, Loaded> loaded_ ABSL_GUARDED_BY(mu_);  // By issuer.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_STS_TOKEN_ISSUERS_H_
