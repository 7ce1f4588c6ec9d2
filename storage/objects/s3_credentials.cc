#include "storage/objects/s3_credentials.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "storage/objects/s3_credential_fetch.h"

namespace trireme {
namespace {

constexpr absl::Duration kRenewalLead = absl::Minutes(5);
// Another program may rewrite the profile's key, which has no expiration.
constexpr absl::Duration kProfileRereadInterval = absl::Minutes(1);
// These limit the load on a source that fails or that issues invalid keys.
constexpr absl::Duration kRenewalRetryInterval = absl::Seconds(10);
constexpr absl::Duration kFetchRetryInterval = absl::Seconds(1);

}  // namespace

std::shared_ptr<S3Credentials> S3Credentials::For(
    const S3CredentialSource& source) {
  using Kind = S3CredentialSource::Kind;
  if (source.kind == Kind::kVariables || source.kind == Kind::kProfile) {
    return std::make_shared<S3Credentials>(source);
  }
  // It grows only when someone edits the profile.
  struct Registry {
    absl::Mutex mu;
    std::map<std::vector<std::string>, std::shared_ptr<S3Credentials>> caches
        ABSL_GUARDED_BY(mu);
  };
  static auto* const registry = new Registry;
  std::vector<std::string> identity = {
      source.name,        source.role,       source.session_name, source.url,
      source.authorities, source.token_path, source.token};
  identity.insert(identity.end(), source.command.begin(), source.command.end());
  const absl::MutexLock lock(&registry->mu);
  std::shared_ptr<S3Credentials>& cache = registry->caches[identity];
  if (cache == nullptr) cache = std::make_shared<S3Credentials>(source);
  return cache;
}

absl::StatusOr<S3Key> S3Credentials::Get(const S3Retries& retries) {
  S3Clock& clock = *retries.clock;
  for (;;) {
    absl::Status cancelled = retries.CheckCancelled();
    if (!cancelled.ok()) return cancelled;
    const absl::MutexLock lock(&mu_);
    const absl::Time now = clock.Now();
    const absl::Duration since_failure = clock.Uptime() - failed_at_;
    if (now < key_.expires) {
      if (now < renew_at_ || !is_idle_ ||
          since_failure < kRenewalRetryInterval) {
        return key_;
      }
    } else if (since_failure < kFetchRetryInterval) {
      return failure_;
    }
    if (std::exchange(is_idle_, false)) break;
    mu_.AwaitWithTimeout(absl::Condition(&is_idle_), S3Retries::kPollInterval);
  }
  absl::StatusOr<S3Key> fetched = Fetch(retries);
  S3Key current;
  {
    const absl::MutexLock lock(&mu_);
    Store(fetched, clock);
    current = key_;
  }
  if (fetched.ok() || absl::IsCancelled(fetched.status()) ||
      clock.Now() >= current.expires) {
    return fetched;
  }
  if (retries.on_retry) retries.on_retry(fetched.status());
  return current;
}

void S3Credentials::Discard(const S3Key& key, S3Clock& clock) {
  const absl::MutexLock lock(&mu_);
  const absl::Duration now = clock.Uptime();
  if (key != key_ || now - discarded_at_ < kRenewalRetryInterval) return;
  discarded_at_ = now;
  key_.expires = absl::InfinitePast();
}

absl::StatusOr<S3Key> S3Credentials::Fetch(const S3Retries& retries) const {
  absl::StatusOr<S3Key> key = FetchS3Key(source_, retries);
  if (key.ok() && key->expires <= retries.clock->Now()) {
    key = absl::FailedPreconditionError(absl::StrCat(
        "it returned a key that expired at ",
        absl::FormatTime(absl::RFC3339_sec, key->expires, absl::UTCTimeZone()),
        "; check the source and this machine's clock"));
  }
  if (key.ok()) return key;
  return absl::Status(key.status().code(),
                      absl::StrCat("cannot get credentials from ", source_.name,
                                   ": ", key.status().message()));
}

void S3Credentials::Store(const absl::StatusOr<S3Key>& fetched,
                          S3Clock& clock) {
  is_idle_ = true;
  // One caller's cancellation says nothing about the source.
  if (absl::IsCancelled(fetched.status())) return;
  failure_ = fetched.status();
  failed_at_ = fetched.ok() ? -absl::InfiniteDuration() : clock.Uptime();
  if (!fetched.ok()) return;
  key_ = *fetched;
  const absl::Time now = clock.Now();
  // A short-lived key would otherwise be renewed for every request.
  renew_at_ =
      source_.kind == S3CredentialSource::Kind::kProfile
          ? now + kProfileRereadInterval
          : key_.expires - std::min(kRenewalLead, (key_.expires - now) / 2);
}

}  // namespace trireme
