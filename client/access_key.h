// Whose calls a client makes: an access key, and the tokens that show it
// without its secret (docs/guides/grpc.md#authentication). A token is good for
// a while, so the secret never leaves the process.
#ifndef TRIREME_CLIENT_ACCESS_KEY_H_
#define TRIREME_CLIENT_ACCESS_KEY_H_

#include <optional>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"

namespace trireme::client {

struct AccessKey {
  std::string id;
  std::string secret;
  std::string session_token = {};  // Only temporary credentials have one.
};

// As AWS's tools have it: AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and
// AWS_SESSION_TOKEN. Nothing when one of the first two is not set.
std::optional<AccessKey> AccessKeyOfEnvironment();

// Good from `now` on, up to twelve hours.
std::string MakeKeyToken(const AccessKey& key, absl::Time now,
                         absl::Duration life);

// The token of a client's calls, made anew before it ends. Thread-safe.
class KeyTokens {
 public:
  explicit KeyTokens(AccessKey key) : key_(std::move(key)) {}

  std::string TokenAt(absl::Time now);

 private:
  const AccessKey key_;

  absl::Mutex mu_;
  std::string token_ ABSL_GUARDED_BY(mu_);
  absl::Time renew_at_ ABSL_GUARDED_BY(mu_) = absl::InfinitePast();
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_ACCESS_KEY_H_
