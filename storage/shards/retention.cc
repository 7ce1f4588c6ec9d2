#include "storage/shards/retention.h"

namespace trireme {

StoredRetention StoredRetention::Of(absl::Duration retention) {
  const absl::Duration rounded = absl::Ceil(retention, absl::Hours(1));
  const int64_t seconds =
      rounded == retention ? 0 : absl::ToInt64Seconds(retention);
  return {static_cast<uint32_t>(absl::ToInt64Hours(rounded)),
          static_cast<uint32_t>(seconds)};
}

RetentionClass ClassOfRetention(absl::Duration period) {
  if (period <= LongestRetentionOf(RetentionClass::kDay))
    return RetentionClass::kDay;
  if (period <= LongestRetentionOf(RetentionClass::kWeek))
    return RetentionClass::kWeek;
  return RetentionClass::kYear;
}

absl::Duration LongestRetentionOf(RetentionClass retention) {
  switch (retention) {
    case RetentionClass::kDay:
      return absl::Hours(24);
    case RetentionClass::kWeek:
      return absl::Hours(7 * 24);
    case RetentionClass::kYear:
    case RetentionClass::kKeptOfDay:
    case RetentionClass::kKeptOfWeek:
      break;
  }
  return kRetentionMax;
}

std::optional<RetentionClass> KeptIn(RetentionClass retention) {
  switch (retention) {
    case RetentionClass::kDay:
      return RetentionClass::kKeptOfDay;
    case RetentionClass::kWeek:
      return RetentionClass::kKeptOfWeek;
    case RetentionClass::kYear:
    case RetentionClass::kKeptOfDay:
    case RetentionClass::kKeptOfWeek:
      break;
  }
  return std::nullopt;
}

int64_t PartitionTimeFactor(RetentionClass retention) {
  switch (retention) {
    case RetentionClass::kDay:
      return 1;
    case RetentionClass::kWeek:
      return 8;
    case RetentionClass::kYear:
    case RetentionClass::kKeptOfDay:
    case RetentionClass::kKeptOfWeek:
      break;
  }
  return 192;
}

uint64_t PartitionBytesFactor(RetentionClass retention) {
  return retention == RetentionClass::kDay ? 1 : 16;
}

}  // namespace trireme
