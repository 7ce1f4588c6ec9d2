// How long streams keep records, and which time partitions hold those of which
// streams (docs/internals/design.md#time-partitions;
// docs/reference/grpc-api.md#streamretention). Pure functions.
#ifndef TRIREME_STORAGE_SHARDS_RETENTION_H_
#define TRIREME_STORAGE_SHARDS_RETENTION_H_

#include <algorithm>
#include <cstdint>
#include <optional>

#include "absl/time/time.h"
#include "storage/base/expiry_time.h"
#include "storage/store/keys.h"

namespace trireme {

inline constexpr uint32_t kRetentionHoursMin = 24;    // In Kinesis.
inline constexpr uint32_t kRetentionHoursMax = 8760;  // 365 days.
inline constexpr absl::Duration kRetentionMin = absl::Minutes(1);
inline constexpr absl::Duration kRetentionMax = absl::Hours(kRetentionHoursMax);

// How much longer than their retention records are kept: the stamps of
// different groups may differ by that much.
inline constexpr int64_t kExpirySlackMs = 60'000;
inline constexpr absl::Duration kExpirySlack =
    absl::Milliseconds(kExpirySlackMs);

// Whether all records of a log that ended in that second are older than the
// horizon.
constexpr bool EndedBefore(int64_t horizon_ms, uint64_t ended_s) {
  return static_cast<int64_t>(ended_s + 1) * 1000 + kExpirySlackMs < horizon_ms;
}

// Records that arrived before this have outlived the retention period.
inline int64_t HorizonOf(absl::Duration retention, const ExpiryTime& now) {
  return now.HorizonMs(retention);
}

// A busy stream always has records that are about to expire. A new reader that
// is too late for those with this much time left has not fallen behind.
inline absl::Duration ExpiryGraceOf(absl::Duration retention) {
  return std::min(absl::Minutes(5), retention / 2);
}

// A retention period as rows and commands have it
// (proto/trireme/internal/command.proto).
struct StoredRetention {
  static StoredRetention Of(absl::Duration retention);
  absl::Duration period() const {
    return seconds != 0 ? absl::Seconds(seconds) : absl::Hours(hours);
  }

  uint32_t hours = 0;    // Rounded up.
  uint32_t seconds = 0;  // 0 for whole hours.
};
template <typename Message>
absl::Duration RetentionIn(const Message& message) {
  return StoredRetention{message.retention_hours(), message.retention_seconds()}
      .period();
}
template <typename Message>
void WriteRetention(absl::Duration retention, Message* message) {
  const StoredRetention stored = StoredRetention::Of(retention);
  message->set_retention_hours(stored.hours);
  message->set_retention_seconds(stored.seconds);
}

// Where new blocks of a stream with this retention go.
RetentionClass ClassOfRetention(absl::Duration period);
// The longest retention that class is for.
absl::Duration LongestRetentionOf(RetentionClass retention);
// Where blocks go that outlive their partition, since the retention was raised
// after they were written. Nothing: their partition stays.
std::optional<RetentionClass> KeptIn(RetentionClass retention);

// How much longer, and larger, partitions of the class are than those of kDay:
// a node never holds more than a few hundred (2 hours, 2 days; 16 times the
// bytes).
int64_t PartitionTimeFactor(RetentionClass retention);
uint64_t PartitionBytesFactor(RetentionClass retention);

}  // namespace trireme

#endif  // TRIREME_STORAGE_SHARDS_RETENTION_H_
