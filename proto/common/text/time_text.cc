#include "proto/common/text/time_text.h"

#include <cstdint>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"

namespace trireme {

std::optional<absl::Duration> ParseDurationText(const std::string& text) {
  uint32_t days = 0;
  if (absl::EndsWith(text, "d") &&
      absl::SimpleAtoi(text.substr(0, text.size() - 1), &days))
    return absl::Hours(24) * days;
  absl::Duration duration;
  if (absl::ParseDuration(text, &duration)) return duration;
  return std::nullopt;
}

std::optional<absl::Time> ParseTimeText(const std::string& text,
                                        absl::Time now) {
  absl::Time time;
  std::string error;
  for (const char* format :
       {absl::RFC3339_full, "%Y-%m-%d %H:%M:%E*S", "%Y-%m-%d %H:%M",
        "%Y-%m-%dT%H:%M:%E*S", "%Y-%m-%dT%H:%M", "%Y-%m-%d"}) {
    if (absl::ParseTime(format, text, &time, &error)) return time;
  }
  double unix_seconds = 0;
  if (absl::StartsWith(text, "@") &&
      absl::SimpleAtod(text.substr(1), &unix_seconds)) {
    // A double has no finer precision here, and .724 must not become .723999.
    return absl::UnixEpoch() +
           absl::Floor(absl::Seconds(unix_seconds) + absl::Nanoseconds(500),
                       absl::Microseconds(1));
  }
  const std::optional<absl::Duration> ago = ParseDurationText(text);
  if (!ago.has_value()) return std::nullopt;
  return now - absl::AbsDuration(*ago);
}

}  // namespace trireme
