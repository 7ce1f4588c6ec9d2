// Where old records move, and when (docs/operate/tiering.md).
#ifndef TRIREME_SERVER_BASE_CONFIG_TIER_CONFIG_H_
#define TRIREME_SERVER_BASE_CONFIG_TIER_CONFIG_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

namespace trireme {

struct TierConfig {
  std::string location;  // A directory or s3://BUCKET/PREFIX. Empty: no tier.
  absl::Duration local_retention = absl::Hours(24);
};

// The errors of these two continue a sentence that begins with the setting.
absl::StatusOr<absl::Duration> ParseLocalRetention(const std::string& text);
absl::Status CheckTierLocation(const std::string& location);

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_CONFIG_TIER_CONFIG_H_
