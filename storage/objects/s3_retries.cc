#include "storage/objects/s3_retries.h"

#include <algorithm>
#include <chrono>

#include "absl/time/clock.h"

namespace trireme {
namespace {

class SystemS3Clock : public S3Clock {
 public:
  absl::Time Now() override { return absl::Now(); }
  absl::Duration Uptime() override {
    return absl::FromChrono(
        std::chrono::steady_clock::now().time_since_epoch());
  }
  void Sleep(absl::Duration duration) override { absl::SleepFor(duration); }
};

}  // namespace

S3Clock& S3Clock::System() {
  static auto* const clock = new SystemS3Clock;
  return *clock;
}

absl::Status S3Retries::CheckCancelled() const {
  return stops && stops() ? absl::CancelledError("the request was cancelled")
                          : absl::OkStatus();
}

absl::Status S3Retries::Pause(absl::Duration duration) const {
  const absl::Duration end = clock->Uptime() + duration;
  for (;;) {
    absl::Status cancelled = CheckCancelled();
    const absl::Duration left = end - clock->Uptime();
    if (!cancelled.ok() || left <= absl::ZeroDuration()) return cancelled;
    clock->Sleep(std::min(left, kPollInterval));
  }
}

}  // namespace trireme
