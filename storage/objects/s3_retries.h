// How the caller of the S3 client watches and cancels its retries
// (docs/operate/object-stores.md#retries-and-timeouts).
#ifndef TRIREME_STORAGE_OBJECTS_S3_RETRIES_H_
#define TRIREME_STORAGE_OBJECTS_S3_RETRIES_H_

#include <functional>

#include "absl/status/status.h"
#include "absl/time/time.h"

namespace trireme {

// The client's source of time, which tests replace. Thread-safe.
class S3Clock {
 public:
  static S3Clock& System();

  virtual ~S3Clock() = default;

  // The wall clock, for the expiration of credentials.
  virtual absl::Time Now() = 0;
  // The monotonic clock, for timeouts.
  virtual absl::Duration Uptime() = 0;
  virtual void Sleep(absl::Duration duration) = 0;
};

struct S3Retries {
  // Every wait polls `stops` at this interval.
  static constexpr absl::Duration kPollInterval = absl::Milliseconds(50);

  // As in ObjectStoreOptions.
  std::function<bool()> stops = nullptr;
  std::function<void(const absl::Status& failure)> on_retry = nullptr;
  S3Clock* clock = &S3Clock::System();

  // Cancelled if `stops` returns true.
  absl::Status CheckCancelled() const;
  // Sleeps, unless it is cancelled first.
  absl::Status Pause(absl::Duration duration) const;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_OBJECTS_S3_RETRIES_H_
