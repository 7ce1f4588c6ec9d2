#include "server/base/config/tier_config.h"

#include <optional>

#include "absl/strings/str_cat.h"
#include "proto/common/text/time_text.h"
#include "storage/objects/object_store.h"
#include "storage/shards/retention.h"

namespace trireme {

absl::StatusOr<absl::Duration> ParseLocalRetention(const std::string& text) {
  const std::optional<absl::Duration> period = ParseDurationText(text);
  if (period.has_value() && *period >= absl::Seconds(1) &&
      *period <= kRetentionMax)
    return *period;
  return absl::InvalidArgumentError(absl::StrCat(
      "is '", text, "'; it must be a duration from 1s to 365d, such as 12h"));
}

absl::Status CheckTierLocation(const std::string& location) {
  absl::Status opened = ObjectStore::Open(location).status();
  if (opened.ok()) return opened;
  return absl::InvalidArgumentError(
      absl::StrCat("cannot be used: ", opened.message()));
}

}  // namespace trireme
