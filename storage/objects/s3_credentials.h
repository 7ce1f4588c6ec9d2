// S3Credentials caches the key of one source and renews it before it expires.
// One caller fetches the next key while the others use the current one.
//
// Thread-safe. It has no thread of its own and keeps keys only in memory.
#ifndef TRIREME_STORAGE_OBJECTS_S3_CREDENTIALS_H_
#define TRIREME_STORAGE_OBJECTS_S3_CREDENTIALS_H_

#include <memory>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "storage/objects/s3_credential_source.h"
#include "storage/objects/s3_retries.h"

namespace trireme {

class S3Credentials {
 public:
  // All stores of a process share the cache of a source that issues temporary
  // keys, so opening a store does not cause a call to STS.
  static std::shared_ptr<S3Credentials> For(const S3CredentialSource& source);

  explicit S3Credentials(S3CredentialSource source)
      : source_(std::move(source)) {}

  // A key that has not expired. If a renewal fails while the current key is
  // valid, the failure goes to `retries.on_retry`. Errors are those of
  // FetchS3Key, and name the source.
  absl::StatusOr<S3Key> Get(const S3Retries& retries);
  // Drops a key that S3 has rejected, so that the next Get fetches another.
  void Discard(const S3Key& key, S3Clock& clock);

 private:
  absl::StatusOr<S3Key> Fetch(const S3Retries& retries) const;
  // Records the result of Fetch.
  void Store(const absl::StatusOr<S3Key>& fetched, S3Clock& clock)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  // Set at construction.
  const S3CredentialSource source_;

  // Guarded by mu_. The durations are values of S3Clock::Uptime.
  absl::Mutex mu_;
  S3Key key_ ABSL_GUARDED_BY(mu_) = {"", "", "", absl::InfinitePast()};
  absl::Time renew_at_ ABSL_GUARDED_BY(mu_) = absl::InfinitePast();
  bool is_idle_ ABSL_GUARDED_BY(mu_) = true;  // No fetch is in flight.
  absl::Status failure_ ABSL_GUARDED_BY(mu_);
  absl::Duration failed_at_ ABSL_GUARDED_BY(mu_) = -absl::InfiniteDuration();
  absl::Duration discarded_at_ ABSL_GUARDED_BY(mu_) = -absl::InfiniteDuration();
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_OBJECTS_S3_CREDENTIALS_H_
