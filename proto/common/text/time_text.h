// Times and durations as people write them on a command line.
#ifndef TRIREME_PROTO_COMMON_TEXT_TIME_TEXT_H_
#define TRIREME_PROTO_COMMON_TEXT_TIME_TEXT_H_

#include <optional>
#include <string>

#include "absl/time/time.h"

namespace trireme {

// Such as "500ms", "1h30m" or "30d".
std::optional<absl::Duration> ParseDurationText(const std::string& text);

// RFC 3339, a date with or without a time in UTC, "@" and Unix seconds, or a
// duration that means so long before `now`.
std::optional<absl::Time> ParseTimeText(const std::string& text,
                                        absl::Time now);

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_TEXT_TIME_TEXT_H_
