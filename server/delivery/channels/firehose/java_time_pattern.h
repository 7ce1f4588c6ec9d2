// Formats a time as Java's DateTimeFormatter does in the locale of the United
// States.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_FIREHOSE_JAVA_TIME_PATTERN_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_FIREHOSE_JAVA_TIME_PATTERN_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"

namespace trireme {

// InvalidArgument names the part of the pattern that is not supported. At
// kAnyKeyTime, each character of a field is '*'.
absl::StatusOr<std::string> FormatJavaTime(absl::string_view pattern,
                                           absl::Time time,
                                           absl::TimeZone zone);

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_FIREHOSE_JAVA_TIME_PATTERN_H_
